package dev.balsa.cli;

import java.io.Console;
import java.io.PrintWriter;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/**
 * Command output: results go to standard output, everything else to standard error. With {@code -o json}, standard
 * output holds only JSON.
 */
@Command
public final class Terminal {
    @Spec(Spec.Target.MIXEE)
    private @Nullable CommandSpec command;

    public boolean isJson() {
        return CommonOptions.isJson(spec());
    }

    /** Prints the document with {@code -o json}, and otherwise the lines of text. */
    public void result(Object document, List<String> text) {
        if (isJson()) {
            json(document);
        } else {
            text.forEach(this::line);
        }
    }

    public void result(Object document, String... text) {
        result(document, List.of(text));
    }

    /** Prints a line of text to standard output, or with {@code -o json} to standard error. */
    public void line(String text) {
        if (isJson()) {
            progress(text);
        } else {
            println(text);
        }
    }

    /** Returns standard output, for results that are too large to build in memory. */
    public PrintWriter out() {
        return spec().commandLine().getOut();
    }

    private void println(String text) {
        out().println(text);
        out().flush();
    }

    /** Returns whether standard output can no longer be written, so that a command that only prints can stop early. */
    public boolean hasOutputFailed() {
        return OutputCheck.hasFailed(out());
    }

    /** Prints a value to standard output as one line of {@link Json}. */
    public void json(Object document) {
        println(Json.encode(document));
    }

    /** Prints a progress line to standard error. */
    public void progress(String text) {
        PrintWriter err = spec().commandLine().getErr();
        err.println(text);
        err.flush();
    }

    /** Prompts before an irreversible action. Without a terminal, fails and names the option that skips the prompt. */
    // Since JDK 22, a non-null console is not necessarily a terminal.
    @SuppressWarnings("SystemConsoleNull")
    public void confirm(String question, String option) {
        Console console = System.console();
        if (console == null || !console.isTerminal()) {
            throw new CommandFailure(
                    ExitCode.USAGE,
                    "cannot prompt for confirmation without a terminal",
                    "the same command with " + option);
        }
        String input = console.readLine("%s [y/N] ", question);
        if (input == null || !input.strip().equalsIgnoreCase("y")) {
            throw new CommandFailure(ExitCode.FAILED, "cancelled, nothing was changed", "enter y, or pass " + option);
        }
    }

    private CommandSpec spec() {
        if (command == null) {
            throw new IllegalStateException("used outside of a command");
        }
        return command;
    }
}
