package dev.balsa.bench.groups;

import dev.balsa.raft.message.RaftMessage;
import dev.balsa.raft.runtime.GroupMessage;
import dev.balsa.raft.runtime.PeerListener;
import dev.balsa.raft.runtime.PeerTransport;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;

/**
 * An in-memory peer transport that counts traffic. Like a real bounded queue, it drops messages for an overloaded peer,
 * which would otherwise never catch up.
 */
final class MemoryLink implements PeerTransport {
    /** The limit on unprocessed messages per peer. */
    private static final int MAX_WAITING = 50_000;

    private record Peer(PeerListener listener, AtomicInteger waiting) {}

    private final Map<Integer, Peer> peers = new ConcurrentHashMap<>();
    private final LongAdder frames = new LongAdder();
    private final LongAdder messages = new LongAdder();
    private final LongAdder heartbeats = new LongAdder();
    private final LongAdder dropped = new LongAdder();

    void connect(int brokerId, PeerListener listener) {
        peers.put(brokerId, new Peer(listener, new AtomicInteger()));
    }

    @Override
    public void send(int brokerId, List<GroupMessage> sent) {
        Peer peer = peers.get(brokerId);
        if (peer == null) {
            return;
        }
        int size = sent.size();
        if (peer.waiting.addAndGet(size) > MAX_WAITING) {
            peer.waiting.addAndGet(-size);
            dropped.add(size);
            return;
        }
        frames.increment();
        messages.add(size);
        for (int i = 0; i < size; i++) {
            if (sent.get(i).message() instanceof RaftMessage.Heartbeat) {
                heartbeats.increment();
            }
        }
        peer.listener.onMessages(sent, () -> peer.waiting.addAndGet(-size));
    }

    /** A frame holds one event loop iteration's messages for one broker. */
    long frames() {
        return frames.sum();
    }

    long messages() {
        return messages.sum();
    }

    long heartbeats() {
        return heartbeats.sum();
    }

    long dropped() {
        return dropped.sum();
    }

    @Override
    public void close() {
        peers.clear();
    }
}
