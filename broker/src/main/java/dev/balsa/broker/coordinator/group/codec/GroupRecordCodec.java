package dev.balsa.broker.coordinator.group.codec;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.balsa.broker.coordinator.group.state.CommittedOffset;
import dev.balsa.broker.coordinator.group.state.GroupRecord;
import dev.balsa.broker.coordinator.group.state.GroupRecord.AssignmentMade;
import dev.balsa.broker.coordinator.group.state.GroupRecord.GroupRemoved;
import dev.balsa.broker.coordinator.group.state.GroupRecord.MemberAway;
import dev.balsa.broker.coordinator.group.state.GroupRecord.MemberRemoved;
import dev.balsa.broker.coordinator.group.state.GroupRecord.MemberReplaced;
import dev.balsa.broker.coordinator.group.state.GroupRecord.MemberStored;
import dev.balsa.broker.coordinator.group.state.GroupRecord.MetadataSeen;
import dev.balsa.broker.coordinator.group.state.GroupRecord.OffsetsCommitted;
import dev.balsa.broker.coordinator.group.state.GroupRecord.OffsetsPending;
import dev.balsa.broker.coordinator.group.state.GroupRecord.OffsetsRemoved;
import dev.balsa.broker.coordinator.group.state.GroupRecord.PartitionsChanged;
import dev.balsa.broker.coordinator.group.state.GroupRecord.RebalanceCompleted;
import dev.balsa.broker.coordinator.group.state.GroupRecord.RebalanceRecorded;
import dev.balsa.broker.coordinator.group.state.GroupRecord.TransactionEnded;
import dev.balsa.broker.coordinator.group.state.MetadataVersion;
import dev.balsa.broker.coordinator.group.state.PartitionKey;
import dev.balsa.broker.coordinator.group.state.TransactionKey;
import dev.balsa.proto.internal.v1.GroupLogRecord;
import dev.balsa.proto.internal.v1.GroupOffsetsCommitted;
import dev.balsa.proto.internal.v1.GroupPartitionsChanged;
import dev.balsa.proto.internal.v1.GroupRebalanceCompleted;
import dev.balsa.proto.internal.v1.StoredOffset;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/** Serializes group records; see {@code group_log.proto}. */
final class GroupRecordCodec {
    private GroupRecordCodec() {}

    static byte[] encode(GroupRecord record) {
        var message = GroupLogRecord.newBuilder().setGroup(record.group());
        switch (record) {
            case MemberStored stored ->
                message.getMemberStoredBuilder()
                        .setProfile(GroupValueCodec.write(stored.profile()))
                        .setEpoch(stored.epoch());
            case MemberReplaced replaced ->
                message.getMemberReplacedBuilder()
                        .setReplacedId(replaced.replacedId())
                        .setProfile(GroupValueCodec.write(replaced.profile()))
                        .setEpoch(replaced.epoch());
            case MemberRemoved removed ->
                message.getMemberRemovedBuilder()
                        .setMemberId(removed.memberId())
                        .setEpoch(removed.epoch());
            case MemberAway away -> message.getMemberAwayBuilder().setMemberId(away.memberId());
            case PartitionsChanged changed ->
                message.getPartitionsChangedBuilder()
                        .setMemberId(changed.memberId())
                        .setEpoch(changed.epoch())
                        .addAllAssigned(GroupValueCodec.write(changed.assigned()))
                        .addAllRevoking(GroupValueCodec.write(changed.revoking()))
                        .addAllAwaited(GroupValueCodec.write(changed.awaited()));
            case AssignmentMade made ->
                message.getAssignmentMadeBuilder()
                        .setEpoch(made.epoch())
                        .setAssignor(made.assignor())
                        .addAllTopics(GroupValueCodec.writeTopics(made.topics()));
            case RebalanceRecorded recorded ->
                message.setRebalanceRecorded(GroupValueCodec.write(recorded.rebalance()));
            case RebalanceCompleted ignored ->
                message.setRebalanceCompleted(GroupRebalanceCompleted.getDefaultInstance());
            case GroupRecord.GroupClaimed claimed -> message.setGroupClaimed(GroupValueCodec.write(claimed.claim()));
            case OffsetsCommitted committed -> message.setOffsetsCommitted(write(committed.offsets()));
            case OffsetsPending pending ->
                message.getOffsetsPendingBuilder()
                        .setProducerId(pending.transaction().producerId())
                        .setTransactionNumber(pending.transaction().number())
                        .setOffsets(write(pending.offsets()));
            case TransactionEnded ended ->
                message.getTransactionEndedBuilder()
                        .setProducerId(ended.transaction().producerId())
                        .setTransactionNumber(ended.transaction().number())
                        .setCommitted(ended.isCommitted());
            case OffsetsRemoved removed ->
                message.getOffsetsRemovedBuilder().addAllPartitions(GroupValueCodec.write(removed.partitions()));
            case GroupRemoved ignored ->
                message.setGroupRemoved(dev.balsa.proto.internal.v1.GroupRemoved.getDefaultInstance());
            case GroupRecord.Classic classic -> ClassicCodec.write(classic, message);
            case MetadataSeen seen ->
                message.getMetadataSeenBuilder()
                        .setVersion(seen.version().index())
                        .setFencedDirectories(seen.version().fencedDirectories());
        }
        return message.build().toByteArray();
    }

