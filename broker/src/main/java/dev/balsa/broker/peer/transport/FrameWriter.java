package dev.balsa.broker.peer.transport;

import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.runtime.GroupMessage;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * The sending half of an established connection. Messages are written in a task of their own, so the sends of an event
 * loop's iteration take one system call, and all followers have queued an entry before the first one copies it.
 */
final class FrameWriter {
    private final PeerSocket socket;
    private final PeerThread thread;
    private final ConnectionType type;
    private final QueueCapacity capacity;
    private final FrameQueue queue;
    private final TransportCounters counters;
    private final Runnable onDropped;
    private final IdleTimer idle;

    /** Tasks from other threads, which a later send must not overtake. */
    private final AtomicInteger handoffs = new AtomicInteger();

    private boolean isDrainScheduled;
    private boolean isClosed;

    /** @param onDropped called on any thread after messages were dropped */
    FrameWriter(
            PeerSocket socket,
            ConnectionType type,
            PeerIdentity peer,
            QueueCapacity capacity,
            SharedPayloads payloads,
            TransportDependencies dependencies,
            Runnable onDropped) {
        this.socket = socket;
        this.thread = socket.thread();
        this.type = type;
        this.capacity = capacity;
        this.queue = new FrameQueue(
                dependencies.leaderships(), dependencies.self().brokerId(), peer.incarnation(), capacity, payloads);
        this.counters = dependencies.counters();
        this.onDropped = onDropped;
        this.idle = new IdleTimer(dependencies.settings().checkInterval());
    }

    /** Thread-safe. */
    void send(List<GroupMessage> messages) {
        long bytes = 0;
        Entry large = null;
        for (GroupMessage message : messages) {
            bytes += QueueCapacity.chargedBytes(message);
            if (large == null) {
                large = QueueCapacity.largeEntry(message);
            }
        }
        if ((large != null || bytes > capacity.maxBytes()) && messages.size() > 1) {
            // Together they might never fit, and Raft would send them together again.
            messages.forEach(message -> send(List.of(message)));
        } else if (large == null ? capacity.tryReserve(bytes) : capacity.tryReserve(bytes, large)) {
            enqueue(() -> queue.add(messages));
        } else {
            counters.droppedQueueFull.add(messages.size());
            onDropped.run();
        }
    }

    /** Announces that this broker leads the Raft groups. Thread-safe. */
    void announce(Collection<RaftGroupId> groups) {
        enqueue(() -> queue.announce(groups));
    }

    /** Sends a keepalive frame if nothing was sent for this long. Call it once per check interval, on one thread. */
    void keepAlive(Duration after) {
        if (idle.check(after)) {
            idle.restart();
            thread.execute(() -> {
                if (!isClosed && queue.isEmpty() && socket.isWritable()) {
                    FrameCodec.write(socket, new Frame.KeepAlive());
                    socket.flush();
                }
            });
        }
    }

    // On the socket's thread

    /** A fast socket is writable again at once, and pings must not wait until it has taken the whole queue. */
    void onWritable() {
        if (!queue.isEmpty() && !isDrainScheduled) {
            isDrainScheduled = true;
            thread.executeAfterPoll(this::runScheduledDrain);
        }
    }

    /** Writes what the socket takes now. */
    void drain() {
        if (isClosed) {
            dropQueue();
        } else if (!queue.isEmpty() && socket.isWritable()) {
            try {
                counters.sentBytes.add(queue.writeTo(socket));
                idle.onUse();
                socket.flush();
            } catch (RuntimeException | OutOfMemoryError e) {
                socket.failUnexpectedly(e);
            }
        }
    }

    /** Drops the queued messages, and all later ones. */
    void close() {
        isClosed = true;
        dropQueue();
    }

    private void enqueue(Runnable addition) {
        boolean isOnThread = thread.isCurrent();
        if (isOnThread && handoffs.get() == 0) {
            addition.run();
            scheduleDrain();
            return;
        }
        if (!isOnThread && type == ConnectionType.DATA) {
            counters.handoffs.increment();
        }
        handoffs.incrementAndGet();
        thread.execute(() -> {
            addition.run();
            if (handoffs.decrementAndGet() == 0) {
                drain();
            } else {
                scheduleDrain();
            }
        });
    }

    private void scheduleDrain() {
        if (!isDrainScheduled) {
            isDrainScheduled = true;
            thread.execute(this::runScheduledDrain);
        }
    }

    private void runScheduledDrain() {
        isDrainScheduled = false;
        drain();
    }

    private void dropQueue() {
        int count = queue.clear();
        if (count > 0) {
            counters.droppedNotConnected.add(count);
            onDropped.run();
        }
    }
}
