package dev.balsa.chaos.simulated;

import dev.balsa.broker.coverage.RareBranch;
import dev.balsa.chaos.check.Anomaly;
import dev.balsa.chaos.check.RunStatistics;
import dev.balsa.chaos.check.RunStatistics.TransactionOutcomes;
import dev.balsa.chaos.check.Verdict;
import dev.balsa.chaos.coverage.Counter;
import dev.balsa.chaos.coverage.Coverage;
import dev.balsa.chaos.coverage.Invariant;
import dev.balsa.chaos.coverage.Reached;
import dev.balsa.simulation.Seeds;
import java.util.Arrays;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The totals of a batch of seeds, and what each checker has checked in them. Not thread-safe. */
public final class BatchSummary {
    /** A random mix of this many seeds fails if a checker had nothing to check. */
    public static final int SEEDS_FOR_ALL_CHECKERS = 40;

    /** A random mix of this many seeds fails if no broker reached one of the rare branches. */
    public static final int SEEDS_FOR_ALL_BRANCHES = 250;

    /** Too few seeds reach these branches for a batch to require them. A scripted scenario asserts each. */
    private static final List<String> SCRIPTED_BRANCHES = List.of(
            new Reached(RareBranch.ORPHANED_TRANSACTION_ABORTED).text(),
            new Reached(RareBranch.PARTITION_STATE_LOST).text());

    /** What the fast mix is meant to check and to do. The other checkers need features that it lacks. */
    private static final List<String> FAST_SUBJECTS = Stream.concat(
                    Stream.of(
                                    Anomaly.LOST_WRITE,
                                    Anomaly.UNSEEN,
                                    Anomaly.INCONSISTENT_OFFSETS,
                                    Anomaly.STALE_LEADER_FETCH,
                                    Anomaly.TWO_LEADERS,
                                    Anomaly.FALSE_HEALTH,
                                    Anomaly.SLOW_RECOVERY)
                            .map(Anomaly::text),
                    Stream.<Counter>of(
                                    Invariant.MEMBERSHIP,
                                    Invariant.HALT_RECOVERY,
                                    Coverage.Event.APPENDS_DEFERRED,
                                    Invariant.MAJORITY_SERVES,
                                    Coverage.Event.SETS_MOVED_BACK,
                                    Coverage.Event.MOVES_CANCELLED,
                                    Coverage.Event.REPLICATION_FACTORS_CHANGED,
                                    Coverage.Event.COPIES_INTERRUPTED,
                                    Coverage.Event.REPLICAS_REBUILT,
                                    Coverage.Event.PARTITIONS_WITHOUT_MAJORITY)
                            .map(Counter::text))
            .toList();

    /** @param seeds the number of seeds that gave the checker something to check */
    public record Checked(long checks, int seeds) {}

    private final Mix mix;
    private final Map<String, Checked> checkers = new LinkedHashMap<>();
    private final Map<String, Checked> branches = new LinkedHashMap<>();
    private final Coverage coverage = new Coverage();
    private TransactionOutcomes transactions = new TransactionOutcomes(0, 0, 0);
    private int seeds;
    private int failed;
    private long acknowledged;
    private long returned;
    private long faults;
    private long simulatedMs;
    private @Nullable SimulatedResult firstFailure;

    private BatchSummary(Mix mix) {
        this.mix = mix;
    }

    /**
     * Runs the seeds {@code from, from + 1, ...}. The results do not depend on the number of threads.
     *
     * @param onResult receives each result in seed order, on the calling thread
     */
    public static BatchSummary run(
            long from, int seeds, int threads, SimulatedOptions options, Consumer<SimulatedResult> onResult)
            throws InterruptedException {
        BatchSummary summary = new BatchSummary(options.mix());
        Seeds.run(from, seeds, threads, seed -> SimulatedRun.run(seed, options), result -> {
            onResult.accept(result);
            summary.add(result);
            return true;
        });
        return summary;
    }

    private void add(SimulatedResult result) {
        RunStatistics statistics = result.checkResult().statistics();
        seeds++;
        acknowledged += statistics.recordsAcknowledged();
        returned += statistics.recordsReturned();
        faults += statistics.faultCount();
        transactions = transactions.plus(statistics.transactions());
        simulatedMs += result.simulatedMs();
        coverage.add(result.coverage());
        if (!result.passed() && failed++ == 0) {
            firstFailure = result;
        }
        for (Verdict verdict : result.checkResult().verdicts()) {
            add(
                    checkers,
                    verdict.anomaly().text(),
                    switch (verdict) {
                        case Verdict.Absent absent -> absent.checked();
                        case Verdict.Found found -> found.checked();
                        case Verdict.NotChecked _ -> 0;
                    });
        }
        for (Invariant invariant : Invariant.values()) {
            add(checkers, invariant.text(), result.coverage().get(invariant));
        }
        for (RareBranch branch : RareBranch.values()) {
            Reached reached = new Reached(branch);
            add(branches, reached.text(), result.coverage().get(reached));
        }
    }

    private static void add(Map<String, Checked> totals, String name, long checks) {
        totals.merge(
                name,
                new Checked(checks, checks > 0 ? 1 : 0),
                (sum, more) -> new Checked(sum.checks() + more.checks(), sum.seeds() + more.seeds()));
    }

    /** Returns the history's checkers and then the invariants, by name. */
    public Map<String, Checked> checkers() {
        return Collections.unmodifiableMap(checkers);
    }

    /** Returns the names of the mix's checkers that had nothing to check, and of its events that never occurred. */
    public List<String> unchecked() {
        if (mix == Mix.FULL) {
            return namesWithZero(checkers);
        }
        Stream<String> missingEvents = Arrays.stream(Coverage.Event.values())
                .filter(event -> coverage.get(event) == 0)
                .map(Counter::text);
        return Stream.concat(namesWithZero(checkers).stream(), missingEvents)
                .filter(FAST_SUBJECTS::contains)
                .toList();
    }

    /** Returns how often, and in how many seeds, each rare branch ran. */
    public Map<String, Checked> branches() {
        return Collections.unmodifiableMap(branches);
    }

    /** Returns the names of the rare branches that never ran. They belong to features that the fast mix lacks. */
    public List<String> unreached() {
        return mix == Mix.FULL ? namesWithZero(branches) : List.of();
    }

    /** Whether every branch ran that a long random mix has to reach. */
    public boolean hasReachedRequiredBranches() {
        return SCRIPTED_BRANCHES.containsAll(unreached());
    }

    private static List<String> namesWithZero(Map<String, Checked> totals) {
        return totals.entrySet().stream()
                .filter(total -> total.getValue().checks() == 0)
                .map(Map.Entry::getKey)
                .toList();
    }

    public Coverage coverage() {
        return coverage;
    }

    public int seeds() {
        return seeds;
    }

    /** Returns the number of seeds that had a violation or were void. */
    public int failed() {
        return failed;
    }

    public long faults() {
        return faults;
    }

    public long simulatedMs() {
        return simulatedMs;
    }

    public Optional<SimulatedResult> firstFailure() {
        return Optional.ofNullable(firstFailure);
    }

    @Override
    public String toString() {
        return String.format(
                Locale.ROOT,
                "%d seeds, %d violations, %,d records acknowledged, %,d returned, %,d faults, %s",
                seeds,
                failed,
                acknowledged,
                returned,
                faults,
                transactions);
    }
}
