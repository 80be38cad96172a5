package dev.balsa.broker.api.produce;

import dev.balsa.broker.partition.produce.WritePipeline;
import java.util.ArrayDeque;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a produce session's responses for one partition in write order. A later write can complete first if it fails or
 * has a lower acknowledgement level. Not thread-safe.
 */
final class ResponseOrder<R> {
    /** A placeholder for the response to one write. */
    static final class Slot<R> {
        private @Nullable R response;
    }

    private final WritePipeline queue = new WritePipeline();
    private final ArrayDeque<Slot<R>> pending = new ArrayDeque<>();

    WritePipeline queue() {
        return queue;
    }

    Slot<R> open() {
        Slot<R> slot = new Slot<>();
        pending.add(slot);
        return slot;
    }

    /** Fills the slot and emits all responses up to the first pending write. */
    void complete(Slot<R> slot, R response, Consumer<R> out) {
        slot.response = response;
        for (Slot<R> first = pending.peek(); first != null; first = pending.peek()) {
            R completed = first.response;
            if (completed == null) {
                return;
            }
            pending.remove();
            out.accept(completed);
        }
    }
}
