package dev.balsa.broker.coordinator.group.decide;

import dev.balsa.broker.coordinator.group.state.Group;
import dev.balsa.broker.coordinator.group.state.GroupEvent;
import dev.balsa.broker.coordinator.group.state.GroupEvent.Cause;
import dev.balsa.broker.coordinator.group.state.GroupRecord;
import dev.balsa.broker.coordinator.group.state.GroupRecord.MemberAway;
import dev.balsa.broker.coordinator.group.state.GroupRecord.MemberRemoved;
import dev.balsa.broker.coordinator.group.state.GroupRecord.MemberReplaced;
import dev.balsa.broker.coordinator.group.state.GroupRecord.MemberStored;
import dev.balsa.broker.coordinator.group.state.GroupRecord.PartitionsChanged;
import dev.balsa.broker.coordinator.group.state.GroupsState;
import dev.balsa.broker.coordinator.group.state.Member;
import dev.balsa.broker.coordinator.group.state.MemberProfile;
import dev.balsa.broker.coordinator.group.state.PartitionKey;
import dev.balsa.broker.coordinator.group.state.Subscription;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.metadata.TopicName;
import dev.balsa.common.error.ErrorReason;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Handles member joins, heartbeats, revocation acknowledgements, leaves and expiry. */
final class MemberDecider {
    /**
     * Exceeds the epochs that a forced recovery may have lost. A group that the survivor knew without members, or not
     * at all, skips this many for each fenced directory.
     */
    static final long RECOVERY_EPOCH_GAP = 1 << 16;

    private final HeartbeatValidator validator;
    private final GroupSettings settings;

    MemberDecider(GroupSettings settings) {
        this.settings = settings;
        this.validator = new HeartbeatValidator(settings);
    }

    /** @param catalog at least as recent as the state's assignments */
    Decision heartbeat(GroupsState state, GroupRequest.Heartbeat heartbeat, TopicCatalog catalog, long nowMs)
            throws FailureException {
        validator.check(heartbeat);
        if (heartbeat.memberEpoch() == 0) {
            return upgradeAndJoin(state, heartbeat, catalog, nowMs);
        }
        Group group = state.group(heartbeat.group());
        if (heartbeat.isIncremental()) {
            checkInstance(group, heartbeat.memberId(), heartbeat.instanceId());
        }
        Member member =
                GroupErrors.requireMember(group, heartbeat.memberId(), heartbeat.instanceId(), heartbeat.memberEpoch());
        if (member.away() && heartbeat.isIncremental()) {
            throw new FailureException(ErrorReason.FENCED_MEMBER_EPOCH, "the member has left; join again");
        }
        if (group == null || member.away()) {
            // A delayed heartbeat, sent before the member left.
            return Decision.NO_OP;
        }
        return renew(group, member, heartbeat, catalog);
    }

    /** Checks that the instance id, unless it is empty, belongs to the member. */
    private static void checkInstance(@Nullable Group group, String memberId, String instanceId)
            throws FailureException {
        if (group == null || instanceId.isEmpty()) {
            return;
        }
        Member holder = group.instance(instanceId);
        if (holder == null) {
            throw GroupErrors.unknownMember(null, memberId);
        }
        if (!holder.id().equals(memberId)) {
            throw GroupErrors.fencedInstance();
        }
    }

    private Decision upgradeAndJoin(
            GroupsState state, GroupRequest.Heartbeat heartbeat, TopicCatalog catalog, long nowMs)
            throws FailureException {
        Group group = state.groupOrNew(heartbeat.group(), nowMs);
        if (group.classic() == null || group.members().isEmpty()) {
            return join(group, heartbeat, catalog);
        }
        List<GroupRecord> upgrade = ProtocolChange.upgrade(group, settings.migrationPolicy(), catalog);
        return join(state.apply(upgrade, nowMs).groupOrNew(group.name(), nowMs), heartbeat, catalog)
                .after(upgrade);
    }

