package dev.balsa.broker.limit;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.ObjLongConsumer;

/**
 * The holders of a state whose oldest bytes leave first. It tallies them in slices that grow with the state, so the
 * heap is logarithmic in its size. Only within the oldest slice may the wrong holder be released first. Thread-safe.
 */
public final class FifoHolders {
    private static final long MIN_SLICE_BYTES = 1 << 10;
    private static final int SIZE_PER_SLICE = 8;
    private static final int MAX_HOLDERS_PER_SLICE = 32;

    private final class Slice {
        final Tally holders = new Tally(whole, MAX_HOLDERS_PER_SLICE);
        long bytes;
    }

    private final ObjLongConsumer<String> whole;
    private final Deque<Slice> slices = new ArrayDeque<>(0);

    /** Includes the bytes that precede the first slice, which have no holder. */
    private long sizeBytes;

    private long slicedBytes;

    /** @param whole see {@link Tally} */
    public FifoHolders(ObjLongConsumer<String> whole) {
        this.whole = whole;
    }

    /** Attributes bytes by which the state is about to grow. */
    public synchronized void add(String holder, long bytes) {
        if (!holder.equals(FairShares.ANONYMOUS)) {
            newest().holders.add(holder, bytes);
        }
    }

    /** Notes the size of the state, and releases the oldest bytes if it has shrunk. */
    public synchronized void resize(long newBytes) {
        if (newBytes > sizeBytes && !slices.isEmpty()) {
            newest().bytes += newBytes - sizeBytes;
            slicedBytes += newBytes - sizeBytes;
        }
        boolean isEmptied = newBytes == 0 && sizeBytes > 0;
        sizeBytes = newBytes;
        while (!slices.isEmpty() && (slicedBytes > newBytes || isEmptied)) {
            Slice oldest = slices.getFirst();
            long removed = Math.min(oldest.bytes, slicedBytes - newBytes);
            oldest.bytes -= removed;
            slicedBytes -= removed;
            oldest.holders.shrinkTo(oldest.bytes);
            if (oldest.bytes == 0) {
                slices.removeFirst();
            }
        }
    }

    private Slice newest() {
        if (slices.isEmpty() || slices.getLast().bytes >= Math.max(MIN_SLICE_BYTES, sizeBytes / SIZE_PER_SLICE)) {
            slices.addLast(new Slice());
        }
        return slices.getLast();
    }
}
