package dev.balsa.broker.partition.produce;

import dev.balsa.broker.error.Failure;
import dev.balsa.broker.partition.common.Callbacks;
import java.util.ArrayDeque;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The FIFO queue of a partition's writes that await proposal. The caller enforces the size limit. Event loop only. */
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
    private long sizeBytes;

    boolean isEmpty() {
        return items.isEmpty();
    }

    long sizeBytes() {
        return sizeBytes;
    }

    void add(ProduceWrite write) {
        sizeBytes += write.batch().sizeBytes();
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

    /** Fails timed-out writes, none of which were appended. */
    void expire(long nowNanos, Supplier<Failure> timeout) {
        items.removeIf(item -> {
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
            case Item.Write(ProduceWrite write) -> sizeBytes -= write.batch().sizeBytes();
            case Item.Failed failed -> {}
        }
    }
}
