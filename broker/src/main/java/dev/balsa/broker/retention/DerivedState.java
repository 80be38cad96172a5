package dev.balsa.broker.retention;

/** What a replica keeps that it has derived from its log's entries. On its group's loop; never blocks. */
public interface DerivedState {
    /** The applied index of the replica's snapshot file, or 0. Later entries are needed to rebuild the state. */
    long durableIndex();

    /** Requests a snapshot file of the current state within seconds. */
    void flushSoon();
}
