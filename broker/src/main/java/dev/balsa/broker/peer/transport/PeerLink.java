package dev.balsa.broker.peer.transport;

import dev.balsa.broker.metadata.BatchLimit;
import dev.balsa.common.net.Endpoint;
import dev.balsa.log.entry.EntryFrame;
import dev.balsa.proto.internal.v1.PeerHello;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.message.RaftMessage;
import dev.balsa.raft.runtime.GroupMessage;
import dev.balsa.raft.runtime.PeerListener;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Owns the outbound connections to one peer, chooses the connection for each message, and distinguishes a crashed peer
 * from an unreachable one.
 */
final class PeerLink implements OutboundConnection.Listener {
    private static final System.Logger LOG = System.getLogger(PeerLink.class.getName());
    /** A replica takes entries up to this multiple of its batch limit, since it needs fewer copies than a leader. */
    private static final int CATCH_UP_FACTOR = 2;

    private static final long WITHHOLD_NANOS = TimeUnit.SECONDS.toNanos(30);

    /** Rate-limits drop reports, since each one is processed by every Raft group shared with the peer. */
    private static final long REPORT_PAUSE_UP_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private static final long REPORT_PAUSE_DOWN_NANOS = TimeUnit.SECONDS.toNanos(1);

    /**
     * The failed connection attempts that are reported per outage. On a busy broker, the dead peer's last messages may
     * be processed after the first report, and make it look alive.
     */
    static final int CRASH_REPORTS = 5;

    private final int peerId;
    private final TransportDependencies dependencies;
    private final PeerListener listener;
    private final OutboundConnection control;
    private final List<OutboundConnection> data = new ArrayList<>();
    private final List<OutboundConnection> all = new ArrayList<>();
    private final ConnectionAcceptor inbound;
    private volatile int maxBatchBytes;
    private final AtomicInteger crashReportsLeft = new AtomicInteger(CRASH_REPORTS);
    private final AtomicBoolean isDropUnreported = new AtomicBoolean();
    private final AtomicLong lastReportNanos;
    /** The Raft groups whose next entry exceeds the peer's memory, and since when. */
    private final Map<RaftGroupId, Long> withheld = new ConcurrentHashMap<>();

    PeerLink(int peerId, TransportDependencies dependencies, ConnectionAcceptor inbound) {
        TransportSettings settings = dependencies.settings();
        this.peerId = peerId;
        this.dependencies = dependencies;
        this.inbound = inbound;
        this.listener = inbound.listener();
        this.lastReportNanos = new AtomicLong(dependencies.clock().nanos() - REPORT_PAUSE_DOWN_NANOS);
        var controlCapacity = new QueueCapacity(settings.controlQueueBytes(), dependencies.largeEntries());
        var dataCapacity = new QueueCapacity(settings.dataQueueBytes(), dependencies.largeEntries());
        control = new OutboundConnection(peerId, RaftChannels.CONTROL, controlCapacity, dependencies, listener, this);
        for (int loop = 0; loop < dependencies.channels().loops(); loop++) {
            data.add(new OutboundConnection(peerId, loop, dataCapacity, dependencies, listener, this));
        }
        all.add(control);
        all.addAll(data);
    }

    boolean isUp() {
        return control.isUp() && isDataUp();
    }

    private boolean isDataUp() {
        for (OutboundConnection connection : data) {
            if (!connection.isUp()) {
                return false;
            }
        }
        return true;
    }

    void useAddress(@Nullable Endpoint address) {
        all.forEach(connection -> connection.useAddress(address));
    }

    void send(List<GroupMessage> messages) {
        Map<FrameWriter, List<GroupMessage>> batches = new LinkedHashMap<>();
        boolean hasDroppedData = false;
        for (GroupMessage message : messages) {
            if (MessageCodec.maxEncodedBytes(message.message())
                    > dependencies.settings().messageMaxBytes()) {
                dependencies.counters().droppedTooLarge.increment();
                hasDroppedData = true;
            } else if (!withholds(message)) {
                FrameWriter writer = connectionFor(message);
                if (writer == null) {
                    dependencies.counters().droppedNotConnected.increment();
                    hasDroppedData |= message.message().isData();
                } else {
                    batches.computeIfAbsent(writer, _ -> new ArrayList<>()).add(message);
                }
            }
        }
        batches.forEach(FrameWriter::send);
        if (hasDroppedData) {
            onDataDropped();
        }
    }

