package dev.balsa.chaos.run;

import dev.balsa.chaos.check.Anomaly;
import dev.balsa.chaos.check.HistoryChecker;
import dev.balsa.chaos.history.HistoryFile;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/**
 * Periodically checks a growing history, so that a run can stop at the first anomaly. An anomaly in a prefix is also
 * one in the full history. Not thread-safe.
 */
public final class AnomalyMonitor implements BooleanSupplier {
    /** Each check rereads the whole history, which suits only runs of a few minutes. */
    private static final long CHECK_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** A check blocks the injection of faults and competes with the brokers, so a long one earns a longer pause. */
    private static final int PAUSE_PER_CHECK_TIME = 5;

    private final Path history;
    private final Set<Anomaly> wanted;
    private final long startNanos = System.nanoTime();
    private final Set<Anomaly> found = EnumSet.noneOf(Anomaly.class);
    private long nextNanos = startNanos;
    private long foundNanos;

    /**
     * @param history the history file, which may not exist yet
     * @param wanted the anomalies that stop the run
     */
    public AnomalyMonitor(Path history, Set<Anomaly> wanted) {
        this.history = history;
        this.wanted = EnumSet.copyOf(wanted);
    }

    /** Whether an anomaly was found. Checks again if the interval has elapsed. */
    @Override
    public boolean getAsBoolean() {
        long nowNanos = System.nanoTime();
        if (found.isEmpty() && nowNanos - nextNanos >= 0) {
            checkNow();
            long endNanos = System.nanoTime();
            nextNanos = endNanos + Math.max(CHECK_INTERVAL_NANOS, PAUSE_PER_CHECK_TIME * (endNanos - nowNanos));
        }
        return !found.isEmpty();
    }

    /** Checks immediately. Also works on a finished history. */
    public void checkNow() {
        try {
            if (found.isEmpty() && Files.exists(history)) {
                found.addAll(findAnomalies());
                foundNanos = System.nanoTime();
            }
        } catch (IOException e) {
            throw new UncheckedIOException("failed to check the history", e);
        }
    }

    private Set<Anomaly> findAnomalies() throws IOException {
        byte[] bytes = Files.readAllBytes(history);
        int end = bytes.length;
        while (end > 0 && bytes[end - 1] != '\n') {
            end--;
        }
        Set<Anomaly> anomalies = EnumSet.noneOf(Anomaly.class);
        if (end > 0) {
            // Copy the file, since both passes of the checker must see the same content.
            Path copy = history.resolveSibling(history.getFileName() + ".part");
            Files.write(copy, Arrays.copyOf(bytes, end));
            HistoryChecker.check(HistoryFile.open(copy)).found().forEach(verdict -> anomalies.add(verdict.anomaly()));
            Files.delete(copy);
        }
        anomalies.retainAll(wanted);
        return anomalies;
    }

    /** Returns the anomalies found so far. */
    public Set<Anomaly> found() {
        return Set.copyOf(found);
    }

    /** Returns the time from construction to detection. */
    public double seconds() {
        return (foundNanos - startNanos) / 1e9;
    }
}
