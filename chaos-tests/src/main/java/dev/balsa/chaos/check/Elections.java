package dev.balsa.chaos.check;

import dev.balsa.chaos.history.HistoryEvent;
import dev.balsa.chaos.history.Response;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/** The leaders that the harness observed, by partition and term. */
final class Elections {
    static final int UNKNOWN = -1;

    /** A term can have a second leader after a rollback of the voters. */
    private final Map<String, NavigableMap<Long, Set<Integer>>> leaders = new HashMap<>();

    private int count;

    void add(HistoryEvent.Elected elected) {
        count++;
        leaders.computeIfAbsent(elected.partition(), _ -> new TreeMap<>())
                .computeIfAbsent(elected.term(), _ -> new HashSet<>())
                .add(elected.broker());
    }

    int count() {
        return count;
    }

    /** Returns the only leader of the term, or {@link #UNKNOWN}. */
    int leader(String partition, long term) {
        Set<Integer> brokers = terms(partition).getOrDefault(term, Set.of());
        return brokers.size() == 1 ? brokers.iterator().next() : UNKNOWN;
    }

    /**
     * Whether a different broker was elected in this term or a later one.
     *
     * @param term {@link Response#NONE} if unknown, in which case any leader change counts
     */
    boolean leaderChangedAfter(String partition, long term) {
        NavigableMap<Long, Set<Integer>> terms = terms(partition);
        if (term == Response.NONE) {
            return brokers(terms).distinct().count() > 1;
        }
        int leader = leader(partition, term);
        return brokers(terms.tailMap(term, true)).anyMatch(broker -> broker != leader);
    }

    private NavigableMap<Long, Set<Integer>> terms(String partition) {
        return leaders.getOrDefault(partition, Collections.emptyNavigableMap());
    }

    private static Stream<Integer> brokers(Map<Long, Set<Integer>> terms) {
        return terms.values().stream().flatMap(Set::stream);
    }
}
