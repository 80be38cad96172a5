package dev.balsa.chaos.simulated;

import java.util.ArrayDeque;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The inbound queue of a stream. Delivers as many messages as were requested, in events of the receiving
 * process.
 */
final class Inbox {
    private final SimulatedProcess process;
    private final Consumer<byte[]> receiver;
    private final ArrayDeque<byte[]> waiting = new ArrayDeque<>();
    private long requested;
    private boolean isScheduled;
    private @Nullable Runnable last;

    Inbox(SimulatedProcess process, Consumer<byte[]> receiver) {
        this.process = process;
        this.receiver = receiver;
    }

    void request(int messages) {
        requested += messages;
        pump();
    }

    void arrived(byte[] message) {
        waiting.add(message);
        pump();
    }

    /** Runs the action after all queued messages are delivered. */
    void end(Runnable action) {
        last = action;
        pump();
    }

    /** Discards the queued messages and runs the action. */
    void abort(Runnable action) {
        waiting.clear();
        end(action);
    }

    private void pump() {
        boolean isDue = waiting.isEmpty() ? last != null : requested > 0;
        if (isDue && !isScheduled) {
            isScheduled = true;
            process.in(0, this::step);
        }
    }

    private void step() {
        isScheduled = false;
        Runnable end = last;
        if (!waiting.isEmpty() && requested > 0) {
            // A busy network thread reads all that it may, or a stream would get one message for each turn.
            do {
                requested--;
                byte[] message = waiting.remove();
                process.cpu().charge(CpuCosts.ofNetworkMessage(message.length));
                receiver.accept(message);
            } while (process.cpu().isLimited() && !waiting.isEmpty() && requested > 0);
        } else if (waiting.isEmpty() && end != null) {
            last = null;
            end.run();
            return;
        }
        pump();
    }
}
