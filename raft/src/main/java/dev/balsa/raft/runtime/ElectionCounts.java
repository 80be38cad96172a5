package dev.balsa.raft.runtime;

/** The elections in which a host's replicas were candidates since it started. Pre-votes do not count. */
public record ElectionCounts(long won, long lost) {
    static final ElectionCounts NONE = new ElectionCounts(0, 0);
    static final ElectionCounts WON = new ElectionCounts(1, 0);
    static final ElectionCounts LOST = new ElectionCounts(0, 1);

    ElectionCounts plus(ElectionCounts other) {
        return new ElectionCounts(won + other.won, lost + other.lost);
    }
}
