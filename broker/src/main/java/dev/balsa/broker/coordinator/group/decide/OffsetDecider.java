package dev.balsa.broker.coordinator.group.decide;

import dev.balsa.broker.coordinator.group.decide.GroupRequest.Commit.Offset.Action;
import dev.balsa.broker.coordinator.group.state.ClassicGroup;
import dev.balsa.broker.coordinator.group.state.CommittedOffset;
import dev.balsa.broker.coordinator.group.state.Group;
import dev.balsa.broker.coordinator.group.state.GroupRecord;
import dev.balsa.broker.coordinator.group.state.GroupRecord.GroupRemoved;
import dev.balsa.broker.coordinator.group.state.GroupRecord.OffsetsCommitted;
import dev.balsa.broker.coordinator.group.state.GroupRecord.OffsetsRemoved;
import dev.balsa.broker.coordinator.group.state.GroupsState;
import dev.balsa.broker.coordinator.group.state.Member;
import dev.balsa.broker.coordinator.group.state.PartitionKey;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.metadata.TopicName;
import dev.balsa.common.error.ErrorReason;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Handles offset commits, resets, deletion and expiry. */
final class OffsetDecider {
    private final GroupSettings settings;

    OffsetDecider(GroupSettings settings) {
        this.settings = settings;
    }

    static Decision commit(GroupsState state, GroupRequest.Commit commit, TopicCatalog catalog)
            throws FailureException {
        Member member = validate(state, commit, false);
        Group group = state.group(commit.group());
        List<@Nullable Failure> failures = new ArrayList<>();
        SortedMap<PartitionKey, CommittedOffset> accepted = new TreeMap<>();
        SortedSet<PartitionKey> removed = new TreeSet<>();
        for (GroupRequest.Commit.Offset offset : commit.offsets()) {
            try {
                PartitionKey partition = resolve(offset, catalog);
                checkOwner(member, commit, partition);
                if (offset.action() == Action.REMOVE) {
                    removed.add(partition);
                } else if (!isSuperseded(group, member, commit, partition)) {
                    checkExpected(
                            catalog.committed(group, partition), offset, isPending(state, commit.group(), partition));
                    accepted.put(
                            partition, accepted(offset, member, commit).committedAfter(catalog.truncations(partition)));
                }
                failures.add(null);
            } catch (FailureException e) {
                failures.add(e.failure());
            }
        }
        List<GroupRecord> records = new ArrayList<>();
        if (!accepted.isEmpty()) {
            records.add(new OffsetsCommitted(commit.group(), accepted));
        }
        if (group != null) {
            removed.removeIf(partition -> !group.offsets().containsKey(partition));
            records.addAll(removal(group, removed));
        }
        return Decision.ofParts(records, failures);
    }

    /** Returns the member that must own the partitions; null without group membership, and for a classic member. */
    static @Nullable Member validate(GroupsState state, GroupRequest.Commit commit, boolean isTransactional)
            throws FailureException {
        GroupName.check(commit.group());
        checkSize(commit);
        Group group = state.group(commit.group());
        if (isTransactional && commit.memberId().isEmpty() && commit.memberEpoch() < 0) {
            // Kafka producers older than KIP-447 name no member, and rely on their transactional id for fencing.
            return null;
        }
        if (group == null
                || commit.memberId().isEmpty()
                || (group.classic() == null && group.classicMember(commit.memberId()) == null)) {
            return committer(group, commit);
        }
        ClassicDecider.requireGeneration(group, commit.memberId(), commit.instanceId(), commit.memberEpoch());
        if (!isTransactional && group.classic() != null && group.classic().phase() == ClassicGroup.Phase.COMPLETING) {
            // The member has the new generation, but cannot know its partitions yet.
            throw GroupErrors.rebalancing();
        }
        return null;
    }

    private static void checkSize(GroupRequest.Commit commit) throws FailureException {
        if (commit.offsets().size() > GroupSettings.MAX_OFFSETS_PER_COMMIT) {
            throw GroupErrors.invalid("a commit may have at most " + GroupSettings.MAX_OFFSETS_PER_COMMIT
                    + " offsets, this has " + commit.offsets().size() + "; split it");
        }
        long metadataBytes = 0;
        for (GroupRequest.Commit.Offset offset : commit.offsets()) {
            metadataBytes += offset.metadata().length();
        }
        if (metadataBytes > GroupSettings.MAX_METADATA_BYTES_PER_COMMIT) {
            throw new FailureException(
                    ErrorReason.OFFSET_METADATA_TOO_LARGE,
                    "the metadata of one commit may have " + GroupSettings.MAX_METADATA_BYTES_PER_COMMIT
                            + " bytes in total; split the commit or shorten the metadata");
        }
    }

