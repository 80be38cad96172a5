package dev.balsa.broker.peer.transport;

import dev.balsa.broker.metadata.Ids;
import dev.balsa.proto.internal.v1.Heartbeats;
import dev.balsa.proto.internal.v1.PeerFrame;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.log.DiskState;
import dev.balsa.raft.message.RaftMessage;
import dev.balsa.raft.runtime.GroupMessage;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Encodes the heartbeats of many Raft groups as flat integer arrays. A query of all end offsets causes thousands at
 * once, and one protobuf message each would dominate its cost.
 */
final class HeartbeatMapper {
    private static final int REQUEST_FIELDS = 4;
    private static final int RESPONSE_FIELDS = 6;

    /** Shares a field with the {@linkplain DiskState#code disk state}. */
    private static final int HAS_READERS_BIT = 64;

    private final PeerFrame.Builder frame;
    private Heartbeats.@Nullable Builder last;

    HeartbeatMapper(PeerFrame.Builder frame) {
        this.frame = frame;
    }

    /** @return false if the message is neither a heartbeat nor a heartbeat response */
    boolean add(GroupMessage message) {
        if (message.message() instanceof RaftMessage.Heartbeat heartbeat) {
            batchFor(message.to().incarnation())
                    .addRequests(message.group().value())
                    .addRequests(heartbeat.term())
                    .addRequests(heartbeat.round())
                    .addRequests(heartbeat.commitIndex());
            return true;
        }
        if (message.message() instanceof RaftMessage.HeartbeatResponse response) {
            batchFor(message.to().incarnation())
                    .addResponses(message.group().value())
                    .addResponses(response.term())
                    .addResponses(response.round())
                    .addResponses(response.durableIndex())
                    .addResponses(response.disk().code() | (response.hasReaders() ? HAS_READERS_BIT : 0))
                    .addResponses(message.logId());
            return true;
        }
        return false;
    }

    /** Usually reuses the last batch; incarnations differ only after the peer's disk was replaced. */
    private Heartbeats.Builder batchFor(UUID incarnation) {
        Heartbeats.Builder open = last;
        if (open == null || !Ids.uuid(open.getToIncarnation()).equals(incarnation)) {
            open = frame.addHeartbeatsBuilder().setToIncarnation(Ids.toMessage(incarnation));
            last = open;
        }
        return open;
    }

    /**
     * Decodes a heartbeat batch into {@code messages}.
     *
     * @param from the sender, as identified by the handshake
     * @throws MalformedFrameException if an array length or value is invalid
     */
    static void fromWire(Heartbeats wire, ReplicaId from, int selfBrokerId, List<GroupMessage> messages)
            throws MalformedFrameException {
        if (wire.getRequestsCount() % REQUEST_FIELDS != 0 || wire.getResponsesCount() % RESPONSE_FIELDS != 0) {
            throw new MalformedFrameException(wire.getRequestsCount() + " and " + wire.getResponsesCount()
                    + " are invalid heartbeat array lengths");
        }
        ReplicaId to = new ReplicaId(selfBrokerId, Ids.uuid(wire.getToIncarnation()));
        for (int i = 0; i < wire.getRequestsCount(); i += REQUEST_FIELDS) {
            RaftMessage heartbeat = new RaftMessage.Heartbeat(
                    toInt(wire.getRequests(i + 1)), wire.getRequests(i + 2), wire.getRequests(i + 3));
            messages.add(new GroupMessage(group(wire.getRequests(i)), from, to, heartbeat));
        }
        for (int i = 0; i < wire.getResponsesCount(); i += RESPONSE_FIELDS) {
            RaftMessage response = new RaftMessage.HeartbeatResponse(
                    toInt(wire.getResponses(i + 1)),
                    wire.getResponses(i + 2),
                    wire.getResponses(i + 3),
                    DiskState.ofCode(toInt(wire.getResponses(i + 4)) & ~HAS_READERS_BIT),
                    (wire.getResponses(i + 4) & HAS_READERS_BIT) != 0);
            messages.add(new GroupMessage(group(wire.getResponses(i)), from, wire.getResponses(i + 5), to, response));
        }
    }

    static RaftGroupId group(long id) throws MalformedFrameException {
        if (id < 0) {
            throw new MalformedFrameException("group id " + id + " is negative");
        }
        return new RaftGroupId(id);
    }

    static int toInt(long number) throws MalformedFrameException {
        if (number != (int) number) {
            throw new MalformedFrameException(
                    "heartbeat value " + number + " is out of range for a term or disk state");
        }
        return (int) number;
    }
}
