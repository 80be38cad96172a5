package dev.balsa.chaos.run;

import dev.balsa.chaos.check.Anomaly;
import dev.balsa.chaos.plan.Plan;
import dev.balsa.chaos.plan.PlanMinimizer;
import dev.balsa.chaos.plan.PlanText;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * Searches, within a limit, for a smaller plan that reproduces a failed run's anomaly. Failures are often
 * nondeterministic, so each plan gets {@value #ATTEMPTS} attempts, of which one must fail.
 */
public final class PlanShrinker {
    private static final int ATTEMPTS = 2;

    /** Runs a plan and returns the detected anomalies. */
    @FunctionalInterface
    public interface Trial {
        /** @throws IOException if the harness fails; the attempt then counts as passing */
        Set<Anomaly> run(Plan plan) throws IOException, InterruptedException;
    }

    /**
     * The search budget. A run in progress at the deadline is completed.
     *
     * @param plans maximum number of plans to try
     */
    public record Limit(int plans, long durationMs) {}

    private final Set<Anomaly> wanted;
    private final Trial trial;
    private final Limit limit;
    private final LongSupplier nanoTime;
    private final Consumer<String> progress;
    private int tried;

    /** @param wanted the original plan's anomalies; a smaller plan must show one of {@link #anomaliesToReproduce} */
    public PlanShrinker(
            Set<Anomaly> wanted, Trial trial, Limit limit, LongSupplier nanoTime, Consumer<String> progress) {
        this.wanted = anomaliesToReproduce(wanted);
        this.trial = trial;
        this.limit = limit;
        this.nanoTime = nanoTime;
        this.progress = progress;
    }

    /**
     * Returns the anomalies that count as a reproduction. Slow recovery counts only if it was the sole anomaly, since
     * any plan can be slow on a busy machine.
     */
    public static Set<Anomaly> anomaliesToReproduce(Set<Anomaly> anomalies) {
        Set<Anomaly> kept = EnumSet.copyOf(anomalies);
        if (kept.size() > 1) {
            kept.remove(Anomaly.SLOW_RECOVERY);
        }
        return kept;
    }

    /** Runs plans on the calling thread. Plans skipped after the deadline are not counted. */
    public PlanMinimizer.Minimised shrink(Plan failing) throws InterruptedException {
        long deadlineNanos = nanoTime.getAsLong() + TimeUnit.MILLISECONDS.toNanos(limit.durationMs());
        try {
            PlanMinimizer.Minimised result =
                    PlanMinimizer.minimise(failing, limit.plans(), plan -> isFailing(plan, deadlineNanos));
            boolean isInTime = nanoTime.getAsLong() - deadlineNanos < 0;
            return new PlanMinimizer.Minimised(result.smallest(), tried, result.isComplete() && isInTime);
        } catch (Interruption e) {
            throw e.cause;
        }
    }

    private boolean isFailing(Plan plan, long deadlineNanos) {
        if (nanoTime.getAsLong() - deadlineNanos >= 0) {
            return false;
        }
        tried++;
        boolean fails = PlanMinimizer.failsOften(1, ATTEMPTS, candidate -> attempt(candidate, deadlineNanos))
                .test(plan);
        progress.accept(plan.faults().size() + " faults in " + plan.durationMs() / 1_000.0 + " s: "
                + (fails ? "still fails" : "does not fail"));
        return fails;
    }

    private boolean attempt(Plan plan, long deadlineNanos) {
        if (nanoTime.getAsLong() - deadlineNanos >= 0) {
            return false;
        }
        try {
            return trial.run(plan).stream().anyMatch(wanted::contains);
        } catch (IOException e) {
            progress.accept("inconclusive attempt: " + e.getMessage());
            return false;
        } catch (InterruptedException e) {
            throw new Interruption(e);
        }
    }

    /** Formats a regression plan, with its anomalies in a header comment. */
    public static List<String> regression(Plan plan, Set<Anomaly> anomalies, String origin) {
        List<String> lines = new ArrayList<>(PlanText.lines(plan));
        lines.add(
                1,
                "# breaks "
                        + String.join(
                                ", ", anomalies.stream().map(Anomaly::text).toList()));
        lines.add(2, "# " + origin);
        return lines;
    }

    /** Propagates an interrupt through code that cannot throw checked exceptions. */
    private static final class Interruption extends UncheckedIOException {
        private static final long serialVersionUID = 1L;

        private final InterruptedException cause;

        Interruption(InterruptedException cause) {
            super(new IOException(cause));
            this.cause = cause;
        }
    }
}