    private static @Nullable Member committer(@Nullable Group group, GroupRequest.Commit commit)
            throws FailureException {
        if (!commit.memberId().isEmpty()) {
            return GroupErrors.requireMember(group, commit.memberId(), commit.instanceId(), commit.memberEpoch());
        }
        if (group != null && !group.members().isEmpty()) {
            throw new FailureException(
                    ErrorReason.UNKNOWN_MEMBER,
                    "group " + TopicName.quoted(group.name()) + " has "
                            + group.members().size()
                            + " members, and only they may commit; use another group for commits without membership");
        }
        return null;
    }

    static PartitionKey resolve(GroupRequest.Commit.Offset offset, TopicCatalog catalog) throws FailureException {
        UUID id = offset.topicId();
        TopicCatalog.Topic topic = offset.findTopic(catalog);
        if (topic == null) {
            throw new FailureException(
                    ErrorReason.UNKNOWN_TOPIC,
                    "there is no topic " + TopicName.quoted(offset.topic()) + (id == null ? "" : " with id " + id));
        }
        if (offset.partition() < 0 || offset.partition() >= topic.partitions()) {
            throw unknownPartition(topic, offset.partition()).toException();
        }
        if (offset.offset() < 0 && offset.action() != Action.STORE_ANY && offset.action() != Action.IMPORT) {
            throw GroupErrors.invalid("offset " + offset.offset() + " is negative");
        }
        if (offset.metadata().getBytes(StandardCharsets.UTF_8).length > GroupSettings.MAX_METADATA_BYTES) {
            throw new FailureException(
                    ErrorReason.OFFSET_METADATA_TOO_LARGE,
                    "an offset's metadata may have " + GroupSettings.MAX_METADATA_BYTES + " bytes");
        }
        return new PartitionKey(topic.id(), offset.partition());
    }

    private static Failure unknownPartition(TopicCatalog.Topic topic, int partition) {
        return Failure.of(
                ErrorReason.UNKNOWN_PARTITION,
                "topic " + TopicName.quoted(topic.name()) + " has partitions 0 to " + (topic.partitions() - 1)
                        + ", not " + partition);
    }

    static void checkOwner(@Nullable Member member, GroupRequest.Commit commit, PartitionKey partition)
            throws FailureException {
        if (member == null) {
            return;
        }
        Long since = member.ownedSince(partition);
        if (since == null) {
            throw new FailureException(
                    ErrorReason.PARTITION_NOT_OWNED,
                    "this member does not own the partition; it may have been assigned to another member");
        }
        if (commit.memberEpoch() < since) {
            throw new FailureException(
                    ErrorReason.STALE_MEMBER_EPOCH,
                    "the partition was assigned to this member in epoch " + since + ", but the commit has epoch "
                            + commit.memberEpoch() + ", which is stale");
        }
    }

    /** @param isUnstable whether another transaction has a pending offset for the partition */
    static void checkExpected(@Nullable CommittedOffset present, GroupRequest.Commit.Offset offset, boolean isUnstable)
            throws FailureException {
        if (offset.expected().isEmpty()) {
            return;
        }
        long expected = offset.expected().getAsLong();
        if (expected < GroupRequest.Commit.Offset.NONE) {
            throw GroupErrors.invalid("the expected offset is " + expected + "; use -1 if none is committed");
        }
        if (isUnstable) {
            throw GroupErrors.unstable().toException();
        }
        long actual = present == null || !present.isPosition() ? GroupRequest.Commit.Offset.NONE : present.offset();
        if (actual != expected) {
            throw new FailureException(
                    ErrorReason.OFFSET_MISMATCH,
                    "the committed offset is " + actual + ", not " + expected
                            + "; fetch the committed offsets and continue from there");
        }
    }

    private static boolean isPending(GroupsState state, String group, PartitionKey partition) {
        return state.pending().of(group).containsKey(partition);
    }

