package dev.balsa.kafka.group;

import dev.balsa.broker.coordinator.group.decide.GroupRequest;
import dev.balsa.broker.coordinator.group.decide.GroupRequest.ClassicJoin;
import dev.balsa.broker.coordinator.group.decide.GroupRequest.ClassicJoin.IdOrigin;
import dev.balsa.broker.coordinator.group.decide.GroupRequest.ClassicSync;
import dev.balsa.broker.coordinator.group.decide.GroupSettings;
import dev.balsa.broker.coordinator.group.state.Bytes;
import dev.balsa.broker.coordinator.group.state.ClassicGroup;
import dev.balsa.broker.coordinator.group.state.ClassicMember;
import dev.balsa.broker.coordinator.group.state.ConsumerEncoding;
import dev.balsa.broker.coordinator.group.state.Group;
import dev.balsa.broker.coordinator.group.state.Member;
import dev.balsa.broker.coordinator.group.state.MemberProfile;
import dev.balsa.broker.coordinator.group.state.Subscription;
import dev.balsa.kafka.protocol.KafkaErrors;
import dev.balsa.kafka.protocol.KafkaRequest;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.HeartbeatResponseData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData.JoinGroupRequestProtocol;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.JoinGroupResponseData.JoinGroupResponseMember;
import org.apache.kafka.common.message.LeaveGroupRequestData;
import org.apache.kafka.common.message.LeaveGroupRequestData.MemberIdentity;
import org.apache.kafka.common.message.LeaveGroupResponseData;
import org.apache.kafka.common.message.LeaveGroupResponseData.MemberResponse;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.message.SyncGroupRequestData.SyncGroupRequestAssignment;
import org.apache.kafka.common.message.SyncGroupResponseData;
import org.apache.kafka.common.protocol.Errors;

/** Serves JoinGroup, SyncGroup, Heartbeat and LeaveGroup. */
final class ClassicMembership {
    private static final int MEMBER_ID_REQUIRED_VERSION = 4;
    private static final int NULL_PROTOCOL_VERSION = 7;
    private static final int SKIP_ASSIGNMENT_VERSION = 9;
    private static final int BATCHED_LEAVE_VERSION = 3;
    private static final int MAX_ID_PREFIX = 128;

    private ClassicMembership() {}

    static CompletableFuture<JoinGroupResponseData> join(KafkaRequest request, JoinGroupRequestData body) {
        String instanceId = Parts.orEmpty(body.groupInstanceId());
        IdOrigin origin = origin(request, body);
        String memberId = origin == IdOrigin.CLIENT
                ? body.memberId()
                : newMemberId(instanceId.isEmpty() ? request.clientId() : instanceId);
        List<ClassicMember.Protocol> protocols = new ArrayList<>();
        Set<String> topics = new HashSet<>();
        int sizeBytes = Parts.BYTES;
        for (JoinGroupRequestProtocol protocol : body.protocols()) {
            protocols.add(new ClassicMember.Protocol(protocol.name(), Bytes.copyOf(protocol.metadata())));
            sizeBytes += protocol.metadata().length;
            if (body.protocolType().equals(ClassicGroup.CONSUMER) && sizeBytes <= 2 * GroupSettings.MAX_CLASSIC_BYTES) {
                // As in Kafka, a classic group accepts bytes in another format.
                ConsumerEncoding.readMetadata(protocols.getLast().metadata())
                        .ifPresent(metadata -> topics.addAll(metadata.topics()));
            }
        }
        MemberProfile profile = new MemberProfile(
                memberId,
                instanceId,
                request.clientId(),
                request.clientHost(),
                Subscription.ofTopics(topics),
                "",
                body.sessionTimeoutMs(),
                0,
                body.rebalanceTimeoutMs() < 0 ? body.sessionTimeoutMs() : body.rebalanceTimeoutMs());
        return request.api()
                .classicGroups()
                .join(
                        request,
                        new ClassicJoin(body.groupId(), origin, profile, body.protocolType(), protocols),
                        sizeBytes)
                .thenApply(joined -> joined.map(group -> joined(request, group, memberId))
                        .orElseGet(() -> notJoined(request, Errors.MEMBER_ID_REQUIRED, memberId)))
                .exceptionally(
                        thrown -> notJoined(request, KafkaErrors.join(KafkaErrors.failure(thrown)), body.memberId()));
    }

    private static JoinGroupResponseData notJoined(KafkaRequest request, Errors error, String memberId) {
        return new JoinGroupResponseData()
                .setErrorCode(error.code())
                .setMemberId(memberId)
                .setProtocolName(request.version() >= NULL_PROTOCOL_VERSION ? null : "");
    }

    private static IdOrigin origin(KafkaRequest request, JoinGroupRequestData body) {
        if (!body.memberId().isEmpty()) {
            return IdOrigin.CLIENT;
        }
        return Parts.orEmpty(body.groupInstanceId()).isEmpty() && request.version() >= MEMBER_ID_REQUIRED_VERSION
                ? IdOrigin.OFFERED
                : IdOrigin.GENERATED;
    }

    /** Assignors sort members by id, so the prefix keeps assignments stable across restarts. */
    private static String newMemberId(String name) {
        StringBuilder id = new StringBuilder();
        name.codePoints().limit(MAX_ID_PREFIX).forEach(id::appendCodePoint);
        return id.append('-').append(UUID.randomUUID()).toString();
    }

