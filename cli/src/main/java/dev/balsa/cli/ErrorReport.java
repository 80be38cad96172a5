package dev.balsa.cli;

import java.io.PrintWriter;
import picocli.CommandLine;
import picocli.CommandLine.IExecutionExceptionHandler;
import picocli.CommandLine.ParseResult;

/** Prints a one-line error for the exception that aborted a command. */
final class ErrorReport implements IExecutionExceptionHandler {
    @Override
    public int handleExecutionException(Exception problem, CommandLine command, ParseResult parsed) {
        CommandFailure failure = ErrorMapper.of(problem);
        PrintWriter err = command.getErr();
        err.println(failure.line());
        err.flush();
        return failure.exitCode();
    }
}
