package dev.balsa.broker.peer.transport;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.balsa.broker.metadata.Ids;
import dev.balsa.broker.replication.leadership.ElectionCauses;
import dev.balsa.common.net.ByteStrings;
import dev.balsa.log.entry.CorruptEntryException;
import dev.balsa.log.entry.EntryFrame;
import dev.balsa.proto.internal.v1.AppendAccepted;
import dev.balsa.proto.internal.v1.AppendRejected;
import dev.balsa.proto.internal.v1.AppendRequest;
import dev.balsa.proto.internal.v1.LeaderHint;
import dev.balsa.proto.internal.v1.ObserverHello;
import dev.balsa.proto.internal.v1.PreVoteRequest;
import dev.balsa.proto.internal.v1.PreVoteResponse;
import dev.balsa.proto.internal.v1.TimeoutNow;
import dev.balsa.proto.internal.v1.VoteRequest;
import dev.balsa.proto.internal.v1.VoteResponse;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.message.RaftMessage;
import dev.balsa.raft.runtime.GroupMessage;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/**
 * Converts Raft messages other than heartbeats to and from protobuf. Verifies inbound entries, so corrupt ones never
 * reach Raft.
 */
final class MessageMapper {
    /** Covers the group id, the incarnation, the log id and the largest message's fixed fields. */
    private static final int FIXED_BYTES = 112;

    private static final int ENTRY_OVERHEAD_BYTES = 6;

    private MessageMapper() {}

    /** Returns an upper bound on the encoded size. */
    static long maxEncodedBytes(RaftMessage message) {
        long bytes = FIXED_BYTES;
        if (message instanceof RaftMessage.AppendEntries append) {
            for (Entry entry : append.entries()) {
                bytes += entry.sizeBytes() + ENTRY_OVERHEAD_BYTES;
            }
        }
        if (message instanceof RaftMessage.InstallSnapshot install) {
            bytes += SnapshotMapper.variableBytes(install);
        }
        if (message instanceof RaftMessage.Ping ping) {
            bytes += (long) ping.commits().size() * LivenessMapper.MAX_COMMIT_BYTES;
        }
        return bytes;
    }

    static dev.balsa.proto.internal.v1.GroupMessage toWire(GroupMessage message) {
        UUID to = message.to().incarnation();
        dev.balsa.proto.internal.v1.GroupMessage.Builder wire = dev.balsa.proto.internal.v1.GroupMessage.newBuilder()
                .setGroupId(message.group().value())
                .setLogId(message.logId())
                .setToIncarnation(Ids.toMessage(to));
        switch (message.message()) {
            case RaftMessage.PreVoteRequest request -> wire.setPreVoteRequest(wire(request));
            case RaftMessage.PreVoteResponse response -> wire.setPreVoteResponse(wire(response));
            case RaftMessage.RequestVote request -> wire.setVoteRequest(wire(request));
            case RaftMessage.VoteResponse response -> wire.setVoteResponse(wire(response));
            case RaftMessage.AppendEntries request -> wire.setAppendRequest(wire(request));
            case RaftMessage.AppendAccepted accepted -> wire.setAppendAccepted(wire(accepted));
            case RaftMessage.AppendRejected rejected -> wire.setAppendRejected(wire(rejected));
            case RaftMessage.Heartbeat _, RaftMessage.HeartbeatResponse _ ->
                throw new IllegalArgumentException("heartbeats must be encoded by HeartbeatMapper: " + message);
            case RaftMessage.ObserverHello hello -> wire.setObserverHello(wire(hello));
            case RaftMessage.TimeoutNow timeoutNow -> wire.setTimeoutNow(wire(timeoutNow));
            case RaftMessage.Liveness liveness -> LivenessMapper.set(wire, liveness);
            case RaftMessage.LeaderHint hint -> wire.setLeaderHint(wire(hint));
            case RaftMessage.InstallSnapshot install -> wire.setInstallSnapshot(SnapshotMapper.wire(install));
            case RaftMessage.SnapshotProgress progress ->
                wire.setInstallSnapshotResponse(SnapshotMapper.wire(progress));
        }
        return wire.build();
    }

