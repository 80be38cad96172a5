package dev.balsa.system.group;

import dev.balsa.system.group.GroupHistory.Action;
import dev.balsa.system.group.GroupHistory.Kind;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;

/** Measures how long consumption stalled during a run, by cause. */
public final class GroupMetrics {
    private static final double GAP_MS = 200;

    /** Stalls later than this after an action are not attributed to it. */
    private static final long EFFECT_NANOS = TimeUnit.SECONDS.toNanos(3);

    /**
     * A distribution of durations.
     *
     * @param millis the samples, ascending
     * @param medianBoundMs limit for the median, or {@link #UNBOUNDED}
     * @param boundMs limit for the maximum, or {@link #UNBOUNDED}
     */
    public record Metric(String name, List<Double> millis, double medianBoundMs, double boundMs) {
        static final double UNBOUNDED = Double.MAX_VALUE;

        public Metric {
            millis = millis.stream().sorted().toList();
        }

        /** Returns the nearest-rank percentile, or 0 without samples. */
        public double percentile(double percent) {
            int rank = (int) Math.ceil(percent / 100 * millis.size());
            return millis.isEmpty() ? 0 : millis.get(Math.max(0, rank - 1));
        }

        public boolean isWithinBounds() {
            return percentile(100) <= boundMs && percentile(50) <= medianBoundMs;
        }

        String row() {
            return String.format(
                    Locale.ROOT,
                    "| %s | %d | %.0f ms | %.0f ms | %.0f ms | %s |",
                    name,
                    millis.size(),
                    percentile(50),
                    percentile(99),
                    percentile(100),
                    target());
        }

        private String target() {
            if (boundMs == UNBOUNDED) {
                return "none";
            }
            String greatest = String.format(Locale.ROOT, "<= %.0f ms", boundMs);
            return medianBoundMs == UNBOUNDED
                    ? greatest
                    : String.format(Locale.ROOT, "p50 <= %.0f ms, %s", medianBoundMs, greatest);
        }
    }

    private final GroupHistory run;
    private final List<Ownership> ownerships;

    private GroupMetrics(GroupHistory run) {
        this.run = run;
        this.ownerships = run.ownerships();
    }

    /** Computes all metrics of a run. */
    public static List<Metric> of(GroupHistory run) {
        GroupMetrics metrics = new GroupMetrics(run);
        double sessionMs = run.sessionNanos() / 1e6;
        double none = Metric.UNBOUNDED;
        return List.of(
                new Metric("longest gap of a partition, no action", metrics.gaps(true, false), none, none),
                new Metric(
                        "longest gap of an unmoved partition, membership change",
                        metrics.gaps(false, false),
                        none,
                        GAP_MS),
                new Metric("the same, excluding producer stalls", metrics.gaps(false, true), none, none),
                new Metric("member killed: its partitions resume", metrics.crashes(), none, sessionMs + 1_000),
                new Metric("member closed: its partitions resume", metrics.closes(), none, 500),
                new Metric("coordinator killed: a member's commits succeed again", metrics.commits(), 1_000, 1_500));
    }

    /** Formats the metrics as a Markdown table. */
    public static String table(List<Metric> metrics) {
        List<String> rows = new ArrayList<>();
        rows.add("| metric | samples | p50 | p99 | max | target |");
        rows.add("|---|---|---|---|---|---|");
        metrics.forEach(metric -> rows.add(metric.row()));
        return String.join(System.lineSeparator(), rows);
    }

    /** Returns how long an action may affect the group. */
    public static long effectNanos(Kind kind, long sessionNanos) {
        return EFFECT_NANOS + (kind.needsSessionTimeout() ? sessionNanos : 0);
    }

    /**
     * Returns, per action, the longest read gap of the partitions that stay with an unaffected member.
     *
     * @param control whether to measure the periods without an action instead
     * @param excludeProducerStalls whether to subtract the time in which no write was acknowledged
     */
    private List<Double> gaps(boolean control, boolean excludeProducerStalls) {
        List<Double> gaps = new ArrayList<>();
        for (Action action : run.actions()) {
            long untilNanos = action.atNanos() + effectNanos(action.kind(), run.sessionNanos());
            if (action.kind() == Kind.COORDINATOR_KILL
                    || (action.kind() == Kind.NOTHING) != control
                    || !run.wereAllBrokersUp(action.atNanos(), untilNanos)) {
                continue;
            }
            long longest = 0;
            for (Ownership owner : ownerships) {
                boolean isUnmoved = owner.fromNanos() < action.atNanos() && owner.lastReadNanos() > untilNanos;
                if (isUnmoved && !owner.member().wasPaused(action.atNanos(), untilNanos)) {
                    longest = Math.max(longest, longestGap(owner, action.atNanos(), untilNanos, excludeProducerStalls));
                }
            }
            if (longest > 0) {
                gaps.add(longest / 1e6);
            }
        }
        return gaps;
    }

