package dev.balsa.chaos.history;

import java.io.IOException;

/** Thrown for a malformed history. The message gives the line and a remedy. */
public final class HistoryFormatException extends IOException {
    private static final long serialVersionUID = 1L;

    private final long line;

    public HistoryFormatException(long line, String what, String advice) {
        super("line " + line + ": " + what + "; " + advice);
        this.line = line;
    }

    HistoryFormatException(long line, String what, String advice, Throwable cause) {
        super("line " + line + ": " + what + "; " + advice, cause);
        this.line = line;
    }

    /** Returns the 1-based line number. */
    public long line() {
        return line;
    }
}
