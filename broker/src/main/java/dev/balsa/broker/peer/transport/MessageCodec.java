package dev.balsa.broker.peer.transport;

import dev.balsa.log.entry.AppendState;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.log.DiskState;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.EntryId;
import dev.balsa.raft.log.SnapshotChunk;
import dev.balsa.raft.log.SnapshotMetadata;
import dev.balsa.raft.membership.Configuration;
import dev.balsa.raft.message.RaftMessage;
import dev.balsa.raft.runtime.GroupMessage;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/** Encodes and decodes the frames of Raft messages. The entries of an AppendEntries follow in frames of their own. */
final class MessageCodec {
    /** A flag: the recipient is not the incarnation that has sent the handshake. */
    private static final int HAS_RECIPIENT = 0x80;

    /** A flag: the sender's log is not one with which the group was created. */
    private static final int HAS_LOG_ID = 0x40;

    /** Covers the header, the group id, the optional fields and the largest message's fixed fields. */
    private static final int FIXED_BYTES = 112;

    private static final int COMMIT_NOTICE_BYTES = 29;

    private MessageCodec() {}

    /** Returns an upper bound on the size of a message with its entries. */
    static long maxEncodedBytes(RaftMessage message) {
        long bytes = maxFrameBytes(message);
        if (message instanceof RaftMessage.AppendEntries append) {
            for (Entry entry : append.entries()) {
                bytes += FrameType.HEADER_BYTES + entry.sizeBytes();
            }
        }
        return bytes;
    }

    /** Returns an upper bound on what {@link #write} writes. */
    static int maxFrameBytes(RaftMessage message) {
        if (message instanceof RaftMessage.InstallSnapshot install) {
            SnapshotMetadata snapshot = install.chunk().metadata();
            return FIXED_BYTES
                    + snapshot.configuration().encode().length
                    + snapshot.context().length
                    + install.chunk().bytes().length;
        }
        return message instanceof RaftMessage.Ping ping
                ? FIXED_BYTES + ping.commits().size() * COMMIT_NOTICE_BYTES
                : FIXED_BYTES;
    }

    /** @param peer the incarnation at the other end of the connection */
    static void write(ByteBuf out, GroupMessage message, UUID peer) {
        int start = FrameCodec.begin(out);
        int flags = 0;
        out.writeLong(message.group().value());
        if (!message.to().incarnation().equals(peer)) {
            flags |= HAS_RECIPIENT;
            writeUuid(out, message.to().incarnation());
        }
        if (message.logId() != Configuration.INITIAL_LOG_ID) {
            flags |= HAS_LOG_ID;
            out.writeLong(message.logId());
        }
        FrameCodec.end(out, start, flags | writeFields(out, message.message()).code());
    }

    /**
     * Reads a message. An AppendEntries is returned without entries, and their number is left in the buffer.
     *
     * @param from the sender, as identified by the handshake
     * @throws IndexOutOfBoundsException if the body is too short
     * @throws IllegalArgumentException if a value is out of range
     */
    static GroupMessage read(FrameType type, int flags, ByteBuf in, ReplicaId from, ReplicaId self)
            throws MalformedFrameException {
        RaftGroupId group = new RaftGroupId(in.readLong());
        ReplicaId to = (flags & HAS_RECIPIENT) == 0 ? self : new ReplicaId(self.brokerId(), readUuid(in));
        long logId = (flags & HAS_LOG_ID) == 0 ? Configuration.INITIAL_LOG_ID : in.readLong();
        return new GroupMessage(group, from, logId, to, readFields(type, in));
    }