    /** Whether this commit or a later one of the same committer, or else of the same member, is already stored. */
    private static boolean isSuperseded(
            @Nullable Group group, @Nullable Member member, GroupRequest.Commit commit, PartitionKey partition) {
        CommittedOffset present = group == null ? null : group.offsets().get(partition);
        if (commit.committerId() != 0) {
            return present != null && present.supersedes(commit.committerId(), commit.sequence());
        }
        return member != null
                && present != null
                && commit.sequence() > 0
                && present.writerEpoch() == member.joinEpoch()
                && commit.sequence() <= present.sequence();
    }

    private static CommittedOffset accepted(
            GroupRequest.Commit.Offset offset, @Nullable Member member, GroupRequest.Commit commit) {
        boolean isImport = offset.action() == Action.IMPORT;
        return new CommittedOffset(
                        offset.offset(),
                        offset.leaderEpoch(),
                        offset.metadata(),
                        0,
                        member == null ? 0 : member.joinEpoch(),
                        member == null ? 0 : commit.sequence())
                .committedBy(commit.committerId(), commit.sequence())
                .withImport(isImport ? OptionalLong.of(offset.offset()) : OptionalLong.empty(), isImport);
    }

    static Decision set(GroupsState state, GroupRequest.SetOffsets set, TopicCatalog catalog) throws FailureException {
        GroupName.check(set.group());
        Group group = state.group(set.group());
        if (group != null && !group.members().isEmpty()) {
            throw GroupErrors.notEmpty(group);
        }
        if (set.offsets().keySet().stream().anyMatch(partition -> isPending(state, set.group(), partition))) {
            throw GroupErrors.unstable().toException();
        }
        SortedMap<PartitionKey, CommittedOffset> offsets = new TreeMap<>(set.offsets());
        offsets.entrySet().removeIf(entry -> {
            CommittedOffset present = group == null ? null : group.offsets().get(entry.getKey());
            return present != null
                    && present.supersedes(
                            entry.getValue().committerId(), entry.getValue().sequence());
        });
        offsets.replaceAll((partition, offset) -> offset.committedAfter(catalog.truncations(partition)));
        return offsets.isEmpty() ? Decision.NO_OP : Decision.of(List.of(new OffsetsCommitted(set.group(), offsets)));
    }

    /** Clients commit only after the restore, so a late duplicate cannot rewind them. */
    static Decision importOffsets(GroupRequest.ImportOffsets request, TopicCatalog catalog) throws FailureException {
        if (!request.offsets().keySet().stream().map(PartitionKey::topicId).allMatch(catalog::isRestoring)) {
            throw new FailureException(
                    ErrorReason.NO_LEADER, "the group coordinator does not know of the restore; retry shortly");
        }
        return Decision.of(List.of(new OffsetsCommitted(request.group(), request.offsets())));
    }

    static Decision replace(GroupsState state, GroupRequest.ReplaceOffsets request, TopicCatalog catalog)
            throws FailureException {
        Group group = state.group(request.group());
        if (group != null && !group.members().isEmpty()) {
            throw GroupErrors.notEmpty(group);
        }
        List<GroupRequest.Commit.Offset> offsets = new ArrayList<>();
        for (GroupRequest.ReplaceOffsets.Replacement replacement : request.replacements()) {
            PartitionKey partition = resolve(replacement.offset(), catalog);
            if (isPending(state, request.group(), partition)) {
                throw GroupErrors.unstable().toException();
            }
            if (!replacement.expects(catalog.committed(group, partition))) {
                throw new FailureException(
                        ErrorReason.OFFSET_MISMATCH, "an offset of the group has changed; fetch its offsets again");
            }
            offsets.add(replacement.offset());
        }
        return commit(
                state,
                new GroupRequest.Commit(request.group(), "", "", /* memberEpoch= */ 0, /* sequence= */ 0, offsets),
                catalog);
    }

