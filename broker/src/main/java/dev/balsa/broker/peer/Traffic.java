package dev.balsa.broker.peer;

/** The kinds of calls for which a broker on a detour keeps separate connections, so that none waits for another. */
public enum Traffic {
    /** The search for a detour. */
    PINGS,
    /** The brokers' own calls, and the requests of clients that carry no records. */
    CALLS,
    WRITES,
    READS
}