    private static JoinGroupResponseData joined(KafkaRequest request, Group group, String memberId) {
        ClassicGroup classic = group.classic();
        if (classic == null) {
            // Without a leader, the member asks for its assignment at once.
            ClassicMember member =
                    Objects.requireNonNull(group.member(memberId)).requireClassic();
            return new JoinGroupResponseData()
                    .setGenerationId(Math.toIntExact(member.generation()))
                    .setProtocolType(ClassicGroup.CONSUMER)
                    .setProtocolName(member.protocols().getFirst().name())
                    .setMemberId(memberId);
        }
        JoinGroupResponseData response = new JoinGroupResponseData()
                .setGenerationId(Math.toIntExact(classic.generation()))
                .setProtocolType(classic.protocolType())
                .setProtocolName(group.assignor())
                .setLeader(classic.leaderId())
                .setMemberId(memberId);
        if (!classic.leaderId().equals(memberId)) {
            return response;
        }
        if (classic.phase() == ClassicGroup.Phase.STABLE) {
            // A restarted static leader must not compute an assignment that would be ignored (KIP-814).
            if (request.version() < SKIP_ASSIGNMENT_VERSION) {
                return response.setLeader(Objects.requireNonNull(group.member(memberId)).replacedIds().stream()
                        .findFirst()
                        .orElse(""));
            }
            response.setSkipAssignment(true);
        }
        for (Member member : group.members().values()) {
            response.members()
                    .add(new JoinGroupResponseMember()
                            .setMemberId(member.id())
                            .setGroupInstanceId(Parts.orNull(member.profile().instanceId()))
                            .setMetadata(member.requireClassic()
                                    .metadata(group.assignor())
                                    .toArray()));
        }
        return response;
    }

    static CompletableFuture<SyncGroupResponseData> sync(KafkaRequest request, SyncGroupRequestData body) {
        Map<String, ClassicSync.Assignment> assignments = new HashMap<>();
        int sizeBytes = Parts.BYTES;
        for (SyncGroupRequestAssignment share : body.assignments()) {
            sizeBytes += Parts.BYTES + share.assignment().length;
            // The coordinator rejects a larger request, which is therefore not worth decoding.
            boolean isDecoded = sizeBytes <= 2 * GroupSettings.MAX_CLASSIC_BYTES;
            Bytes content = Bytes.copyOf(share.assignment());
            assignments.put(
                    share.memberId(),
                    new ClassicSync.Assignment(
                            content,
                            isDecoded
                                    ? ConsumerEncoding.readAssignment(content)
                                            .map(ConsumerEncoding.Assignment::partitions)
                                            .orElse(Map.of())
                                    : Map.of()));
        }
        ClassicSync sync = new ClassicSync(
                body.groupId(),
                body.memberId(),
                Parts.orEmpty(body.groupInstanceId()),
                body.generationId(),
                Parts.orEmpty(body.protocolType()),
                Parts.orEmpty(body.protocolName()),
                assignments);
        return request.api()
                .classicGroups()
                .sync(request, sync, sizeBytes)
                .thenApply(group -> new SyncGroupResponseData()
                        .setProtocolType(group.classic() == null ? body.protocolType() : group.protocolType())
                        .setProtocolName(group.classic() == null ? body.protocolName() : group.assignor())
                        .setAssignment(Objects.requireNonNull(group.member(body.memberId()))
                                .requireClassic()
                                .assignment()
                                .toArray()));
    }

    static CompletableFuture<HeartbeatResponseData> heartbeat(KafkaRequest request, HeartbeatRequestData body) {
        var heartbeat = new GroupRequest.ClassicHeartbeat(
                body.groupId(), body.memberId(), Parts.orEmpty(body.groupInstanceId()), body.generationId());
        return request.api()
                .classicGroups()
                .heartbeat(request, heartbeat, Parts.BYTES)
                .thenApply(_ -> new HeartbeatResponseData());
    }

    static CompletableFuture<LeaveGroupResponseData> leave(KafkaRequest request, LeaveGroupRequestData body) {
        if (request.version() < BATCHED_LEAVE_VERSION) {
            return remove(request, body, new MemberIdentity().setMemberId(body.memberId()))
                    .thenApply(_ -> new LeaveGroupResponseData());
        }
        return Parts.each(
                        body.members(),
                        member -> remove(request, body, member).thenApply(_ -> left(member, Errors.NONE)),
                        (member, failure) -> left(member, KafkaErrors.coordinator(failure)))
                .thenApply(members -> members.stream()
                        .filter(member -> !concernsMember(Errors.forCode(member.errorCode())))
                        .findFirst()
                        .map(failed -> new LeaveGroupResponseData().setErrorCode(failed.errorCode()))
                        .orElseGet(() -> new LeaveGroupResponseData().setMembers(members)));
    }

    /** Clients look for all other errors at the top level of the response. */
    private static boolean concernsMember(Errors error) {
        return error == Errors.NONE || error == Errors.UNKNOWN_MEMBER_ID || error == Errors.FENCED_INSTANCE_ID;
    }

    private static CompletableFuture<?> remove(
            KafkaRequest request, LeaveGroupRequestData body, MemberIdentity member) {
        var remove = new GroupRequest.RemoveMember(
                body.groupId(),
                member.memberId(),
                Parts.orEmpty(member.groupInstanceId()),
                Parts.orEmpty(member.reason()));
        return request.api().classicGroups().remove(request, remove, Parts.BYTES);
    }

    private static MemberResponse left(MemberIdentity member, Errors error) {
        return new MemberResponse()
                .setMemberId(member.memberId())
                .setGroupInstanceId(member.groupInstanceId())
                .setErrorCode(error.code());
    }
}
