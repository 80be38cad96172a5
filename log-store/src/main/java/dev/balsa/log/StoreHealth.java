package dev.balsa.log;

/** Indicates which writes a data directory currently accepts, from best to worst. */
public enum StoreHealth {
    /** All writes are accepted. */
    OPEN,
    /** Writes arrive faster than the disk absorbs them; callers should apply backpressure. Clears within seconds. */
    CONGESTED,
    /**
     * The disk is full or nearly so. Data must not be submitted; terms, votes, truncations, log starts and
     * configurations still fit in the preallocated journal. Clears automatically when space is available.
     */
    READ_ONLY,
    /** Permanent: no further write becomes durable. */
    FAILED;

    /** Whether data entries may be submitted. */
    public boolean acceptsData() {
        return this == OPEN;
    }
}
