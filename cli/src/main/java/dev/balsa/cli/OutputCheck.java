package dev.balsa.cli;

import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import picocli.CommandLine;
import picocli.CommandLine.IExecutionStrategy;
import picocli.CommandLine.ParseResult;

/**
 * Runs a command and fails it if its output was not written, which {@link PrintWriter} and {@link System#out} do not
 * report by themselves. A closed pipe is not a failure: a reader such as {@code head} chose to stop.
 */
final class OutputCheck implements IExecutionStrategy {
    private static final int FILE_TYPE_MASK = 0xf000;
    private static final int FIFO = 0x1000;

    @Override
    public int execute(ParseResult parsed) {
        int exitCode = new CommandLine.RunLast().execute(parsed);
        CommandLine command = parsed.commandSpec().commandLine();
        if (!hasFailed(command.getOut()) || (System.out.checkError() && isPipe())) {
            return exitCode;
        }
        PrintWriter err = command.getErr();
        err.println(CommandFailure.outputFailed().line());
        err.flush();
        return exitCode == ExitCode.OK ? ExitCode.FAILED : exitCode;
    }

    /** Flushes the output and returns whether any write has failed. */
    static boolean hasFailed(PrintWriter out) {
        return out.checkError() || System.out.checkError();
    }

    private static boolean isPipe() {
        try {
            return ((int) Files.getAttribute(Path.of("/dev/fd/1"), "unix:mode") & FILE_TYPE_MASK) == FIFO;
        } catch (IOException | UnsupportedOperationException e) {
            return false;
        }
    }
}