    static Decision remove(GroupsState state, GroupRequest.RemoveOffsets remove, TopicCatalog catalog)
            throws FailureException {
        if (remove.partitions().stream().anyMatch(partition -> isPending(state, remove.group(), partition))) {
            throw GroupErrors.unstable().toException();
        }
        Group group = state.group(remove.group());
        if (group == null) {
            throw GroupErrors.unknownGroup(remove.group());
        }
        if (!group.hasKnownSubscriptions()) {
            throw GroupErrors.notEmpty(group);
        }
        SortedSet<UUID> subscribed =
                new TreeSet<>(new Subscriptions(catalog).subscribedTopics(group).keySet());
        List<@Nullable Failure> failures = new ArrayList<>();
        SortedSet<PartitionKey> removed = new TreeSet<>();
        for (PartitionKey partition : remove.partitions()) {
            TopicCatalog.Topic topic = catalog.byId(partition.topicId());
            if (topic != null && (partition.partition() < 0 || partition.partition() >= topic.partitions())) {
                failures.add(unknownPartition(topic, partition.partition()));
                continue;
            }
            if (subscribed.contains(partition.topicId())) {
                failures.add(Failure.of(
                        ErrorReason.GROUP_SUBSCRIBED_TO_TOPIC,
                        "a member of the group subscribes to this topic; stop it first"));
                continue;
            }
            failures.add(null);
            if (group.offsets().containsKey(partition)) {
                removed.add(partition);
            }
        }
        return Decision.ofParts(removal(group, removed), failures);
    }

    static Decision removeGroup(GroupsState state, GroupRequest.RemoveGroup remove) throws FailureException {
        Group group = state.group(remove.group());
        if (group != null && !group.members().isEmpty()) {
            throw GroupErrors.notEmpty(group);
        }
        if (!state.pending().of(remove.group()).isEmpty()) {
            throw GroupErrors.unstable().toException();
        }
        if (group == null) {
            throw GroupErrors.unknownGroup(remove.group());
        }
        return Decision.of(List.of(new GroupRemoved(group.name())));
    }

    static List<GroupRecord> removeForDeletedTopics(Group group, TopicCatalog catalog) {
        SortedSet<PartitionKey> deleted = new TreeSet<>();
        for (Map.Entry<PartitionKey, CommittedOffset> entry : group.offsets().entrySet()) {
            TopicCatalog.Topic topic = catalog.byId(entry.getKey().topicId());
            // A recovery of the metadata log can undo the addition of partitions.
            if (topic == null || entry.getKey().partition() >= topic.partitions()) {
                deleted.add(entry.getKey());
            }
        }
        return removal(group, deleted);
    }

    Decision expireOffsets(GroupsState state, GroupRequest.ExpireOffsets request, TopicCatalog catalog) {
        Group group = state.group(request.group());
        if (group == null || !group.members().isEmpty()) {
            return Decision.NO_OP;
        }
        long cutoffMs = request.logTimeMs() - settings.offsetRetentionMs();
        SortedSet<PartitionKey> expired = new TreeSet<>();
        for (Map.Entry<PartitionKey, CommittedOffset> entry : group.offsets().entrySet()) {
            if (Math.max(catalog.retainedSinceMs(entry.getKey(), entry.getValue()), group.emptySinceMs()) <= cutoffMs
                    && !isPending(state, group.name(), entry.getKey())) {
                expired.add(entry.getKey());
            }
        }
        if (expired.size() == group.offsets().size()
                && group.emptySinceMs() <= cutoffMs
                && state.pending().of(group.name()).isEmpty()) {
            return Decision.of(List.of(new GroupRemoved(group.name())));
        }
        return Decision.of(removal(group, expired));
    }

    Decision expireTopics(GroupsState state, GroupRequest.ExpireTopics request, TopicCatalog catalog) {
        Group group = state.group(request.group());
        if (group == null || group.members().isEmpty() || !group.hasKnownSubscriptions()) {
            return Decision.NO_OP;
        }
        // A member may have subscribed since the request was queued.
        SortedMap<UUID, Integer> subscribed = new Subscriptions(catalog).subscribedTopics(group);
        long cutoffMs = request.logTimeMs() - settings.offsetRetentionMs();
        SortedSet<PartitionKey> expired = new TreeSet<>();
        group.offsets().forEach((partition, offset) -> {
            if (request.topicIds().contains(partition.topicId())
                    && !subscribed.containsKey(partition.topicId())
                    && catalog.retainedSinceMs(partition, offset) <= cutoffMs
                    && !isPending(state, group.name(), partition)) {
                expired.add(partition);
            }
        });
        return Decision.of(removal(group, expired));
    }

    private static List<GroupRecord> removal(Group group, SortedSet<PartitionKey> partitions) {
        return partitions.isEmpty() ? List.of() : List.of(new OffsetsRemoved(group.name(), List.copyOf(partitions)));
    }
}
