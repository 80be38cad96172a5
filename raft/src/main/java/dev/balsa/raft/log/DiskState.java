package dev.balsa.raft.log;

/**
 * The health of a replica's disk, reported by storage and forwarded to the leader. Affects flow control, campaigning
 * and leadership transfer, but never safety.
 *
 * @param capacity whether data entries are accepted
 * @param isCorrupt a committed entry is unreadable and not yet repaired
 * @param isSlow the broker is so much slower than its peers that this replica would delay the group as leader
 * @param hasProgressReserve the disk is full, but has space for entries of {@link EntryKind.Priority#PROGRESS}
 */
public record DiskState(Capacity capacity, boolean isCorrupt, boolean isSlow, boolean hasProgressReserve) {
    /** Capacity for data entries. Hard state and control entries are always accepted. */
    public enum Capacity {
        AVAILABLE,
        /** Transient backpressure: too many writes are in flight. */
        CONGESTED,
        /** The disk is full, but has a reserve for the data entries that block a control entry. */
        RESERVE,
        /** The disk is full, possibly for a long time. */
        FULL
    }

    public static final DiskState HEALTHY = new DiskState(Capacity.AVAILABLE, false, false);

    private static final int CAPACITY_BITS = 3;
    private static final int CORRUPT_BIT = 4;
    private static final int SLOW_BIT = 8;
    private static final int PROGRESS_RESERVE_BIT = 16;

    public DiskState(Capacity capacity, boolean isCorrupt, boolean isSlow) {
        this(capacity, isCorrupt, isSlow, /* hasProgressReserve= */ false);
    }

    /** Whether an entry of this priority is accepted on its own. */
    public boolean accepts(EntryKind.Priority priority) {
        return switch (priority) {
            case DATA -> acceptsData();
            case PROGRESS -> acceptsData() || hasProgressReserve;
            case CONTROL -> true;
        };
    }

    public boolean acceptsData() {
        return capacity == Capacity.AVAILABLE;
    }

    public boolean isFull() {
        return capacity == Capacity.RESERVE || capacity == Capacity.FULL;
    }

    public DiskState withoutCongestion() {
        return capacity == Capacity.CONGESTED ? new DiskState(Capacity.AVAILABLE, isCorrupt, isSlow) : this;
    }

    /** Whether another replica should lead if one can. */
    public boolean shouldNotLead() {
        return isFull() || isCorrupt || isSlow;
    }

    /** The wire encoding; 0 is {@link #HEALTHY}. */
    public int code() {
        int bits = switch (capacity) {
            case AVAILABLE -> 0;
            case CONGESTED -> 1;
            case FULL -> 2;
            case RESERVE -> 3;
        };
        return bits
                | (isCorrupt ? CORRUPT_BIT : 0)
                | (isSlow ? SLOW_BIT : 0)
                | (hasProgressReserve ? PROGRESS_RESERVE_BIT : 0);
    }

    /** Decodes {@link #code}. */
    public static DiskState ofCode(int code) {
        if (code == 0) {
            return HEALTHY;
        }
        Capacity capacity = switch (code & CAPACITY_BITS) {
            case 0 -> Capacity.AVAILABLE;
            case 1 -> Capacity.CONGESTED;
            case 3 -> Capacity.RESERVE;
            default -> Capacity.FULL;
        };
        return new DiskState(
                capacity, (code & CORRUPT_BIT) != 0, (code & SLOW_BIT) != 0, (code & PROGRESS_RESERVE_BIT) != 0);
    }
}