    private static GroupOffsetsCommitted write(SortedMap<PartitionKey, CommittedOffset> offsets) {
        GroupOffsetsCommitted.Builder message = GroupOffsetsCommitted.newBuilder();
        offsets.forEach((partition, offset) -> {
            // Fields shared by all offsets of the commit are written once.
            message.setWriterEpoch(offset.writerEpoch())
                    .setCommitterId(offset.committerId())
                    .setSequence(offset.sequence());
            message.addOffsets(GroupValueCodec.write(partition, offset).toBuilder()
                    .clearCommittedAtMs()
                    .clearWriterEpoch()
                    .clearCommitterId()
                    .clearSequence());
        });
        return message.build();
    }

    static GroupRecord decode(ByteBuffer bytes) throws GroupFormatException {
        try {
            return read(GroupLogRecord.parseFrom(bytes));
        } catch (InvalidProtocolBufferException e) {
            throw new GroupFormatException("cannot parse a group record: " + e.getMessage());
        }
    }

    private static GroupRecord read(GroupLogRecord message) throws GroupFormatException {
        String group = message.getGroup();
        return switch (message.getTypeCase()) {
            case MEMBER_STORED ->
                new MemberStored(
                        group,
                        GroupValueCodec.read(message.getMemberStored().getProfile()),
                        message.getMemberStored().getEpoch());
            case MEMBER_REPLACED ->
                new MemberReplaced(
                        group,
                        message.getMemberReplaced().getReplacedId(),
                        GroupValueCodec.read(message.getMemberReplaced().getProfile()),
                        message.getMemberReplaced().getEpoch());
            case MEMBER_REMOVED ->
                new MemberRemoved(
                        group,
                        message.getMemberRemoved().getMemberId(),
                        message.getMemberRemoved().getEpoch());
            case MEMBER_AWAY -> new MemberAway(group, message.getMemberAway().getMemberId());
            case PARTITIONS_CHANGED -> read(group, message.getPartitionsChanged());
            case ASSIGNMENT_MADE ->
                new AssignmentMade(
                        group,
                        message.getAssignmentMade().getEpoch(),
                        message.getAssignmentMade().getAssignor(),
                        GroupValueCodec.readTopics(message.getAssignmentMade().getTopicsList()));
            case REBALANCE_RECORDED ->
                new RebalanceRecorded(group, GroupValueCodec.read(message.getRebalanceRecorded()));
            case REBALANCE_COMPLETED -> new RebalanceCompleted(group);
            case GROUP_CLAIMED -> new GroupRecord.GroupClaimed(group, GroupValueCodec.read(message.getGroupClaimed()));
            case OFFSETS_COMMITTED -> new OffsetsCommitted(group, read(message.getOffsetsCommitted()));
            case OFFSETS_PENDING -> {
                var pending = message.getOffsetsPending();
                yield new OffsetsPending(
                        group,
                        new TransactionKey(pending.getProducerId(), pending.getTransactionNumber()),
                        read(pending.getOffsets()));
            }
            case TRANSACTION_ENDED -> {
                var ended = message.getTransactionEnded();
                yield new TransactionEnded(
                        new TransactionKey(ended.getProducerId(), ended.getTransactionNumber()), ended.getCommitted());
            }
            case OFFSETS_REMOVED ->
                new OffsetsRemoved(
                        group,
                        List.copyOf(
                                GroupValueCodec.read(message.getOffsetsRemoved().getPartitionsList())));
            case GROUP_REMOVED -> new GroupRemoved(group);
            case METADATA_SEEN ->
                new MetadataSeen(new MetadataVersion(
                        message.getMetadataSeen().getFencedDirectories(),
                        message.getMetadataSeen().getVersion()));
            case CLASSIC_MEMBER_STORED -> ClassicCodec.read(group, message.getClassicMemberStored());
            case JOIN_PHASE_STARTED -> new GroupRecord.JoinPhaseStarted(group);
            case GENERATION_STARTED ->
                new GroupRecord.GenerationStarted(
                        group,
                        message.getGenerationStarted().getGeneration(),
                        message.getGenerationStarted().getLeaderId());
            case GENERATION_ASSIGNED -> ClassicCodec.read(group, message.getGenerationAssigned());
            case GROUP_UPGRADED ->
                new GroupRecord.GroupUpgraded(group, message.getGroupUpgraded().getGeneration());
            case GROUP_DOWNGRADED ->
                new GroupRecord.GroupDowngraded(
                        group, message.getGroupDowngraded().getKnownEpoch());
            case MIXED_MEMBER_JOINED -> ClassicCodec.read(group, message.getMixedMemberJoined());
            case MIXED_MEMBER_SYNCED -> ClassicCodec.read(group, message.getMixedMemberSynced());
            case TYPE_NOT_SET ->
                throw new GroupFormatException("the group log contains an unknown record type; run a newer version");
        };
    }

    private static PartitionsChanged read(String group, GroupPartitionsChanged message) {
        return new PartitionsChanged(
                group,
                message.getMemberId(),
                message.getEpoch(),
                GroupValueCodec.readOwned(message.getAssignedList()),
                GroupValueCodec.readOwned(message.getRevokingList()),
                GroupValueCodec.read(message.getAwaitedList()));
    }

    private static SortedMap<PartitionKey, CommittedOffset> read(GroupOffsetsCommitted message) {
        SortedMap<PartitionKey, CommittedOffset> offsets = new TreeMap<>();
        for (StoredOffset offset : message.getOffsetsList()) {
            offsets.put(
                    GroupValueCodec.partition(offset),
                    GroupValueCodec.read(offset.toBuilder()
                            .setWriterEpoch(message.getWriterEpoch())
                            .setCommitterId(message.getCommitterId())
                            .setSequence(message.getSequence())
                            .build()));
        }
        return offsets;
    }
}
