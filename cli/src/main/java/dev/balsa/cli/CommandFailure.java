package dev.balsa.cli;

import dev.balsa.common.net.Urls;

/** Aborts a command with an error message, a suggested remedy and an exit code. */
public final class CommandFailure extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final int exitCode;
    private final String advice;

    public CommandFailure(int exitCode, String message, String advice) {
        super(Urls.redact(message));
        this.exitCode = exitCode;
        this.advice = advice;
    }

    /** Standard output could not be written. */
    public static CommandFailure outputFailed() {
        return new CommandFailure(
                ExitCode.FAILED, "failed to write to standard output", "check for a closed pipe or a full disk");
    }

    public int exitCode() {
        return exitCode;
    }

    /** The remedy, as a sentence fragment that follows "try: ". */
    public String advice() {
        return advice;
    }

    /** The error message and the remedy on one line. */
    public String line() {
        return "error: " + getMessage() + "; try: " + advice;
    }
}
