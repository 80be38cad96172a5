package dev.balsa.chaos.run;

import dev.balsa.chaos.history.HistoryEvent;
import dev.balsa.chaos.history.HistoryRecorder;
import dev.balsa.cli.CommandFailure;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Turns the failure of a step into an event of the history, so that the run still gets a report, which names the cause.
 *
 * @param health describes the cluster after a failure
 * @param progress receives the cause
 */
public record StepGuard(HistoryRecorder history, Supplier<List<String>> health, Consumer<String> progress) {
    /** A blocking part of a run. */
    public interface Step {
        void run() throws IOException, InterruptedException;
    }

    /**
     * Returns whether the step succeeded.
     *
     * @throws IOException only if the history cannot be written
     */
    public boolean attempt(Step step) throws IOException, InterruptedException {
        try {
            step.run();
            return true;
        } catch (IOException | RuntimeException failure) {
            try {
                record(failure);
            } catch (UncheckedIOException unwritable) {
                unwritable.addSuppressed(failure);
                throw new IOException(describe(unwritable), unwritable);
            }
            return false;
        }
    }

    private void record(Exception failure) {
        String cause = describe(failure);
        progress.accept(cause);
        StringWriter trace = new StringWriter();
        failure.printStackTrace(new PrintWriter(trace));
        history.event(new HistoryEvent.Note(trace.toString(), null));
        history.event(new HistoryEvent.Aborted(
                cause,
                findings().stream().filter(finding -> !cause.contains(finding)).toList()));
    }

    private List<String> findings() {
        try {
            return health.get();
        } catch (RuntimeException e) {
            return List.of("unknown: " + e);
        }
    }

    /** Joins the messages of a chain of causes, and ends with a broker's own remedy if there is one. */
    private static String describe(Exception failure) {
        StringBuilder text = new StringBuilder();
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            // The message of another type, such as a bare path, may not say what went wrong.
            boolean isSentence = cause.getClass() == IOException.class || cause instanceof CommandFailure;
            String message = String.valueOf(cause.getMessage());
            if (!text.toString().endsWith(message)) {
                text.append(text.isEmpty() ? "" : ": ").append(isSentence ? message : cause);
            }
            if (cause instanceof CommandFailure own) {
                text.append("; try: ").append(own.advice());
            }
        }
        return text.toString();
    }
}