    private Decision join(Group group, GroupRequest.Heartbeat heartbeat, TopicCatalog catalog) throws FailureException {
        Subscription subscription = heartbeat.subscription();
        if (subscription == null) {
            throw GroupErrors.invalid("cannot join without a subscription; specify topics or a pattern");
        }
        if (group.classicMember(heartbeat.memberId()) != null) {
            throw GroupErrors.invalid("the member id belongs to a member of the classic protocol; use a random UUID");
        }
        if (!heartbeat.isIncremental() && group.successorOf(heartbeat.memberId()) != null) {
            throw GroupErrors.fencedInstance();
        }
        Member known = group.member(heartbeat.memberId());
        MemberProfile profile = validator.profile(heartbeat, known == null ? null : known.profile(), catalog);
        if (known != null) {
            return rejoin(group, known, profile);
        }
        long epoch =
                Math.max(group.epoch(), RECOVERY_EPOCH_GAP * catalog.version().fencedDirectories()) + 1;
        Member before = group.instance(heartbeat.instanceId());
        if (before != null) {
            // A static classic member stops without leaving.
            if (heartbeat.isIncremental() && !before.away() && before.classic() == null) {
                throw new FailureException(
                        ErrorReason.UNRELEASED_INSTANCE_ID,
                        "member " + TopicName.quoted(before.id())
                                + " has this instance id; close it, wait for its session to expire, or use another instance id");
            }
            if (heartbeat.lastEpoch() > 0 && before.joinEpoch() > heartbeat.lastEpoch()) {
                // A zombie: the current holder of the instance id joined after this member's last epoch.
                throw GroupErrors.fencedInstance();
            }
            String detail = "replaced member " + before.id();
            return Decision.of(
                    List.of(new MemberReplaced(group.name(), before.id(), profile, epoch)),
                    GroupEvent.of(Cause.STATIC_MEMBER_RETURNED, profile, detail));
        }
        if (group.members().size() >= settings.maxMembers()) {
            throw GroupErrors.full(group);
        }
        return Decision.of(
                List.of(new MemberStored(group.name(), profile, epoch)),
                GroupEvent.of(Cause.MEMBER_JOINED, profile, ""));
    }

    /** Handles a join by a known member: a retry, a requested rejoin or a returning static member. */
    private static Decision rejoin(Group group, Member known, MemberProfile profile) {
        Decision decision = updateProfile(group, known, profile);
        if (!known.away()) {
            return decision;
        }
        return Decision.of(
                List.of(new MemberStored(group.name(), profile, group.epoch())),
                GroupEvent.of(Cause.STATIC_MEMBER_RETURNED, profile, "rejoined"));
    }

    private Decision renew(Group group, Member member, GroupRequest.Heartbeat heartbeat, TopicCatalog catalog)
            throws FailureException {
        Decision decision = updateProfile(group, member, validator.profile(heartbeat, member.profile(), catalog));
        // A heartbeat with an older epoch may predate the current revocation, so it cannot acknowledge it.
        GroupRequest.Owned reported = heartbeat.owned();
        if (reported == null || heartbeat.memberEpoch() != member.epoch()) {
            return decision;
        }
        SortedSet<PartitionKey> owned = reported.resolve(catalog);
        for (PartitionKey partition : owned) {
            // A reordered heartbeat may still list partitions released in this epoch.
            if (!member.ownedInCurrentEpoch(partition)) {
                throw new FailureException(
                        ErrorReason.FENCED_MEMBER_EPOCH,
                        "the member claims partition " + partition.partition() + " of topic id " + partition.topicId()
                                + ", which was not assigned to it; drop all partitions and join again");
            }
        }
        SortedMap<PartitionKey, Long> revoking = new TreeMap<>(member.revoking());
        revoking.keySet().retainAll(owned);
        if (revoking.size() == member.revoking().size()) {
            return decision;
        }
        List<GroupRecord> records = new ArrayList<>(decision.records());
        records.add(new PartitionsChanged(
                group.name(), member.id(), member.epoch(), member.assigned(), revoking, member.awaited()));
        return Decision.of(records, decision.rebalance());
    }

    static Decision updateProfile(Group group, Member member, MemberProfile profile) {
        MemberProfile before = member.profile();
        if (profile.equals(before)) {
            return Decision.NO_OP;
        }
        @Nullable GroupEvent event = null;
        if (!profile.subscription().equals(before.subscription())) {
            event = GroupEvent.of(Cause.SUBSCRIPTION_CHANGED, profile, "");
        } else if (!profile.assignor().equals(before.assignor())) {
            event = GroupEvent.of(Cause.ASSIGNOR_CHANGED, profile, "prefers " + profile.assignor());
        }
        return Decision.of(List.of(new MemberStored(group.name(), profile, group.epoch())), event);
    }

