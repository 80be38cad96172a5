package dev.balsa.chaos.check;

import dev.balsa.chaos.history.HistoryEvent;
import dev.balsa.chaos.history.Response;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/** The leaders that the harness observed, by partition and term. */
final class Elections {
    static final int UNKNOWN = -1;

    private final Map<String, NavigableMap<Long, Integer>> leaders = new HashMap<>();
    private int count;

    void add(HistoryEvent.Elected elected) {
        count++;
        leaders.computeIfAbsent(elected.partition(), name -> new TreeMap<>())
                .putIfAbsent(elected.term(), elected.broker());
    }

    int count() {
        return count;
    }

    /** Returns the leader of the term, or {@link #UNKNOWN}. */
    int leader(String partition, long term) {
        NavigableMap<Long, Integer> terms = leaders.getOrDefault(partition, new TreeMap<>());
        return terms.getOrDefault(term, UNKNOWN);
    }

    /**
     * Whether a different broker was elected in a later term.
     *
     * @param term {@link Response#NONE} if unknown, in which case any leader change counts
     */
    boolean leaderChangedAfter(String partition, long term) {
        NavigableMap<Long, Integer> terms = leaders.getOrDefault(partition, new TreeMap<>());
        if (term == Response.NONE) {
            return terms.values().stream().distinct().count() > 1;
        }
        Integer leader = terms.get(term);
        return terms.tailMap(term, false).values().stream().anyMatch(broker -> !broker.equals(leader));
    }
}
