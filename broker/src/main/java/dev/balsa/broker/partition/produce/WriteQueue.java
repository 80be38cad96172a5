package dev.balsa.broker.partition.produce;

import dev.balsa.broker.error.Failure;
import dev.balsa.broker.partition.common.Callbacks;
import java.util.ArrayDeque;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The FIFO queue of a partition's writes that await proposal. A write that has to wait for its transaction is held
 * aside, with the later ones of its producer and pipeline, so that the others can pass. The caller enforces the size
 * limit. Event loop only.
 */
public final class WriteQueue {
    public sealed interface Item {
        WritePipeline pipeline();

        long deadlineNanos();

        record Write(ProduceWrite write) implements Item {
            @Override
            public WritePipeline pipeline() {
                return write.pipeline();
            }

            @Override
            public long deadlineNanos() {
                return write.deadlineNanos();
            }
        }

        /** A write that has already failed, queued so that its pipeline fails only after the preceding writes. */
        public record Failed(WritePipeline pipeline, Failure failure, long deadlineNanos, Consumer<ProduceOutcome> done)
                implements Item {
            void complete() {
                pipeline.fail();
                Callbacks.complete(done, new ProduceOutcome.Rejected(failure));
            }
        }
    }

    private final ArrayDeque<Item> items = new ArrayDeque<>();
    private final ArrayDeque<Item> held = new ArrayDeque<>();
    private final Set<WritePipeline> heldPipelines = new HashSet<>();
    private final Set<Long> heldProducers = new HashSet<>();
    private long sizeBytes;
    private long heldBytes;

    boolean isEmpty() {
        return items.isEmpty() && held.isEmpty();
    }

    long heldBytes() {
        return heldBytes;
    }

    /** Whether the item must not overtake a held one. */
    boolean isBehindHeld(Item item) {
        return !held.isEmpty()
                && (heldPipelines.contains(item.pipeline())
                        || (item instanceof Item.Write(ProduceWrite write)
                                && heldProducers.contains(write.batch().producerId())));
    }

    /** Moves the first item aside until {@link #releaseHeld}. */
    void hold() {
        Item item = items.remove();
        held.add(item);
        heldPipelines.add(item.pipeline());
        if (item instanceof Item.Write(ProduceWrite write)) {
            heldBytes += write.batch().queuedBytes();
            if (write.batch().isIdempotent()) {
                heldProducers.add(write.batch().producerId());
            }
        }
    }

    /** Puts the held items back at the front, in their order. */
    void releaseHeld() {
        while (!held.isEmpty()) {
            items.addFirst(held.removeLast());
        }
        heldPipelines.clear();
        heldProducers.clear();
        heldBytes = 0;
    }

    long sizeBytes() {
        return sizeBytes;
    }

    void add(ProduceWrite write) {
        sizeBytes += write.batch().queuedBytes();
        write.pipeline().enqueued();
        items.add(new Item.Write(write));
    }

    /** Completes the write immediately unless its pipeline has earlier writes queued. */
    void addFailed(Item.Failed failed) {
        if (failed.pipeline().isWaiting()) {
            failed.pipeline().enqueued();
            items.add(failed);
        } else {
            failed.complete();
        }
    }

    @Nullable
    Item peek() {
        return items.peek();
    }

    void remove() {
        onRemoved(items.remove());
    }

    /** Fails timed-out writes, none of which were appended, and releases the held ones. */
    void expire(long nowNanos, Supplier<Failure> timeout, Supplier<Failure> heldTimeout) {
        expire(held, nowNanos, heldTimeout);
        expire(items, nowNanos, timeout);
        releaseHeld();
    }

    private void expire(ArrayDeque<Item> from, long nowNanos, Supplier<Failure> timeout) {
        from.removeIf(item -> {
            boolean expired = nowNanos - item.deadlineNanos() >= 0;
            if (expired) {
                onRemoved(item);
                switch (item) {
                    case Item.Write(ProduceWrite write) -> PendingProduces.reject(write, timeout.get());
                    case Item.Failed failed -> failed.complete();
                }
            }
            return expired;
        });
    }

    private void onRemoved(Item item) {
        item.pipeline().dequeued();
        switch (item) {
            case Item.Write(ProduceWrite write) -> sizeBytes -= write.batch().queuedBytes();
            case Item.Failed failed -> {}
        }
    }
}
