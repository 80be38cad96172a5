package dev.balsa.cli;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import picocli.CommandLine.Option;

/**
 * The options that control waiting for the cluster to reach a goal. An interrupted command leaves the goal in force.
 */
public final class Waiting {

    public static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    private static final long REPORT_NANOS = TimeUnit.SECONDS.toNanos(5);

    @Option(
            names = "--no-wait",
            description = "Return once the change is accepted. The cluster completes it by itself.")
    private boolean noWait;

    @Option(
            names = "--timeout",
            paramLabel = "DURATION",
            converter = Units.WholeSeconds.class,
            description = "Maximum time to wait; the change continues after a timeout (default: no limit).")
    private int timeoutSeconds;

    private final String statusCommand;

    /** @param statusCommand shows the progress to a user who has stopped waiting */
    public Waiting(String statusCommand) {
        this.statusCommand = statusCommand;
    }

    /**
     * Polls until the goal is reached, and prints the progress every few seconds.
     *
     * @return false if the user chose not to wait
     */
    public boolean until(BooleanSupplier isReached, Supplier<String> progress, Terminal terminal) {
        if (noWait) {
            terminal.progress("accepted; " + statusCommand + " shows the progress");
            return false;
        }
        long startNanos = System.nanoTime();
        long reportedNanos = startNanos - REPORT_NANOS + 2 * POLL_NANOS;
        while (!isReached.getAsBoolean()) {
            if (timeoutSeconds > 0 && System.nanoTime() - startNanos > TimeUnit.SECONDS.toNanos(timeoutSeconds)) {
                throw new CommandFailure(
                        ExitCode.UNAVAILABLE,
                        "not complete after " + timeoutSeconds + " s, and continuing: " + progress.get(),
                        statusCommand + ", and balsa cluster health");
            }
            if (System.nanoTime() - reportedNanos >= REPORT_NANOS) {
                reportedNanos = System.nanoTime();
                terminal.progress(progress.get());
            }
            LockSupport.parkNanos(POLL_NANOS);
        }
        return true;
    }
}
