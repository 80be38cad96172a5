package dev.balsa.broker.fault;

import dev.balsa.raft.runtime.GroupMessage;
import dev.balsa.raft.runtime.PeerListener;
import dev.balsa.raft.runtime.PeerTransport;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * A peer transport that applies injected message loss and delay. Reports drops like a lost connection. Delayed messages
 * stay in order, even if the fault heals before they are due.
 */
public final class FaultyTransport implements PeerTransport {
    /** Per peer; further batches are dropped. */
    private static final int MAX_QUEUED_BATCHES = 10_000;

    private final PeerTransport network;
    private final ActiveFaults faults;
    private final Map<Integer, PeerQueue> delayed = new ConcurrentHashMap<>();
    private volatile @Nullable PeerListener listener;

    public FaultyTransport(PeerTransport network, ActiveFaults faults) {
        this.network = network;
        this.faults = faults;
    }

    private record DelayedBatch(long atNanos, List<GroupMessage> messages) {}

    /** The delayed messages for one peer. */
    private final class PeerQueue {
        private final int peer;
        private final Deque<DelayedBatch> waiting = new ArrayDeque<>();

        PeerQueue(int peer) {
            this.peer = peer;
        }

        synchronized boolean send(List<GroupMessage> messages, long delayNanos) {
            if (delayNanos == 0 && waiting.isEmpty()) {
                network.send(peer, messages);
                return true;
            }
            if (waiting.size() >= MAX_QUEUED_BATCHES) {
                return false;
            }
            long dueNanos = faults.nowNanos() + delayNanos;
            DelayedBatch last = waiting.peekLast();
            // Preserve FIFO order.
            waiting.add(new DelayedBatch(last == null ? dueNanos : Math.max(dueNanos, last.atNanos()), messages));
            if (waiting.size() == 1) {
                schedule();
            }
            return true;
        }

        private void schedule() {
            DelayedBatch first = waiting.peekFirst();
            if (first != null && !faults.isClosed()) {
                faults.schedule(this::release, Math.max(0, first.atNanos() - faults.nowNanos()));
            }
        }

        private synchronized void release() {
            for (DelayedBatch first = waiting.peekFirst();
                    first != null && first.atNanos() - faults.nowNanos() <= 0;
                    first = waiting.peekFirst()) {
                waiting.removeFirst();
                network.send(peer, first.messages());
            }
            schedule();
        }
    }

    @Override
    public void send(int brokerId, List<GroupMessage> messages) {
        List<GroupMessage> kept = applyDrops(messages, brokerId, Fault.Direction.OUT);
        boolean isAccepted = kept.isEmpty()
                || delayed.computeIfAbsent(brokerId, PeerQueue::new).send(kept, faults.messageDelayNanos(brokerId));
        if (!isAccepted || kept.size() < messages.size()) {
            reportDrop(brokerId);
        }
    }

    private List<GroupMessage> applyDrops(List<GroupMessage> messages, int peer, Fault.Direction direction) {
        if (faults.isPaused()) {
            return List.of();
        }
        List<GroupMessage> kept = new ArrayList<>(messages.size());
        for (GroupMessage message : messages) {
            if (!faults.drops(peer, direction)) {
                kept.add(message);
            }
        }
        return kept;
    }

    private void reportDrop(int peer) {
        PeerListener current = listener;
        if (current != null) {
            current.onUnreachable(peer);
        }
    }

    /** Wraps the listener so that faults also apply to inbound messages. */
    public PeerListener wrap(PeerListener host) {
        listener = host;
        return new PeerListener() {
            @Override
            public void onMessages(List<GroupMessage> messages) {
                onMessages(messages, () -> {});
            }

            @Override
            public void onMessages(List<GroupMessage> messages, Runnable onConsumed) {
                if (messages.isEmpty()) {
                    host.onMessages(messages, onConsumed);
                    return;
                }
                int peer = messages.getFirst().from().brokerId();
                host.onMessages(applyDrops(messages, peer, Fault.Direction.IN), onConsumed);
            }

            @Override
            public void onUnreachable(int brokerId) {
                host.onUnreachable(brokerId);
            }

            @Override
            public void onConnectionRefused(int brokerId) {
                host.onConnectionRefused(brokerId);
            }
        };
    }

    @Override
    public void close() {
        network.close();
    }
}
