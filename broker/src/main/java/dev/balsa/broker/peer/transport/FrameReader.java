package dev.balsa.broker.peer.transport;

import dev.balsa.broker.replication.leadership.Leadership;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.runtime.GroupMessage;
import dev.balsa.raft.runtime.PeerListener;
import io.grpc.Status;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * The receiving half of an established connection. It only decodes and enqueues, and applies backpressure by leaving
 * bytes in the socket while the Raft groups have not processed the earlier ones. Confined to the socket's thread.
 */
final class FrameReader {
    /** The event loop handles no ping during a batch, and small entries cost as much time as large ones. */
    static final int BATCH_ENTRIES = 128;

    static final int WINDOW_ENTRIES = 8 * BATCH_ENTRIES;
    private static final int BATCH_BYTES = 256 << 10;

    private final PeerSocket socket;
    private final FrameDecoder decoder;
    private final TransportDependencies dependencies;
    private final PeerListener listener;
    private final long windowBytes;
    private final AtomicLong unprocessedBytes = new AtomicLong();
    private final AtomicInteger unprocessedEntries = new AtomicInteger();
    private final AtomicBoolean isWaiting = new AtomicBoolean();
    private final ReplicaId self;

    private List<GroupMessage> batch = new ArrayList<>();
    private long batchBytes;
    private int batchEntries;

    /** @param windowBytes the unprocessed bytes at which it stops; one batch may exceed that */
    FrameReader(
            PeerSocket socket,
            FrameDecoder decoder,
            long windowBytes,
            TransportDependencies dependencies,
            PeerListener listener) {
        this.socket = socket;
        this.decoder = decoder;
        this.windowBytes = windowBytes;
        this.dependencies = dependencies;
        this.listener = listener;
        this.self = dependencies.self().replica();
    }

    /** Whether it has stopped reading. Thread-safe. */
    boolean isWaiting() {
        return isWaiting.get();
    }

    /** Returns the peer's reason if it closes the connection, and otherwise null. */
    @Nullable
    Status read(ByteBuf in) throws MalformedFrameException {
        try {
            while (in.isReadable() && !awaitsRoom()) {
                switch (decoder.next(in)) {
                    case Frame.Message(GroupMessage message) -> add(message);
                    case Frame.Announcement(RaftGroupId group, Leadership leadership) ->
                        dependencies.leaderships().announce(group, leadership);
                    case Frame.Close(Status status) -> {
                        return status;
                    }
                    case null, default -> {}
                }
            }
            return null;
        } finally {
            deliver();
            int dropped = decoder.pollDropped();
            if (dropped > 0) {
                dependencies.counters().droppedQueueFull.add(dropped);
            }
        }
    }

    private void add(GroupMessage message) {
        // Drop messages addressed to this broker's previous incarnation, from before a disk replacement.
        if (!message.isFor(self)) {
            dependencies.counters().droppedWrongIncarnation.increment();
            return;
        }
        batch.add(message);
        batchBytes += MessageCodec.maxEncodedBytes(message.message());
        batchEntries += message.entryCount();
        if (batchBytes >= BATCH_BYTES || batchEntries >= BATCH_ENTRIES) {
            deliver();
        }
    }

    private void deliver() {
        if (batch.isEmpty()) {
            return;
        }
        List<GroupMessage> messages = batch;
        long bytes = batchBytes;
        int entries = batchEntries;
        batch = new ArrayList<>();
        batchBytes = 0;
        batchEntries = 0;
        unprocessedBytes.addAndGet(bytes);
        unprocessedEntries.addAndGet(entries);
        listener.onMessages(messages, () -> {
            unprocessedBytes.addAndGet(-bytes);
            unprocessedEntries.addAndGet(-entries);
            resumeIfRoom();
        });
    }

    private boolean awaitsRoom() {
        if (!isFull()) {
            return false;
        }
        isWaiting.set(true);
        // Another thread may have processed the last batch before the flag was set.
        resumeIfRoom();
        return true;
    }

    private void resumeIfRoom() {
        if (isWaiting.get() && !isFull() && isWaiting.compareAndSet(true, false)) {
            socket.thread().execute(socket::resume);
        }
    }

    private boolean isFull() {
        return unprocessedBytes.get() >= windowBytes || unprocessedEntries.get() >= WINDOW_ENTRIES;
    }
}
