package dev.balsa.broker.coordinator.group.decide;

import dev.balsa.broker.config.MigrationPolicy;
import dev.balsa.broker.coordinator.group.state.Group;
import dev.balsa.broker.coordinator.group.state.GroupEvent;
import dev.balsa.broker.coordinator.group.state.GroupEvent.Cause;
import dev.balsa.broker.coordinator.group.state.GroupRecord;
import dev.balsa.broker.coordinator.group.state.GroupRecord.MetadataSeen;
import dev.balsa.broker.coordinator.group.state.GroupRecord.PartitionsChanged;
import dev.balsa.broker.coordinator.group.state.GroupsState;
import dev.balsa.broker.coordinator.group.state.Member;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.limit.FairShares;
import dev.balsa.common.error.ErrorReason;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Evaluates a sequence of requests into one log entry. All joins and leaves of a group in a round share one rebalance,
 * which batches bursts without a rebalance delay. Single use.
 */
public final class DecisionRound {
    private static final int MAX_SUBSCRIPTION_CHARS = 1 << 20;

    /** Bounds the size of an entry that removes members after a forced recovery. */
    private static final int MAX_REMOVED_MEMBERS = 1_000;

    private final MemberDecider members;
    private final ClassicDecider classic;
    private final OffsetDecider offsets;
    private final MigrationPolicy migrationPolicy;
    private final GroupsQuota quota;
    private final TopicCatalog catalog;
    private final long nowMs;
    private final List<GroupRecord> records = new ArrayList<>();
    private final SortedMap<String, List<GroupEvent>> reasons = new TreeMap<>();

    /** For each changed group, the principal that is charged for the record of its rebalance. */
    private final Map<String, String> rebalancers = new HashMap<>();

    private final GroupsState initial;
    private GroupsState state;
    private long subscriptionChars;

    /** The principal that causes the records that are being appended. */
    private String payer = FairShares.ANONYMOUS;

    /** Whether members from before a forced recovery remain, which later rounds must remove first. */
    private boolean hasStaleMembers;

    /**
     * @param state includes uncommitted records
     * @param nowMs at least the state's latest timestamp
     */
    public DecisionRound(
            GroupSettings settings, GroupsQuota quota, GroupsState state, TopicCatalog catalog, long nowMs) {
        this.members = new MemberDecider(settings);
        this.classic = new ClassicDecider(settings);
        this.offsets = new OffsetDecider(settings);
        this.migrationPolicy = settings.migrationPolicy();
        this.initial = state;
        this.state = state;
        this.quota = quota;
        this.catalog = catalog;
        this.nowMs = nowMs;
        quota.beginRound(state);
        if (catalog.version().fencedDirectories() > state.metadataVersion().fencedDirectories()) {
            removeStaleMembers();
        }
    }

    /**
     * A forced recovery may have lost the latest rebalances, and so restored owners that had already given up their
     * partitions. Every member therefore has to join again.
     */
    private void removeStaleMembers() {
        List<GroupRequest.RemoveMember> stale = state.groups().resident().stream()
                .flatMap(group -> group.members().keySet().stream()
                        .map(id -> new GroupRequest.RemoveMember(
                                group.name(), id, "", "the cluster was recovered by force")))
                .limit(MAX_REMOVED_MEMBERS + 1)
                .toList();
        hasStaleMembers = stale.size() > MAX_REMOVED_MEMBERS;
        for (GroupRequest.RemoveMember removal : stale) {
            Group group = Objects.requireNonNull(state.group(removal.group()));
            Member member = Objects.requireNonNull(group.member(removal.memberId()));
            if (group.classic() == null && group.members().size() == 1) {
                // A member may join again under its id, so it must not get an epoch that it had in the lost entries.
                append(List.of(new GroupRecord.AssignmentMade(
                        group.name(),
                        group.epoch() + MemberDecider.RECOVERY_EPOCH_GAP,
                        group.assignor(),
                        group.topics())));
            }
            apply(
                    removal,
                    MemberDecider.remove(
                            group, member, GroupEvent.of(Cause.MEMBER_LEFT, member.profile(), removal.cause())));
        }
    }

    /** Returns the state including this round's records so far. */
    public GroupsState state() {
        return state;
    }

    public List<GroupRecord> records() {
        return List.copyOf(records);
    }

    /** Whether further requests should go to another round. A small heartbeat can rewrite a large subscription. */
    public boolean isFull() {
        return subscriptionChars >= MAX_SUBSCRIPTION_CHARS;
    }

