package dev.balsa.broker.replication.retention;

/** State that a replica derives from its log. Called on the event loop; must not block. */
public interface DerivedState {
    /** The applied index of the replica's snapshot file, or 0. Later entries are needed to rebuild the state. */
    long durableIndex();

    /** Requests a snapshot file of the current state within seconds. */
    void flushSoon();
}
