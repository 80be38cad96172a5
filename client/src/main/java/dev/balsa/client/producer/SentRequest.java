package dev.balsa.client.producer;

import dev.balsa.client.net.TransferWindow;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** An in-flight produce request and its batches that still await a result. Confined to the sender thread. */
final class SentRequest {
    /** A batch and the partition that sent it. */
    record Slot(PartitionSender owner, ProducerBatch batch) {}

    private final ProduceStream stream;
    private final TransferWindow.Start start;
    private final long sizeBytes;
    private final @Nullable Slot[] slots;
    private int waiting;

    SentRequest(ProduceStream stream, long sentAtMs, List<Slot> slots) {
        this.stream = stream;
        this.start = stream.connection().window().start(sentAtMs);
        this.sizeBytes =
                slots.stream().mapToLong(slot -> slot.batch().sizeBytes()).sum();
        this.slots = slots.toArray(new Slot[0]);
        this.waiting = slots.size();
    }

    ProduceStream stream() {
        return stream;
    }

    long sentAtMs() {
        return start.atMs();
    }

    long sizeBytes() {
        return sizeBytes;
    }

    /** Adjusts the transfer window after the last response. */
    void onCompleted(long nowMs) {
        stream.connection().window().complete(start, sizeBytes, nowMs);
    }

    boolean isDone() {
        return waiting == 0;
    }

    /** Removes the slot for a result; null if the index is invalid or the batch was requeued. */
    @Nullable
    Slot take(int index) {
        if (index < 0 || index >= slots.length) {
            return null;
        }
        Slot slot = slots[index];
        if (slot != null) {
            slots[index] = null;
            waiting--;
        }
        return slot;
    }

    /** Detaches a batch, so that a late result is ignored. */
    void detach(ProducerBatch batch) {
        for (int i = 0; i < slots.length; i++) {
            Slot slot = slots[i];
            if (slot != null && slot.batch() == batch) {
                slots[i] = null;
                waiting--;
            }
        }
    }
}