    /**
     * Evaluates a request and adds its records to the round.
     *
     * @throws FailureException if the request is rejected; the round is unchanged
     */
    public Result add(GroupRequest request) throws FailureException {
        return add(request, FairShares.ANONYMOUS);
    }

    /** @param principal is charged for what the request adds */
    public Result add(GroupRequest request, String principal) throws FailureException {
        if (hasStaleMembers) {
            throw new FailureException(
                    ErrorReason.THROTTLED, "the coordinator is resetting its groups after a forced recovery; retry");
        }
        quota.checkLoad(state, request.group(), principal);
        // A group that is loaded but not changed would stay in the heap until some later checkpoint.
        GroupsState before = state;
        Decision decision;
        try {
            state = state.withResident(request.group());
            GroupType.check(state, request, catalog);
            decision = decide(request);
            quota.check(state, request.group(), principal, decision.records(), nowMs);
        } catch (FailureException e) {
            state = before;
            throw e;
        }
        if (decision.records().isEmpty()) {
            state = before;
        }
        payer = principal;
        apply(request, decision);
        quota.attribute(state, request, principal);
        quota.chargeUnsaved(principal, before, state);
        if (!decision.records().isEmpty()) {
            rebalancers.put(request.group(), principal);
        }
        return new Result(!decision.records().isEmpty(), decision.partFailures());
    }

    private void apply(GroupRequest request, Decision decision) {
        append(decision.records());
        GroupEvent reason = decision.rebalance();
        if (reason != null) {
            reasons.computeIfAbsent(request.group(), ignored -> new ArrayList<>())
                    .add(reason);
        } else if (request instanceof GroupRequest.ClassicJoin || request instanceof GroupRequest.PhaseTimeout) {
            // The join phase may be over.
            reasons.computeIfAbsent(request.group(), ignored -> new ArrayList<>());
        } else if (decision.records().stream().anyMatch(PartitionsChanged.class::isInstance)) {
            reconcile(request.group());
        }
    }

    /**
     * @param writes whether the request produced records
     * @param partFailures one element per part, null for success
     */
    public record Result(boolean writes, List<@Nullable Failure> partFailures) {}

    /** Runs the pending rebalances. No request may be added afterwards. */
    public void finish() {
        for (Map.Entry<String, List<GroupEvent>> entry : reasons.entrySet()) {
            GroupsState unbalanced = state;
            payer = rebalancers.getOrDefault(entry.getKey(), FairShares.ANONYMOUS);
            Group before = initial.group(entry.getKey());
            append(ProtocolChange.downgrade(before, state.group(entry.getKey()), migrationPolicy));
            Group group = state.group(entry.getKey());
            if (group != null && group.classic() != null) {
                append(ClassicRebalancer.advance(group, entry.getValue(), catalog, nowMs));
            } else if (group != null && !entry.getValue().isEmpty()) {
                // The members of a classic group may subscribe to more topics than its last assignment has.
                if (before != null
                        && (before.classic() == null || before.members().isEmpty())
                        && !before.isShare()
                        && !group.isShare()) {
                    append(NewPartitions.startOffsets(before, group, state.pending(), catalog));
                }
                append(new Rebalancer(group, catalog).rebalance(before, entry.getValue(), nowMs));
                reconcile(entry.getKey());
            }
            quota.chargeUnsaved(payer, unbalanced, state);
        }
        reasons.clear();
        if (!records.isEmpty() && !hasStaleMembers && catalog.version().isAfter(state.metadataVersion())) {
            append(List.of(new MetadataSeen(catalog.version())));
        }
    }

