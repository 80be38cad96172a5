package dev.balsa.broker.coordinator.group.decide;

import dev.balsa.broker.coordinator.group.decide.GroupRequest.ClassicJoin;
import dev.balsa.broker.coordinator.group.decide.GroupRequest.ClassicJoin.IdOrigin;
import dev.balsa.broker.coordinator.group.decide.GroupRequest.ClassicSync;
import dev.balsa.broker.coordinator.group.state.ClassicGroup;
import dev.balsa.broker.coordinator.group.state.ClassicGroup.Phase;
import dev.balsa.broker.coordinator.group.state.ClassicMember;
import dev.balsa.broker.coordinator.group.state.Group;
import dev.balsa.broker.coordinator.group.state.GroupEvent;
import dev.balsa.broker.coordinator.group.state.GroupEvent.Cause;
import dev.balsa.broker.coordinator.group.state.GroupRecord;
import dev.balsa.broker.coordinator.group.state.GroupRecord.ClassicMemberStored;
import dev.balsa.broker.coordinator.group.state.GroupRecord.GenerationAssigned;
import dev.balsa.broker.coordinator.group.state.GroupsState;
import dev.balsa.broker.coordinator.group.state.Member;
import dev.balsa.broker.coordinator.group.state.MemberProfile;
import dev.balsa.broker.error.FailureException;
import dev.balsa.common.error.ErrorReason;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Handles the requests of Kafka's classic group protocol. A decision that names a reason to rebalance leaves the change
 * of phase to {@link ClassicRebalancer}, at the end of the round. In a group with server-side assignment, {@link
 * MixedDecider} takes over once the sender is validated.
 */
final class ClassicDecider {
    private final GroupSettings settings;
    private final ClassicValidator validator;

    ClassicDecider(GroupSettings settings) {
        this.settings = settings;
        this.validator = new ClassicValidator(settings);
    }

    Decision join(GroupsState state, ClassicJoin join, long nowMs) throws FailureException {
        validator.check(join);
        Group group = state.groupOrNew(join.group(), nowMs);
        boolean isMixed = group.classic() == null && !group.members().isEmpty();
        if (isMixed) {
            validator.checkMixed(group, join);
        }
        MemberProfile profile = join.profile();
        Member previous;
        if (join.origin() == IdOrigin.CLIENT || group.member(profile.id()) != null) {
            previous = requireMember(group, profile.id(), profile.instanceId());
        } else {
            previous = group.instance(profile.instanceId());
        }
        ClassicValidator.checkCompatible(group, previous, join);
        if (previous == null && group.members().size() >= settings.maxMembers()) {
            throw GroupErrors.full(group);
        }
        if (previous == null && join.origin() == IdOrigin.OFFERED) {
            return Decision.NO_OP;
        }
        if (isMixed) {
            return MixedDecider.join(group, previous, join);
        }
        if (previous == null) {
            return Decision.of(store(join, profile, "", true), GroupEvent.of(Cause.MEMBER_JOINED, profile, ""));
        }
        return previous.id().equals(profile.id()) ? rejoin(group, previous, join) : replace(group, previous, join);
    }

    private static Decision rejoin(Group group, Member known, ClassicJoin join) {
        ClassicGroup classic = group.requireClassic();
        MemberProfile profile = join.profile().withInstanceId(known.profile().instanceId());
        if (classic.phase() == Phase.PREPARING) {
            return Decision.of(store(join, profile, "", true));
        }
        if (!known.requireClassic().protocols().equals(join.protocols())
                || !classic.protocolType().equals(join.protocolType())) {
            return Decision.of(
                    store(join, profile, "", true),
                    GroupEvent.of(Cause.SUBSCRIPTION_CHANGED, profile, "joined with other protocol metadata"));
        }
        if (classic.phase() == Phase.STABLE && classic.leaderId().equals(known.id())) {
            // Only the leader watches the topics of all members, and this is how it reports a change.
            return Decision.of(
                    store(join, profile, "", true),
                    GroupEvent.of(Cause.TOPICS_CHANGED, profile, "the leader asked for a rebalance"));
        }
        // The member has missed the response to its last join.
        return Decision.NO_OP;
    }

