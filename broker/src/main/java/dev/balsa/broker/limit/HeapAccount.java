package dev.balsa.broker.limit;

import java.util.concurrent.atomic.AtomicLong;

/**
 * One row of the {@link HeapBudget}. Its users must record what they hold, since the limits of the other rows follow
 * from that. Thread-safe.
 */
public final class HeapAccount {
    private final long guaranteedBytes;
    private final long maxBytes;
    private final AtomicLong unclaimedBytes;
    private final long leftFreeBytes;
    private final AtomicLong usedBytes = new AtomicLong();

    /**
     * @param unclaimedBytes what all rows together can still borrow
     * @param leftFreeBytes the part of that which this row must leave to others
     */
    HeapAccount(long guaranteedBytes, long maxBytes, AtomicLong unclaimedBytes, long leftFreeBytes) {
        this.guaranteedBytes = guaranteedBytes;
        this.maxBytes = maxBytes;
        this.unclaimedBytes = unclaimedBytes;
        this.leftFreeBytes = leftFreeBytes;
    }

    /** Returns an account with a constant limit, for a component that runs outside a broker. */
    public static HeapAccount fixed(long limitBytes) {
        return new HeapAccount(limitBytes, limitBytes, new AtomicLong(), 0);
    }

    /** Records memory that cannot be rejected, such as replicated state, or releases memory if negative. */
    public void add(long bytes) {
        long used = usedBytes.addAndGet(bytes);
        long borrowed = borrowed(used) - borrowed(used - bytes);
        if (borrowed != 0) {
            unclaimedBytes.addAndGet(-borrowed);
        }
    }

    /** Records the memory unless it would exceed the limit. Release it with a negative {@link #add}. */
    public boolean tryAdd(long bytes) {
        // Checking first keeps a hopeless attempt from failing concurrent ones.
        if (bytes > freeBytes()) {
            return false;
        }
        add(bytes);
        if (freeBytes() < 0) {
            add(-bytes);
            return false;
        }
        return true;
    }

    /** Records the whole use of a row that has one user. */
    public synchronized void set(long bytes) {
        add(bytes - usedBytes.get());
    }

    public long usedBytes() {
        return usedBytes.get();
    }

    /**
     * What the row may hold at present: between its guaranteed part and its maximum, depending on the other rows. It
     * can fall below the use, and a cache must then evict.
     */
    public long limitBytes() {
        return limitAt(usedBytes.get());
    }

    /** Negative if the use exceeds the limit. */
    public long freeBytes() {
        long used = usedBytes.get();
        return limitAt(used) - used;
    }

    public boolean isExhausted() {
        return freeBytes() <= 0;
    }

    /** The limit while the other rows leave enough. Constant. */
    public long maxBytes() {
        return maxBytes;
    }

    /** The limit when the other rows have taken everything else. Constant. */
    public long guaranteedBytes() {
        return guaranteedBytes;
    }

    private long limitAt(long used) {
        long borrowable = borrowed(used) + unclaimedBytes.get() - leftFreeBytes;
        return guaranteedBytes + Math.clamp(borrowable, 0, maxBytes - guaranteedBytes);
    }

    private long borrowed(long used) {
        return Math.max(0, used - guaranteedBytes);
    }
}
