package dev.balsa.broker.coordinator.group.codec;

import com.google.protobuf.ByteString;
import dev.balsa.broker.coordinator.group.state.Bytes;
import dev.balsa.broker.coordinator.group.state.ClassicGroup;
import dev.balsa.broker.coordinator.group.state.ClassicMember;
import dev.balsa.broker.coordinator.group.state.GroupRecord;
import dev.balsa.proto.internal.v1.GroupClassicMemberStored;
import dev.balsa.proto.internal.v1.GroupGenerationAssigned;
import dev.balsa.proto.internal.v1.GroupJoinPhaseStarted;
import dev.balsa.proto.internal.v1.GroupLogRecord;
import dev.balsa.proto.internal.v1.GroupMixedMemberJoined;
import dev.balsa.proto.internal.v1.GroupMixedMemberSynced;
import dev.balsa.proto.internal.v1.StoredClassicGroup;
import dev.balsa.proto.internal.v1.StoredClassicMember;
import dev.balsa.proto.internal.v1.StoredProtocol;
import dev.balsa.proto.internal.v1.StoredShare;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/** Converts the records and state of classic groups to and from protobuf. */
final class ClassicCodec {
    private ClassicCodec() {}

    static void write(GroupRecord.Classic record, GroupLogRecord.Builder message) {
        switch (record) {
            case GroupRecord.ClassicMemberStored stored ->
                message.getClassicMemberStoredBuilder()
                        .setProtocolType(stored.protocolType())
                        .setReplacedId(stored.replacedId())
                        .setProfile(GroupValueCodec.write(stored.profile()))
                        .addAllProtocols(write(stored.protocols()))
                        .setJoined(stored.hasJoined());
            case GroupRecord.GroupUpgraded upgraded ->
                message.getGroupUpgradedBuilder().setGeneration(upgraded.generation());
            case GroupRecord.GroupDowngraded downgraded ->
                message.getGroupDowngradedBuilder().setKnownEpoch(downgraded.knownEpoch());
            case GroupRecord.MixedMemberJoined joined ->
                message.getMixedMemberJoinedBuilder()
                        .setMemberId(joined.memberId())
                        .addAllProtocols(write(joined.protocols()))
                        .setGeneration(joined.generation());
            case GroupRecord.MixedMemberSynced synced ->
                message.getMixedMemberSyncedBuilder()
                        .setMemberId(synced.memberId())
                        .setAssignment(write(synced.assignment()));
            case GroupRecord.JoinPhaseStarted _ ->
                message.setJoinPhaseStarted(GroupJoinPhaseStarted.getDefaultInstance());
            case GroupRecord.GenerationStarted started ->
                message.getGenerationStartedBuilder()
                        .setGeneration(started.generation())
                        .setLeaderId(started.leaderId());
            case GroupRecord.GenerationAssigned assigned -> {
                GroupGenerationAssigned.Builder shares = GroupGenerationAssigned.newBuilder();
                assigned.shares()
                        .forEach((memberId, share) -> shares.addSharesBuilder()
                                .setMemberId(memberId)
                                .setAssignment(write(share.assignment()))
                                .addAllPartitions(GroupValueCodec.write(share.partitions())));
                message.setGenerationAssigned(shares);
            }
        }
    }

    static GroupRecord read(String group, GroupClassicMemberStored message) {
        return new GroupRecord.ClassicMemberStored(
                group,
                message.getProtocolType(),
                message.getReplacedId(),
                GroupValueCodec.read(message.getProfile()),
                read(message.getProtocolsList()),
                message.getJoined());
    }

    static GroupRecord read(String group, GroupGenerationAssigned message) {
        SortedMap<String, GroupRecord.GenerationAssigned.Share> shares = new TreeMap<>();
        for (StoredShare share : message.getSharesList()) {
            shares.put(
                    share.getMemberId(),
                    new GroupRecord.GenerationAssigned.Share(
                            read(share.getAssignment()), GroupValueCodec.read(share.getPartitionsList())));
        }
        return new GroupRecord.GenerationAssigned(group, shares);
    }

    static GroupRecord read(String group, GroupMixedMemberJoined message) {
        return new GroupRecord.MixedMemberJoined(
                group, message.getMemberId(), read(message.getProtocolsList()), message.getGeneration());
    }

    static GroupRecord read(String group, GroupMixedMemberSynced message) {
        return new GroupRecord.MixedMemberSynced(group, message.getMemberId(), read(message.getAssignment()));
    }

    static StoredClassicGroup write(ClassicGroup group) {
        return StoredClassicGroup.newBuilder()
                .setProtocolType(group.protocolType())
                .setPhase(code(group.phase()))
                .setGeneration(group.generation())
                .setLeaderId(group.leaderId())
                .build();
    }

    static ClassicGroup read(StoredClassicGroup message) throws GroupFormatException {
        for (ClassicGroup.Phase phase : ClassicGroup.Phase.values()) {
            if (code(phase) == message.getPhase()) {
                return new ClassicGroup(
                        message.getProtocolType(), phase, message.getGeneration(), message.getLeaderId());
            }
        }
        throw new GroupFormatException("a classic group has the unknown phase " + message.getPhase());
    }

    private static int code(ClassicGroup.Phase phase) {
        return switch (phase) {
            case PREPARING -> 1;
            case COMPLETING -> 2;
            case STABLE -> 3;
        };
    }

    static StoredClassicMember write(ClassicMember member) {
        return StoredClassicMember.newBuilder()
                .addAllProtocols(write(member.protocols()))
                .setJoined(member.hasJoined())
                .setAssignment(write(member.assignment()))
                .setGeneration(member.generation())
                .setSyncedEpoch(member.syncedEpoch())
                .build();
    }

    static ClassicMember read(StoredClassicMember message) {
        return new ClassicMember(
                read(message.getProtocolsList()),
                message.getJoined(),
                read(message.getAssignment()),
                message.getGeneration(),
                message.getSyncedEpoch());
    }

    private static List<StoredProtocol> write(List<ClassicMember.Protocol> protocols) {
        return protocols.stream()
                .map(protocol -> StoredProtocol.newBuilder()
                        .setName(protocol.name())
                        .setMetadata(write(protocol.metadata()))
                        .build())
                .toList();
    }

    private static List<ClassicMember.Protocol> read(List<StoredProtocol> protocols) {
        return protocols.stream()
                .map(protocol -> new ClassicMember.Protocol(protocol.getName(), read(protocol.getMetadata())))
                .toList();
    }

    private static ByteString write(Bytes bytes) {
        return ByteString.copyFrom(bytes.toArray());
    }

    private static Bytes read(ByteString bytes) {
        return Bytes.copyOf(bytes.toByteArray());
    }
}