    /** Lets a new process take the place of a static member, if possible without a rebalance (KIP-345). */
    private static Decision replace(Group group, Member previous, ClassicJoin join) {
        ClassicGroup classic = group.requireClassic();
        List<List<ClassicMember.Protocol>> offers = group.members().values().stream()
                .map(member -> member.id().equals(previous.id())
                        ? join.protocols()
                        : member.requireClassic().protocols())
                .toList();
        // An assignment that is still being computed would name the previous id.
        boolean keepsAssignment = classic.phase() == Phase.STABLE
                && classic.protocolType().equals(join.protocolType())
                && previous.profile().subscription().equals(join.profile().subscription())
                && ClassicRebalancer.selectProtocol(offers).equals(group.assignor());
        return Decision.of(
                store(join, join.profile(), previous.id(), !keepsAssignment),
                keepsAssignment
                        ? null
                        : GroupEvent.of(
                                Cause.STATIC_MEMBER_RETURNED, join.profile(), "replaced member " + previous.id()));
    }

    private static List<GroupRecord> store(
            ClassicJoin join, MemberProfile profile, String replacedId, boolean hasJoined) {
        return List.of(new ClassicMemberStored(
                join.group(), join.protocolType(), replacedId, profile, join.protocols(), hasJoined));
    }

    static Decision sync(GroupsState state, ClassicSync sync, TopicCatalog catalog) throws FailureException {
        Group group =
                requireGeneration(state.group(sync.group()), sync.memberId(), sync.instanceId(), sync.generation());
        Member member = Objects.requireNonNull(group.member(sync.memberId()));
        ClassicValidator.check(group, member.requireClassic(), sync);
        ClassicGroup classic = group.classic();
        if (classic == null) {
            return MixedDecider.sync(group, member, catalog);
        }
        if (classic.phase() == Phase.PREPARING) {
            throw GroupErrors.rebalancing();
        }
        if (classic.phase() == Phase.STABLE || !classic.leaderId().equals(sync.memberId())) {
            return Decision.NO_OP;
        }
        SortedMap<String, GenerationAssigned.Share> shares = new TreeMap<>();
        sync.assignments().forEach((memberId, assignment) -> {
            if (group.member(memberId) != null) {
                shares.put(
                        memberId,
                        new GenerationAssigned.Share(
                                assignment.content(),
                                classic.isConsumer()
                                        ? ClassicPartitions.resolve(assignment.partitions(), catalog)
                                        : new TreeSet<>()));
            }
        });
        ProtocolChange.withholdOwned(group, shares, catalog);
        return Decision.of(List.of(new GenerationAssigned(group.name(), shares)));
    }

    static Decision heartbeat(GroupsState state, GroupRequest.ClassicHeartbeat beat) throws FailureException {
        Group group =
                requireGeneration(state.group(beat.group()), beat.memberId(), beat.instanceId(), beat.generation());
        if (group.classic() == null
                ? MixedDecider.mustJoin(Objects.requireNonNull(group.member(beat.memberId())))
                : group.classic().phase() == Phase.PREPARING) {
            throw GroupErrors.rebalancing();
        }
        return Decision.NO_OP;
    }

    /** Returns the group after checking that the sender is a classic member and names its current generation. */
    static Group requireGeneration(@Nullable Group group, String memberId, String instanceId, long generation)
            throws FailureException {
        if (group == null) {
            throw GroupErrors.unknownMember(null, memberId);
        }
        long current =
                requireMember(group, memberId, instanceId).requireClassic().generation();
        if (generation != current) {
            throw new FailureException(
                    ErrorReason.ILLEGAL_GENERATION,
                    "the member is in generation " + current + ", not " + generation
                            + "; drop all partitions and join again");
        }
        return group;
    }

    private static Member requireMember(Group group, String memberId, String instanceId) throws FailureException {
        Member member = group.classicMember(memberId);
        if (member != null
                && (instanceId.isEmpty() || instanceId.equals(member.profile().instanceId()))) {
            return member;
        }
        throw group.instance(instanceId) != null
                ? GroupErrors.fencedInstance()
                : GroupErrors.unknownMember(group, memberId);
    }
}
