package dev.balsa.broker.cluster.recovery;

import com.google.protobuf.ByteString;
import dev.balsa.broker.metadata.Ids;
import dev.balsa.proto.internal.v1.ForcedGroup;
import dev.balsa.proto.internal.v1.InspectBrokerResponse;
import dev.balsa.proto.internal.v1.InspectedReplica;
import dev.balsa.proto.internal.v1.LogEntryId;
import dev.balsa.proto.internal.v1.TruncatedState;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.core.LogTail;
import dev.balsa.raft.log.EntryId;
import dev.balsa.raft.membership.Configuration;

/** Converts between the recovery types and {@code recovery.proto}. */
final class RecoveryMessages {
    private RecoveryMessages() {}

    static InspectBrokerResponse encode(long startId, BrokerInspection broker) {
        return InspectBrokerResponse.newBuilder()
                .setStartId(startId)
                .setDirectory(Ids.toMessage(broker.directory()))
                .setMetadataVersion(broker.metadataVersion())
                .addAllFenced(Ids.toMessages(broker.fenced()))
                .addAllReplicas(
                        broker.replicas().stream().map(RecoveryMessages::encode).toList())
                .addAllStoppedGroupIds(
                        broker.stopped().stream().map(RaftGroupId::value).toList())
                .build();
    }

    static ForcedGroup encode(RecoveryStep.Force force) {
        return ForcedGroup.newBuilder()
                .setGroupId(force.group().value())
                .setExpectedLast(encode(force.expectedLast()))
                .setTerm(force.term())
                .addAllVoters(Ids.toMessages(force.voters()))
                .addAllLearners(Ids.toMessages(force.learners()))
                .setRestartIndex(force.restartIndex())
                .build();
    }

    static TruncatedState encode(RecoveryStep.TruncateState step) {
        return TruncatedState.newBuilder()
                .setGroupId(step.group().value())
                .setTerm(step.term())
                .setLastIndex(step.lastIndex())
                .setEndOffset(step.endOffset())
                .build();
    }

    private static InspectedReplica encode(Survivor replica) {
        InspectedReplica.Builder message = InspectedReplica.newBuilder()
                .setGroupId(replica.group().value())
                .setTerm(replica.term())
                .setServing(replica.serving())
                .setHalted(replica.halted())
                .setLogId(replica.logId())
                .setMayCampaign(replica.mayCampaign())
                .setConfiguration(ByteString.copyFrom(replica.configuration().encode()))
                .setCommitIndex(replica.tail().commitIndex())
                .setEndOffset(replica.endOffset())
                .setStateIndex(replica.stateIndex())
                .setCompactedOffset(replica.compactedOffset());
        replica.tail().termEnds().forEach(end -> message.addTermEnds(encode(end)));
        if (replica.leader() != null) {
            message.setLeader(Ids.toMessage(replica.leader()));
        }
        return message.build();
    }

    private static LogEntryId encode(EntryId id) {
        return LogEntryId.newBuilder().setIndex(id.index()).setTerm(id.term()).build();
    }

    static BrokerInspection decode(InspectBrokerResponse message) {
        ReplicaId directory = Ids.replica(message.getDirectory());
        return new BrokerInspection(
                directory,
                message.getMetadataVersion(),
                Ids.replicas(message.getFencedList()),
                message.getReplicasList().stream()
                        .map(replica -> decode(directory, replica))
                        .toList(),
                message.getStoppedGroupIdsList().stream().map(RaftGroupId::new).toList());
    }

    static RecoveryStep.Force decode(ReplicaId recipient, ForcedGroup message) {
        return new RecoveryStep.Force(
                new RaftGroupId(message.getGroupId()),
                recipient,
                decode(message.getExpectedLast()),
                message.getTerm(),
                Ids.replicas(message.getVotersList()),
                Ids.replicas(message.getLearnersList()),
                message.getRestartIndex());
    }

    static RecoveryStep.TruncateState decode(ReplicaId recipient, TruncatedState message) {
        return new RecoveryStep.TruncateState(
                new RaftGroupId(message.getGroupId()),
                recipient,
                message.getTerm(),
                message.getLastIndex(),
                message.getEndOffset());
    }

    private static Survivor decode(ReplicaId id, InspectedReplica message) {
        return new Survivor(
                new RaftGroupId(message.getGroupId()),
                id,
                message.getLogId(),
                message.getTerm(),
                message.hasLeader() ? Ids.replica(message.getLeader()) : null,
                message.getServing(),
                message.getHalted(),
                message.getMayCampaign(),
                Configuration.decode(message.getConfiguration().asReadOnlyByteBuffer()),
                new LogTail(
                        message.getCommitIndex(),
                        message.getTermEndsList().stream()
                                .map(RecoveryMessages::decode)
                                .toList()),
                message.getEndOffset(),
                message.getStateIndex(),
                message.getCompactedOffset());
    }

    private static EntryId decode(LogEntryId message) {
        return new EntryId(message.getIndex(), message.getTerm());
    }
}