    /** Returns the incarnation that the message is addressed to. */
    static UUID receiver(dev.balsa.proto.internal.v1.GroupMessage wire) {
        return Ids.uuid(wire.getToIncarnation());
    }

    /**
     * @param from the sender, as identified by the handshake
     * @throws MalformedFrameException if the message is invalid or contains a corrupt entry
     */
    static GroupMessage fromWire(dev.balsa.proto.internal.v1.GroupMessage wire, ReplicaId from, int selfBrokerId)
            throws MalformedFrameException {
        if (wire.getGroupId() < 0) {
            throw new MalformedFrameException("group id " + wire.getGroupId() + " is negative");
        }
        ReplicaId to = new ReplicaId(selfBrokerId, receiver(wire));
        return new GroupMessage(new RaftGroupId(wire.getGroupId()), from, wire.getLogId(), to, message(wire));
    }

    private static RaftMessage message(dev.balsa.proto.internal.v1.GroupMessage wire) throws MalformedFrameException {
        return switch (wire.getMessageCase()) {
            case PRE_VOTE_REQUEST -> message(wire.getPreVoteRequest());
            case PRE_VOTE_RESPONSE -> message(wire.getPreVoteResponse());
            case VOTE_REQUEST -> message(wire.getVoteRequest());
            case VOTE_RESPONSE -> message(wire.getVoteResponse());
            case APPEND_REQUEST -> message(wire.getAppendRequest());
            case APPEND_ACCEPTED -> message(wire.getAppendAccepted());
            case APPEND_REJECTED -> message(wire.getAppendRejected());
            case OBSERVER_HELLO -> message(wire.getObserverHello());
            case TIMEOUT_NOW -> message(wire.getTimeoutNow());
            case LEADER_HINT -> message(wire.getLeaderHint());
            case INSTALL_SNAPSHOT -> SnapshotMapper.message(wire.getInstallSnapshot());
            case INSTALL_SNAPSHOT_RESPONSE -> SnapshotMapper.message(wire.getInstallSnapshotResponse());
            case JOIN_SESSION -> LivenessMapper.message(wire.getJoinSession());
            case JOIN_SESSION_RESPONSE -> LivenessMapper.message(wire.getJoinSessionResponse());
            case WAKE -> LivenessMapper.message(wire.getWake());
            case WAKE_ACK -> LivenessMapper.message(wire.getWakeAck());
            case PING -> LivenessMapper.message(wire.getPing());
            case PONG -> LivenessMapper.message(wire.getPong());
            case MESSAGE_NOT_SET ->
                throw new MalformedFrameException("a message for group " + wire.getGroupId() + " has an unknown type");
        };
    }

    private static PreVoteRequest wire(RaftMessage.PreVoteRequest request) {
        return PreVoteRequest.newBuilder()
                .setTerm(request.term())
                .setProposedTerm(request.proposedTerm())
                .setLastIndex(request.lastIndex())
                .setLastTerm(request.lastTerm())
                .build();
    }

    private static RaftMessage message(PreVoteRequest wire) {
        return new RaftMessage.PreVoteRequest(
                wire.getTerm(), wire.getProposedTerm(), wire.getLastIndex(), wire.getLastTerm());
    }

    private static PreVoteResponse wire(RaftMessage.PreVoteResponse response) {
        return PreVoteResponse.newBuilder()
                .setTerm(response.term())
                .setProposedTerm(response.proposedTerm())
                .setGranted(response.granted())
                .build();
    }

    private static RaftMessage message(PreVoteResponse wire) {
        return new RaftMessage.PreVoteResponse(wire.getTerm(), wire.getProposedTerm(), wire.getGranted());
    }

    private static VoteRequest wire(RaftMessage.RequestVote request) {
        return VoteRequest.newBuilder()
                .setTerm(request.term())
                .setLastIndex(request.lastIndex())
                .setLastTerm(request.lastTerm())
                .setTransfer(request.transfer())
                .build();
    }

    private static RaftMessage message(VoteRequest wire) {
        return new RaftMessage.RequestVote(wire.getTerm(), wire.getLastIndex(), wire.getLastTerm(), wire.getTransfer());
    }

    private static VoteResponse wire(RaftMessage.VoteResponse response) {
        return VoteResponse.newBuilder()
                .setTerm(response.term())
                .setGranted(response.granted())
                .build();
    }