    private Decision decide(GroupRequest request) throws FailureException {
        ShareMembers.checkPrincipal(state, request);
        return switch (request) {
            case GroupRequest.Heartbeat beat -> members.heartbeat(state, beat, catalog, nowMs);
            case GroupRequest.Leave leave -> MemberDecider.leave(state, leave);
            case GroupRequest.ShareLeave leave ->
                MemberDecider.remove(state, new GroupRequest.RemoveMember(leave.group(), leave.memberId(), "", ""));
            case GroupRequest.ClassicJoin join -> classic.join(state, join, nowMs);
            case GroupRequest.ClassicSync sync -> ClassicDecider.sync(state, sync, catalog);
            case GroupRequest.ClassicHeartbeat beat -> ClassicDecider.heartbeat(state, beat);
            case GroupRequest.PhaseTimeout timeout -> ClassicRebalancer.timeOut(state, timeout);
            case GroupRequest.RemoveMember remove -> MemberDecider.remove(state, remove);
            case GroupRequest.RevokeAll revoke -> MemberDecider.revokeAll(state, revoke);
            case GroupRequest.Expire expire -> MemberDecider.expire(state, expire);
            case GroupRequest.Commit commit -> OffsetDecider.commit(state, commit, catalog);
            case GroupRequest.CommitInTransaction commit -> TransactionalOffsetDecider.commit(state, commit, catalog);
            case GroupRequest.EndTransaction end -> TransactionalOffsetDecider.end(state, end);
            case GroupRequest.SetOffsets set -> OffsetDecider.set(state, set, catalog);
            case GroupRequest.ImportOffsets imported -> OffsetDecider.importOffsets(imported, catalog);
            case GroupRequest.ReplaceOffsets replace -> OffsetDecider.replace(state, replace, catalog);
            case GroupRequest.RemoveOffsets remove -> OffsetDecider.remove(state, remove, catalog);
            case GroupRequest.RemoveGroup remove -> OffsetDecider.removeGroup(state, remove);
            case GroupRequest.CheckTopics check -> checkTopics(check.group());
            case GroupRequest.ExpireOffsets forget -> offsets.expireOffsets(state, forget, catalog);
            case GroupRequest.ExpireTopics forget -> offsets.expireTopics(state, forget, catalog);
        };
    }

    private Decision checkTopics(String name) {
        Group group = state.group(name);
        if (group == null) {
            return Decision.NO_OP;
        }
        List<GroupRecord> removals = OffsetDecider.removeForDeletedTopics(group, catalog);
        SortedMap<UUID, Integer> topics = new Subscriptions(catalog).subscribedTopics(group);
        if (group.members().isEmpty() || topics.equals(group.topics())) {
            return Decision.of(removals);
        }
        if (group.classic() != null) {
            // The group's leader notices the change and asks for the rebalance.
            List<GroupRecord> changes = new ArrayList<>(removals);
            changes.add(new GroupRecord.AssignmentMade(name, group.epoch(), group.assignor(), topics));
            return Decision.of(changes);
        }
        return Decision.of(
                removals, GroupEvent.ofGroup(Cause.TOPICS_CHANGED, "topics or their partition counts changed"));
    }

    private void reconcile(String name) {
        Group group = state.group(name);
        if (group != null && group.isRebalancing()) {
            append(AssignmentReconciler.assignReleased(group));
        }
    }

    private void append(List<GroupRecord> more) {
        if (!more.isEmpty()) {
            quota.add(state, more);
            records.addAll(more);
            more.forEach(record -> subscriptionChars += subscriptionChars(record));
            GroupsState before = state;
            state = state.apply(more, nowMs);
            append(quota.chargeStored(payer, more, before, state));
        }
    }

    private static long subscriptionChars(GroupRecord record) {
        List<String> topics = switch (record) {
            case GroupRecord.MemberStored stored ->
                stored.profile().subscription().topics();
            case GroupRecord.MemberReplaced replaced ->
                replaced.profile().subscription().topics();
            default -> List.of();
        };
        return topics.stream().mapToLong(String::length).sum();
    }

    /**
     * Returns the requests that remove what a group without members no longer needs: expired offsets, and those of
     * deleted topics. Thread-safe.
     *
     * @param logTimeMs the time by which offsets expire
     */
    public static List<GroupRequest> cleanUp(
            Group group, GroupSettings settings, TopicCatalog catalog, long logTimeMs) {
        List<GroupRequest> requests = new ArrayList<>();
        if (!group.members().isEmpty()) {
            return requests;
        }
        if (!OffsetDecider.removeForDeletedTopics(group, catalog).isEmpty()) {
            requests.add(new GroupRequest.CheckTopics(group.name()));
        }
        long cutoffMs = logTimeMs - settings.offsetRetentionMs();
        if (group.emptySinceMs() <= cutoffMs
                && (group.offsets().isEmpty()
                        || !requests.isEmpty()
                        || group.offsets().entrySet().stream()
                                .anyMatch(entry ->
                                        catalog.retainedSinceMs(entry.getKey(), entry.getValue()) <= cutoffMs))) {
            requests.add(new GroupRequest.ExpireOffsets(group.name(), logTimeMs));
        }
        return requests;
    }
}
