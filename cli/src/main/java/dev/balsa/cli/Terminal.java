package dev.balsa.cli;

import java.io.Console;
import java.io.PrintWriter;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** Command output: results go to standard output, everything else to standard error. */
@Command
public final class Terminal {
    @Spec(Spec.Target.MIXEE)
    private @Nullable CommandSpec command;

    /** Prints a line to standard output. */
    public void line(String text) {
        PrintWriter out = spec().commandLine().getOut();
        out.println(text);
        out.flush();
    }

    /** Returns whether standard output can no longer be written, so that a command that only prints can stop early. */
    public boolean hasOutputFailed() {
        return OutputCheck.hasFailed(spec().commandLine().getOut());
    }

    /** Prints a value to standard output as one line of {@link Json}. */
    public void json(Object document) {
        line(Json.encode(document));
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
