package dev.balsa.simulation;

import dev.balsa.simulation.cluster.RareState;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/** Totals over the seeds of one run. Results are added in order of the seeds. */
public final class RunSummary {
    /** A run with at least this many seeds must reach every rare state. */
    public static final int SEEDS_FOR_ALL_RARE_STATES = 500;

    /** Further failures are only counted. */
    private static final int MAX_FAILURES_KEPT = 20;

    private final SortedMap<String, Long> marks = new TreeMap<>();
    private final SortedMap<String, Long> rareStates = new TreeMap<>();
    private final List<SeedResult> failures = new ArrayList<>();
    private final List<SeedResult> underTested = new ArrayList<>();
    private int seeds;
    private int failed;
    private long events;
    private long simulatedMs;
    private long commits;
    private long faults;

    RunSummary() {
        for (RareState state : RareState.values()) {
            rareStates.put(state.label(), 0L);
        }
    }

    void add(SeedResult result) {
        seeds++;
        events += result.events();
        simulatedMs += result.simulatedMs();
        commits += result.commits();
        faults += result.faults();
        result.marks().forEach((name, count) -> marks.merge(name, count, Long::sum));
        result.rareStates().forEach((name, count) -> rareStates.merge(name, count, Long::sum));
        if (!result.passed()) {
            failed++;
            if (failures.size() < MAX_FAILURES_KEPT) {
                failures.add(result);
            }
        } else if (!CoverageThreshold.DEFAULT.isReachedBy(result) && underTested.size() < MAX_FAILURES_KEPT) {
            underTested.add(result);
        }
    }

    public int seeds() {
        return seeds;
    }

    public int failed() {
        return failed;
    }

    /** The first few failures. */
    public List<SeedResult> failures() {
        return Collections.unmodifiableList(failures);
    }

    /** The first few seeds that passed without meeting the {@link CoverageThreshold}. */
    public List<SeedResult> underTested() {
        return Collections.unmodifiableList(underTested);
    }

    public long events() {
        return events;
    }

    public long simulatedMs() {
        return simulatedMs;
    }

    public long commits() {
        return commits;
    }

    public long faults() {
        return faults;
    }

    public SortedMap<String, Long> marks() {
        return Collections.unmodifiableSortedMap(marks);
    }

    public SortedMap<String, Long> rareStates() {
        return Collections.unmodifiableSortedMap(rareStates);
    }

    /** Whether all seeds passed with enough coverage and, in a long run, all rare states were reached. */
    public boolean passed() {
        return failed == 0
                && underTested.isEmpty()
                && (seeds < SEEDS_FOR_ALL_RARE_STATES || unreached().isEmpty());
    }

    /** Rare states that no seed has reached. */
    public List<String> unreached() {
        return rareStates.entrySet().stream()
                .filter(state -> state.getValue() == 0)
                .map(Map.Entry::getKey)
                .toList();
    }
}
