package dev.balsa.broker.peer;

/** The kinds of traffic for which a broker on a detour keeps separate connections, so that none waits for another. */
public enum Traffic {
    RAFT_CONTROL,
    RAFT_DATA,
    /** The brokers' own calls, and the requests of clients that carry no records. */
    CALLS,
    WRITES,
    READS
}