    private static FrameType writeFields(ByteBuf out, RaftMessage message) {
        return switch (message) {
            case RaftMessage.AppendEntries m -> {
                out.writeInt(m.term())
                        .writeLong(m.session())
                        .writeLong(m.prevIndex())
                        .writeInt(m.prevTerm())
                        .writeLong(m.commitIndex())
                        .writeInt(m.entries().size());
                yield FrameType.APPEND_ENTRIES;
            }
            case RaftMessage.PreVoteRequest m -> {
                out.writeInt(m.term())
                        .writeInt(m.proposedTerm())
                        .writeLong(m.lastIndex())
                        .writeInt(m.lastTerm());
                yield FrameType.PRE_VOTE_REQUEST;
            }
            case RaftMessage.PreVoteResponse m -> {
                out.writeInt(m.term()).writeInt(m.proposedTerm()).writeBoolean(m.granted());
                yield FrameType.PRE_VOTE_RESPONSE;
            }
            case RaftMessage.RequestVote m -> {
                out.writeInt(m.term())
                        .writeLong(m.lastIndex())
                        .writeInt(m.lastTerm())
                        .writeBoolean(m.transfer());
                yield FrameType.REQUEST_VOTE;
            }
            case RaftMessage.VoteResponse m -> {
                out.writeInt(m.term()).writeBoolean(m.granted());
                yield FrameType.VOTE_RESPONSE;
            }
            case RaftMessage.AppendAccepted m -> {
                out.writeInt(m.term())
                        .writeLong(m.session())
                        .writeLong(m.durableIndex())
                        .writeBoolean(m.hasReaders());
                yield FrameType.APPEND_ACCEPTED;
            }
            case RaftMessage.AppendRejected m -> {
                out.writeInt(m.term())
                        .writeLong(m.session())
                        .writeLong(m.rejectedPrevIndex())
                        .writeInt(m.conflictTerm())
                        .writeLong(m.conflictIndex())
                        .writeLong(m.lastIndex());
                yield FrameType.APPEND_REJECTED;
            }
            case RaftMessage.SnapshotProgress m -> {
                out.writeInt(m.term()).writeLong(m.session()).writeLong(m.position());
                yield FrameType.SNAPSHOT_PROGRESS;
            }
            case RaftMessage.ObserverHello m -> {
                out.writeInt(m.term()).writeLong(m.lastIndex()).writeInt(m.lastTerm());
                yield FrameType.OBSERVER_HELLO;
            }
            case RaftMessage.Wake m -> {
                out.writeInt(m.term()).writeLong(m.round()).writeLong(m.id());
                yield FrameType.WAKE;
            }
            case RaftMessage.WakeAck m -> {
                out.writeLong(m.id());
                yield FrameType.WAKE_ACK;
            }
            case RaftMessage.Heartbeat m -> {
                writeHeartbeat(out, m);
                yield FrameType.HEARTBEAT;
            }
            case RaftMessage.HeartbeatResponse m -> {
                writeHeartbeatResponse(out, m);
                yield FrameType.HEARTBEAT_RESPONSE;
            }
            case RaftMessage.JoinSession m -> {
                writeHeartbeat(out, m.heartbeat());
                out.writeLong(m.endpoint());
                yield FrameType.JOIN_SESSION;
            }
            case RaftMessage.JoinSessionResponse m -> {
                writeHeartbeatResponse(out, m.response());
                out.writeLong(m.session());
                yield FrameType.JOIN_SESSION_RESPONSE;
            }
            case RaftMessage.TimeoutNow m -> {
                out.writeInt(m.term()).writeByte(FrameCodec.code(m.reason()));
                yield FrameType.TIMEOUT_NOW;
            }
            case RaftMessage.LeaderHint m -> {
                writeUuid(
                        out.writeInt(m.term()).writeInt(m.leader().brokerId()),
                        m.leader().incarnation());
                yield FrameType.LEADER_HINT;
            }
            case RaftMessage.InstallSnapshot m -> {
                writeChunk(out.writeInt(m.term()).writeLong(m.session()), m.chunk());
                yield FrameType.INSTALL_SNAPSHOT;
            }
            case RaftMessage.Ping m -> {
                writeCommits(out.writeLong(m.session()).writeLong(m.tick()).writeBoolean(m.isProbe()), m.commits());
                yield FrameType.PING;
            }
            case RaftMessage.Pong m -> {
                out.writeLong(m.session()).writeLong(m.tick()).writeByte(code(m.state()));
                yield FrameType.PONG;
            }
        };
    }

    private static RaftMessage readFields(FrameType type, ByteBuf in) throws MalformedFrameException {
        return switch (type) {
            case APPEND_ENTRIES ->
                new RaftMessage.AppendEntries(
                        in.readInt(), in.readLong(), in.readLong(), in.readInt(), in.readLong(), List.of());
            case PRE_VOTE_REQUEST ->
                new RaftMessage.PreVoteRequest(in.readInt(), in.readInt(), in.readLong(), in.readInt());
            case PRE_VOTE_RESPONSE -> new RaftMessage.PreVoteResponse(in.readInt(), in.readInt(), in.readBoolean());
            case REQUEST_VOTE ->
                new RaftMessage.RequestVote(in.readInt(), in.readLong(), in.readInt(), in.readBoolean());
            case VOTE_RESPONSE -> new RaftMessage.VoteResponse(in.readInt(), in.readBoolean());
            case APPEND_ACCEPTED ->
                new RaftMessage.AppendAccepted(in.readInt(), in.readLong(), in.readLong(), in.readBoolean());
            case APPEND_REJECTED ->
                new RaftMessage.AppendRejected(
                        in.readInt(), in.readLong(), in.readLong(), in.readInt(), in.readLong(), in.readLong());
            case SNAPSHOT_PROGRESS -> new RaftMessage.SnapshotProgress(in.readInt(), in.readLong(), in.readLong());
            case OBSERVER_HELLO -> new RaftMessage.ObserverHello(in.readInt(), in.readLong(), in.readInt());
            case WAKE -> new RaftMessage.Wake(in.readInt(), in.readLong(), in.readLong());
            case WAKE_ACK -> new RaftMessage.WakeAck(in.readLong());
            case HEARTBEAT -> readHeartbeat(in);
            case HEARTBEAT_RESPONSE -> readHeartbeatResponse(in);
            case JOIN_SESSION -> new RaftMessage.JoinSession(readHeartbeat(in), in.readLong());
            case JOIN_SESSION_RESPONSE -> new RaftMessage.JoinSessionResponse(readHeartbeatResponse(in), in.readLong());
            case TIMEOUT_NOW -> new RaftMessage.TimeoutNow(in.readInt(), FrameCodec.readReason(in));
            case LEADER_HINT -> new RaftMessage.LeaderHint(in.readInt(), new ReplicaId(in.readInt(), readUuid(in)));
            case INSTALL_SNAPSHOT -> new RaftMessage.InstallSnapshot(in.readInt(), in.readLong(), readChunk(in));
            case PING -> new RaftMessage.Ping(in.readLong(), in.readLong(), in.readBoolean(), readCommits(in));
            case PONG -> new RaftMessage.Pong(in.readLong(), in.readLong(), readSessionState(in));
            case HELLO, CLOSE, DETOUR, KEEP_ALIVE, ANNOUNCEMENT, ENTRY ->
                throw new IllegalArgumentException(type + " is not a message");
        };
    }