    private long longestGap(Ownership owner, long fromNanos, long toNanos, boolean excludeProducerStalls) {
        long longest = 0;
        for (int i = 1; i < owner.reads().size(); i++) {
            long before = owner.reads().get(i - 1).atNanos();
            long after = owner.reads().get(i).atNanos();
            if (after >= fromNanos && before <= toNanos && after - before > longest) {
                long stalledNanos = excludeProducerStalls ? producerStallNanos(owner.partition(), before, after) : 0;
                longest = Math.max(longest, after - before - stalledNanos);
            }
        }
        return longest;
    }

    private long producerStallNanos(int partition, long fromNanos, long toNanos) {
        return run.producerStalls().get(partition).stream()
                .mapToLong(span -> Math.min(toNanos, span.toNanos()) - Math.max(fromNanos, span.fromNanos()))
                .filter(nanos -> nanos > 0)
                .sum();
    }

    private List<Double> crashes() {
        List<Double> times = new ArrayList<>();
        for (Action action : run.actions()) {
            if (action.kind() == Kind.KILL) {
                for (Ownership owner : ownerships) {
                    if (owner.member().name().equals(action.member()) && owner.end() == Ownership.End.OPEN) {
                        addTakeOver(times, owner, action.atNanos());
                    }
                }
            }
        }
        return times;
    }

    private List<Double> closes() {
        List<Double> times = new ArrayList<>();
        for (Action action : run.actions()) {
            for (MemberHistory member : run.members()) {
                if (action.kind() == Kind.CLOSE && member.name().equals(action.member())) {
                    member.events().stream()
                            .filter(MemberEvent.Closing.class::isInstance)
                            .forEach(closing -> takenOver(times, member, closing.atNanos()));
                }
            }
        }
        return times;
    }

    private void takenOver(List<Double> times, MemberHistory member, long closedNanos) {
        for (Ownership owner : ownerships) {
            if (owner.member().equals(member) && owner.endNanos() >= closedNanos) {
                addTakeOver(times, owner, closedNanos);
            }
        }
    }

    /** Adds the time until another member reads the partition. */
    private void addTakeOver(List<Double> times, Ownership before, long goneNanos) {
        ownerships.stream()
                .filter(next -> next.partition() == before.partition()
                        && !next.member().equals(before.member())
                        && !next.reads().isEmpty()
                        && next.fromNanos() >= goneNanos)
                .min(Comparator.comparingLong(Ownership::fromNanos))
                .map(next -> next.reads().getFirst().atNanos())
                .filter(resumedNanos -> run.wereAllBrokersUp(goneNanos, resumedNanos))
                .ifPresent(resumedNanos -> times.add((resumedNanos - goneNanos) / 1e6));
    }

    /** Returns, per live member, the time from a coordinator kill until a commit started after it succeeds. */
    private List<Double> commits() {
        List<Double> times = new ArrayList<>();
        for (Action action : run.actions()) {
            if (action.kind() == Kind.COORDINATOR_KILL) {
                for (MemberHistory member : run.members()) {
                    firstCommit(times, member, action.atNanos());
                }
            }
        }
        return times;
    }

    private static void firstCommit(List<Double> times, MemberHistory member, long killedNanos) {
        boolean wasActive = false;
        for (MemberEvent event : member.events()) {
            if (!(event instanceof MemberEvent.Committed committed)) {
                continue;
            }
            wasActive |= committed.atNanos() < killedNanos;
            if (wasActive && committed.startNanos() >= killedNanos) {
                if (!member.wasPaused(killedNanos, committed.atNanos())) {
                    times.add((committed.atNanos() - killedNanos) / 1e6);
                }
                return;
            }
        }
    }
}