    static Decision leave(GroupsState state, GroupRequest.Leave leave) throws FailureException {
        Group group = state.group(leave.group());
        checkInstance(group, leave.memberId(), leave.instanceId());
        Member member = group == null ? null : group.member(leave.memberId());
        if (group == null || member == null || member.classic() != null) {
            throw GroupErrors.unknownMember(group, leave.memberId());
        }
        if (leave.memberEpoch() != 0) {
            GroupErrors.requireMember(group, leave.memberId(), "", leave.memberEpoch());
        }
        if (!leave.keepPartitions()) {
            return remove(group, member, GroupEvent.of(Cause.MEMBER_LEFT, member.profile(), leave.cause()));
        }
        if (!member.profile().isStatic()) {
            throw GroupErrors.invalid("only a member with an instance id can keep its partitions while it is away");
        }
        if (member.away()) {
            return Decision.NO_OP;
        }
        List<GroupRecord> records = new ArrayList<>();
        records.add(new MemberAway(group.name(), member.id()));
        if (!member.revoking().isEmpty()) {
            records.add(new PartitionsChanged(
                    group.name(), member.id(), member.epoch(), member.assigned(), new TreeMap<>(), member.awaited()));
        }
        return Decision.of(records);
    }

    static Decision remove(GroupsState state, GroupRequest.RemoveMember remove) throws FailureException {
        Group group = state.group(remove.group());
        if (group == null) {
            throw GroupErrors.unknownMember(null, remove.memberId());
        }
        Member member =
                remove.instanceId().isEmpty() ? group.member(remove.memberId()) : group.instance(remove.instanceId());
        if (member == null) {
            throw GroupErrors.unknownMember(group, remove.memberId());
        }
        if (!remove.memberId().isEmpty() && !remove.memberId().equals(member.id())) {
            throw GroupErrors.fencedInstance();
        }
        return remove(group, member, GroupEvent.of(Cause.MEMBER_LEFT, member.profile(), remove.cause()));
    }

    /** The members of a classic group revoke by themselves when they are told to join again. */
    static Decision revokeAll(GroupsState state, GroupRequest.RevokeAll revoke) {
        Group group = state.group(revoke.group());
        if (group == null || group.members().isEmpty()) {
            return Decision.NO_OP;
        }
        List<GroupRecord> records = new ArrayList<>();
        for (Member member : group.members().values()) {
            if (group.classic() == null && !member.away() && !member.assigned().isEmpty()) {
                SortedMap<PartitionKey, Long> revoking = new TreeMap<>(member.revoking());
                revoking.putAll(member.assigned());
                records.add(new PartitionsChanged(
                        group.name(), member.id(), group.epoch() + 1, new TreeMap<>(), revoking, member.target()));
            }
        }
        return Decision.of(records, GroupEvent.ofGroup(Cause.TOPICS_CHANGED, "forced by fault injection"));
    }

    static Decision expire(GroupsState state, GroupRequest.Expire expire) {
        Group group = state.group(expire.group());
        Member member = group == null ? null : group.member(expire.memberId());
        if (group == null || member == null) {
            return Decision.NO_OP;
        }
        boolean isOverdue = member.classic() == null
                ? expire.overdue().entrySet().stream()
                        .anyMatch(
                                late -> late.getValue().equals(member.revoking().get(late.getKey())))
                : group.classic() == null && member.isOutOfSync();
        if (expire.cause() == Cause.REBALANCE_TIMEOUT && !isOverdue) {
            // The overdue partitions have since been released; later revocations have their own timeouts.
            return Decision.NO_OP;
        }
        return remove(group, member, GroupEvent.of(expire.cause(), member.profile(), expire.detail()));
    }

    static Decision remove(Group group, Member member, GroupEvent event) {
        // The epoch of a classic group counts its generations.
        long epoch = group.classic() == null ? group.epoch() + 1 : group.epoch();
        GroupRecord removed = new MemberRemoved(group.name(), member.id(), epoch);
        // Only a restore can add offsets to a share group.
        return group.isShare() && group.members().size() == 1 && group.offsets().isEmpty()
                ? Decision.of(List.of(removed, new GroupRecord.GroupRemoved(group.name())))
                : Decision.of(List.of(removed), event);
    }
}