    private static void writeHeartbeat(ByteBuf out, RaftMessage.Heartbeat heartbeat) {
        out.writeInt(heartbeat.term()).writeLong(heartbeat.round()).writeLong(heartbeat.commitIndex());
    }

    private static RaftMessage.Heartbeat readHeartbeat(ByteBuf in) {
        return new RaftMessage.Heartbeat(in.readInt(), in.readLong(), in.readLong());
    }

    private static void writeHeartbeatResponse(ByteBuf out, RaftMessage.HeartbeatResponse response) {
        out.writeInt(response.term())
                .writeLong(response.round())
                .writeLong(response.durableIndex())
                .writeByte(response.disk().code())
                .writeBoolean(response.hasReaders());
    }

    private static RaftMessage.HeartbeatResponse readHeartbeatResponse(ByteBuf in) {
        return new RaftMessage.HeartbeatResponse(
                in.readInt(), in.readLong(), in.readLong(), DiskState.ofCode(in.readUnsignedByte()), in.readBoolean());
    }

    private static void writeChunk(ByteBuf out, SnapshotChunk chunk) {
        SnapshotMetadata snapshot = chunk.metadata();
        out.writeLong(snapshot.id().index()).writeInt(snapshot.id().term()).writeLong(snapshot.configurationIndex());
        writeArray(out, snapshot.configuration().encode());
        writeArray(out, snapshot.context());
        writeArray(out.writeLong(chunk.position()), chunk.bytes());
        out.writeBoolean(chunk.isLast());
    }

    private static SnapshotChunk readChunk(ByteBuf in) throws MalformedFrameException {
        SnapshotMetadata snapshot = new SnapshotMetadata(
                new EntryId(in.readLong(), in.readInt()),
                in.readLong(),
                Configuration.decode(ByteBuffer.wrap(readArray(in))),
                readArray(in));
        // Validate the append state now, since a future leader derives its next entry from it.
        AppendState.after(snapshot);
        return new SnapshotChunk(snapshot, in.readLong(), readArray(in), in.readBoolean());
    }

    private static void writeCommits(ByteBuf out, List<RaftMessage.CommitNotice> commits) {
        out.writeInt(commits.size());
        for (RaftMessage.CommitNotice notice : commits) {
            out.writeLong(notice.group().value())
                    .writeInt(notice.term())
                    .writeLong(notice.commitIndex())
                    .writeLong(notice.matchIndex())
                    .writeBoolean(notice.hasWaitingClients());
        }
    }

    private static List<RaftMessage.CommitNotice> readCommits(ByteBuf in) throws MalformedFrameException {
        List<RaftMessage.CommitNotice> commits = new ArrayList<>();
        for (int left = FrameCodec.readCount(in, COMMIT_NOTICE_BYTES); left > 0; left--) {
            commits.add(new RaftMessage.CommitNotice(
                    new RaftGroupId(in.readLong()), in.readInt(), in.readLong(), in.readLong(), in.readBoolean()));
        }
        return commits;
    }

    private static int code(RaftMessage.SessionState state) {
        return switch (state) {
            case UNKNOWN -> 0;
            case NOT_RENEWED -> 1;
            case RENEWED -> 2;
        };
    }

    private static RaftMessage.SessionState readSessionState(ByteBuf in) throws MalformedFrameException {
        int code = in.readUnsignedByte();
        return switch (code) {
            case 0 -> RaftMessage.SessionState.UNKNOWN;
            case 1 -> RaftMessage.SessionState.NOT_RENEWED;
            case 2 -> RaftMessage.SessionState.RENEWED;
            default -> throw new MalformedFrameException("session state " + code + " is unknown");
        };
    }

    private static void writeArray(ByteBuf out, byte[] bytes) {
        out.writeInt(bytes.length).writeBytes(bytes);
    }

    private static byte[] readArray(ByteBuf in) throws MalformedFrameException {
        byte[] bytes = new byte[FrameCodec.readCount(in, 1)];
        in.readBytes(bytes);
        return bytes;
    }

    private static void writeUuid(ByteBuf out, UUID id) {
        out.writeLong(id.getMostSignificantBits()).writeLong(id.getLeastSignificantBits());
    }

    private static UUID readUuid(ByteBuf in) {
        return new UUID(in.readLong(), in.readLong());
    }
}