    /**
     * A response to data returns on the peer's data connection, where it carries TCP's acknowledgement and reaches the
     * leader's event loop directly. It waits behind no data there, since the entries flow the other way.
     */
    private @Nullable FrameWriter connectionFor(GroupMessage message) {
        return switch (message.message()) {
            case RaftMessage any
            when any.isData() -> data.get(message.group().shard(data.size())).writer();
            case RaftMessage.AppendAccepted _, RaftMessage.AppendRejected _, RaftMessage.SnapshotProgress _ -> {
                FrameWriter origin = inbound.dataConnection(peerId, message.group());
                yield origin == null ? control.writer() : origin;
            }
            default -> control.writer();
        };
    }

    /** The limit in the peer's last handshake, or 0. */
    int maxBatchBytes() {
        return maxBatchBytes;
    }

    /**
     * An entry from before the peer became a replica, or got a smaller heap, could exhaust its memory at every start.
     * The Raft group's probes are withheld too, since each would make the leader read the entry again.
     */
    private boolean withholds(GroupMessage message) {
        Entry large = QueueCapacity.largeEntry(message);
        if (large != null
                && maxBatchBytes() > 0
                && large.sizeBytes() - EntryFrame.HEADER_BYTES > CATCH_UP_FACTOR * maxBatchBytes()) {
            withheld.put(message.group(), dependencies.clock().nanos());
            dependencies.counters().droppedTooLarge.increment();
            LOG.log(
                    System.Logger.Level.ERROR,
                    () -> "The replica of " + message.group() + " on broker " + peerId + " cannot catch up: "
                            + BatchLimit.ofMemory(peerId, maxBatchBytes())
                                    .describe(large.sizeBytes() - EntryFrame.HEADER_BYTES));
        }
        return message.message() instanceof RaftMessage.AppendEntries && withheld.containsKey(message.group());
    }

    /** Notes that messages were dropped before this link existed, to be reported once it connects. */
    void markDropped() {
        isDropUnreported.set(true);
    }

    /** Skipped while disconnected, since each new connection sends all announcements. */
    void announce(Collection<RaftGroupId> groups) {
        FrameWriter writer = control.writer();
        if (writer != null) {
            writer.announce(groups);
        }
    }

    void retryNow() {
        all.forEach(OutboundConnection::retryNow);
    }

    void reconnect() {
        all.forEach(OutboundConnection::reconnect);
    }

    void resume() {
        all.forEach(OutboundConnection::resume);
    }

    void maintain() {
        all.forEach(OutboundConnection::maintain);
        withheld.values().removeIf(sinceNanos -> dependencies.clock().nanos() - sinceNanos > WITHHOLD_NANOS);
        reportDrops(false);
    }

    void close() {
        all.forEach(OutboundConnection::close);
    }

    @Override
    public void onHandshake(PeerHello peer) {
        maxBatchBytes = peer.getMaxBatchBytes();
    }

    @Override
    public void onConnected(OutboundConnection connection) {
        if (connection.type() == ConnectionType.CONTROL) {
            crashReportsLeft.set(CRASH_REPORTS);
        } else {
            withheld.clear();
        }
        // Raft must reset in-flight windows that still count dropped messages before it sends new ones.
        reportDrops(true);
    }

    /**
     * A refused or reset control connection means that the peer process is down. Reporting this lets its Raft groups
     * fail over in a fraction of the election timeout.
     */
    @Override
    public void onDisconnected(OutboundConnection connection, DisconnectReason reason, boolean wasUp) {
        boolean isDead = reason == DisconnectReason.REFUSED || reason == DisconnectReason.RESET;
        if (connection.type() == ConnectionType.CONTROL
                && isDead
                && crashReportsLeft.getAndUpdate(left -> Math.max(0, left - 1)) > 0) {
            listener.onConnectionRefused(peerId);
        }
        if (wasUp) {
            isDropUnreported.set(true);
            reportDrops(true);
        }
    }

    @Override
    public void onMessagesDropped(OutboundConnection connection) {
        // Only data messages occupy an in-flight window; control messages are resent anyway.
        if (connection.type() == ConnectionType.DATA) {
            onDataDropped();
        }
    }

    private void onDataDropped() {
        isDropUnreported.set(true);
        reportDrops(false);
    }

    private void reportDrops(boolean isUrgent) {
        long now = dependencies.clock().nanos();
        long last = lastReportNanos.get();
        long pause = isDataUp() ? REPORT_PAUSE_UP_NANOS : REPORT_PAUSE_DOWN_NANOS;
        boolean isDue = isUrgent || now - last >= pause;
        if (isDue && isDropUnreported.get() && lastReportNanos.compareAndSet(last, now)) {
            isDropUnreported.set(false);
            listener.onUnreachable(peerId);
        }
    }
}