    private static RaftMessage message(VoteResponse wire) {
        return new RaftMessage.VoteResponse(wire.getTerm(), wire.getGranted());
    }

    private static AppendRequest wire(RaftMessage.AppendEntries request) {
        AppendRequest.Builder wire = AppendRequest.newBuilder()
                .setTerm(request.term())
                .setSession(request.session())
                .setPrevIndex(request.prevIndex())
                .setPrevTerm(request.prevTerm())
                .setCommitIndex(request.commitIndex());
        for (Entry entry : request.entries()) {
            // Entry frames are immutable, so no copy is needed.
            wire.addEntries(UnsafeByteOperations.unsafeWrap(entry.frame()));
        }
        return wire.build();
    }

    private static RaftMessage message(AppendRequest wire) throws MalformedFrameException {
        List<Entry> entries = new ArrayList<>(wire.getEntriesCount());
        for (ByteString frame : wire.getEntriesList()) {
            try {
                // No copy is needed: the parser gave each entry its own array, and the message is discarded.
                entries.add(EntryFrame.ofFrame(ByteStrings.takeArray(frame)));
            } catch (CorruptEntryException e) {
                throw new MalformedFrameException(
                        "an entry after index " + (wire.getPrevIndex() + entries.size()) + " is corrupt", e);
            }
        }
        return new RaftMessage.AppendEntries(
                wire.getTerm(),
                wire.getSession(),
                wire.getPrevIndex(),
                wire.getPrevTerm(),
                wire.getCommitIndex(),
                entries);
    }

    private static AppendAccepted wire(RaftMessage.AppendAccepted accepted) {
        return AppendAccepted.newBuilder()
                .setTerm(accepted.term())
                .setSession(accepted.session())
                .setDurableIndex(accepted.durableIndex())
                .setHasReaders(accepted.hasReaders())
                .build();
    }

    private static RaftMessage message(AppendAccepted wire) {
        return new RaftMessage.AppendAccepted(
                wire.getTerm(), wire.getSession(), wire.getDurableIndex(), wire.getHasReaders());
    }

    private static AppendRejected wire(RaftMessage.AppendRejected rejected) {
        return AppendRejected.newBuilder()
                .setTerm(rejected.term())
                .setSession(rejected.session())
                .setRejectedPrevIndex(rejected.rejectedPrevIndex())
                .setConflictTerm(rejected.conflictTerm())
                .setConflictIndex(rejected.conflictIndex())
                .setLastIndex(rejected.lastIndex())
                .build();
    }

    private static RaftMessage message(AppendRejected wire) {
        return new RaftMessage.AppendRejected(
                wire.getTerm(),
                wire.getSession(),
                wire.getRejectedPrevIndex(),
                wire.getConflictTerm(),
                wire.getConflictIndex(),
                wire.getLastIndex());
    }

    private static TimeoutNow wire(RaftMessage.TimeoutNow timeoutNow) {
        return TimeoutNow.newBuilder()
                .setTerm(timeoutNow.term())
                .setCause(ElectionCauses.encode(timeoutNow.reason()))
                .build();
    }

    private static RaftMessage message(TimeoutNow wire) {
        return new RaftMessage.TimeoutNow(wire.getTerm(), ElectionCauses.decode(wire.getCause()));
    }

    private static LeaderHint wire(RaftMessage.LeaderHint hint) {
        return LeaderHint.newBuilder()
                .setTerm(hint.term())
                .setLeader(Ids.toMessage(hint.leader()))
                .build();
    }

    private static RaftMessage message(LeaderHint wire) {
        return new RaftMessage.LeaderHint(wire.getTerm(), Ids.replica(wire.getLeader()));
    }

    private static ObserverHello wire(RaftMessage.ObserverHello hello) {
        return ObserverHello.newBuilder()
                .setTerm(hello.term())
                .setLastIndex(hello.lastIndex())
                .setLastTerm(hello.lastTerm())
                .build();
    }

    private static RaftMessage message(ObserverHello wire) {
        return new RaftMessage.ObserverHello(wire.getTerm(), wire.getLastIndex(), wire.getLastTerm());
    }
}
