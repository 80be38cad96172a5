package dev.balsa.broker.coordinator.group.decide;

import dev.balsa.broker.config.MigrationPolicy;
import dev.balsa.broker.coordinator.group.state.ClassicGroup;
import dev.balsa.broker.coordinator.group.state.ClassicMember;
import dev.balsa.broker.coordinator.group.state.Group;
import dev.balsa.broker.coordinator.group.state.Member;
import dev.balsa.broker.coordinator.group.state.MemberProfile;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.metadata.TopicName;
import dev.balsa.common.error.ErrorReason;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Validates the joins and syncs of classic groups. */
final class ClassicValidator {
    private final GroupSettings settings;

    ClassicValidator(GroupSettings settings) {
        this.settings = settings;
    }

    void check(GroupRequest.ClassicJoin join) throws FailureException {
        GroupName.check(join.group());
        MemberProfile profile = join.profile();
        HeartbeatValidator.checkSessionTimeout(settings, profile.sessionTimeoutMs());
        if (profile.rebalanceTimeoutMs() < 1) {
            throw GroupErrors.invalid(
                    "the rebalance timeout is " + profile.rebalanceTimeoutMs() + "; use at least 1 ms");
        }
        if (join.protocolType().isEmpty() || join.protocols().isEmpty()) {
            throw inconsistent("a member must name a protocol type and at least one protocol");
        }
        if (join.protocols().size() > GroupSettings.MAX_PROTOCOLS) {
            throw GroupErrors.invalid("a member may offer at most " + GroupSettings.MAX_PROTOCOLS + " protocols");
        }
        checkLength("protocol type", join.protocolType());
        checkLength("group.instance.id", profile.instanceId());
        checkLength("client id", profile.clientId());
        long bytes = 0;
        for (ClassicMember.Protocol protocol : join.protocols()) {
            checkLength("protocol name", protocol.name());
            bytes += protocol.metadata().size();
        }
        checkSize("the protocol metadata of a member", bytes);
        if (profile.subscription().topics().size() > GroupSettings.MAX_TOPICS) {
            throw GroupErrors.invalid("a member may subscribe to at most " + GroupSettings.MAX_TOPICS + " topics");
        }
    }

    /** Checks that the coordinator can assign partitions to the sender. */
    void checkMixed(Group group, GroupRequest.ClassicJoin join) throws FailureException {
        if (settings.migrationPolicy() == MigrationPolicy.DISABLED) {
            throw inconsistent("group " + TopicName.quoted(group.name())
                    + " has server-side assignment, and group.consumer.migration.policy is disabled;"
                    + " set group.protocol=consumer, or stop all its members first");
        }
        if (!join.protocolType().equals(ClassicGroup.CONSUMER)
                || ClassicPartitions.metadata(join.protocols()).isEmpty()) {
            throw inconsistent("group " + TopicName.quoted(group.name())
                    + " has server-side assignment, which serves only consumers; use another group");
        }
    }

    /**
     * Checks that the group still has a protocol in common after the join.
     *
     * @param previous the member that the join updates or replaces, or null
     */
    static void checkCompatible(Group group, @Nullable Member previous, GroupRequest.ClassicJoin join)
            throws FailureException {
        List<List<ClassicMember.Protocol>> offers = new ArrayList<>();
        for (Member member : group.members().values()) {
            if (member.classic() != null && (previous == null || !member.id().equals(previous.id()))) {
                offers.add(member.requireClassic().protocols());
            }
        }
        if (offers.isEmpty()) {
            return;
        }
        if (group.classic() != null && !group.protocolType().equals(join.protocolType())) {
            throw inconsistent("the members of the group have the protocol type "
                    + TopicName.quoted(group.protocolType()) + "; use another group");
        }
        Set<String> common = ClassicRebalancer.commonProtocols(offers);
        if (join.protocols().stream().noneMatch(protocol -> common.contains(protocol.name()))) {
            throw inconsistent("the members of the group support only " + TopicName.quoted(String.join(", ", common))
                    + "; add one of them to partition.assignment.strategy, or use another group");
        }
    }

    static void check(Group group, ClassicMember member, GroupRequest.ClassicSync sync) throws FailureException {
        ClassicGroup classic = group.classic();
        String type = classic == null ? ClassicGroup.CONSUMER : classic.protocolType();
        // The group may have changed its type since it responded to the join.
        List<String> protocols = classic != null && classic.generation() == member.generation()
                ? List.of(group.assignor())
                : member.protocols().stream().map(ClassicMember.Protocol::name).toList();
        if ((!sync.protocolType().isEmpty() && !sync.protocolType().equals(type))
                || (!sync.protocol().isEmpty() && !protocols.contains(sync.protocol()))) {
            throw inconsistent("the group has selected the protocol " + TopicName.quoted(protocols.getFirst())
                    + " of type " + TopicName.quoted(type) + "; use those of the join response");
        }
        checkSize(
                "the assignments of a group",
                sync.assignments().values().stream()
                        .mapToLong(assignment -> assignment.content().size())
                        .sum());
    }

    private static void checkLength(String name, String value) throws FailureException {
        if (value.length() > GroupSettings.MAX_NAME_BYTES) {
            throw GroupErrors.invalid(
                    "a " + name + " may have at most " + GroupSettings.MAX_NAME_BYTES + " characters");
        }
    }

    private static void checkSize(String subject, long bytes) throws FailureException {
        if (bytes > GroupSettings.MAX_CLASSIC_BYTES) {
            throw GroupErrors.invalid(subject + " may have " + GroupSettings.MAX_CLASSIC_BYTES + " bytes, not " + bytes
                    + "; split the topics among several groups");
        }
    }

    private static FailureException inconsistent(String message) {
        return new FailureException(ErrorReason.INCONSISTENT_GROUP_PROTOCOL, message);
    }
}
