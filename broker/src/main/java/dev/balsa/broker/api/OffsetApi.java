package dev.balsa.broker.api;

import dev.balsa.broker.coordinator.group.decide.GroupRequest;
import dev.balsa.broker.coordinator.group.decide.TopicCatalog;
import dev.balsa.broker.coordinator.group.host.CoordinatorReply;
import dev.balsa.broker.coordinator.group.host.GroupCoordinator;
import dev.balsa.broker.coordinator.group.host.KnownTopics;
import dev.balsa.broker.coordinator.group.state.CommittedOffset;
import dev.balsa.broker.coordinator.group.state.Group;
import dev.balsa.broker.coordinator.group.state.Member;
import dev.balsa.broker.coordinator.group.state.PartitionKey;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.raft.runtime.MonotonicClock;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Committed offsets and lag of consumer groups, served by the group's coordinator. Reads are linearizable. All
 * methods throw {@code INVALID_GROUP_ID} for an invalid group name.
 */
public final class OffsetApi {
    /** Estimated size of one offset in the coordinator's queue. */
    private static final int OFFSET_BYTES = 64;

    private final GroupRouter router;
    private final KnownTopics topics;
    private final PartitionPositions positions;
    private final InstantSource wallClock;
    private final MonotonicClock clock;

    public OffsetApi(
            GroupRouter router,
            KnownTopics topics,
            PartitionPositions positions,
            InstantSource wallClock,
            MonotonicClock clock) {
        this.router = router;
        this.topics = topics;
        this.positions = positions;
        this.wallClock = wallClock;
        this.clock = clock;
    }
    /**
     * @param sizeBytes the encoded size of the request, which counts against the coordinator's queue limit
     * @return one element per offset, in order: its error, or empty if it was committed
     */
    public CompletableFuture<List<Optional<Failure>>> commit(
            RequestContext context, GroupRequest.Commit commit, int sizeBytes) throws FailureException {
        checkUnambiguous(commit.offsets());
        return router.submit(commit, sizeBytes, deadlineNanos(context)).thenApply(OffsetApi::errors);
    }

    private void checkUnambiguous(List<GroupRequest.Commit.Offset> offsets) throws FailureException {
        TopicCatalog catalog = topics.catalog();
        List<PartitionId> partitions = new ArrayList<>();
        for (GroupRequest.Commit.Offset offset : offsets) {
            UUID id = offset.topicId();
            TopicCatalog.Topic topic = id == null ? null : catalog.byId(id);
            if (topic != null) {
                GroupApi.checkSameTopic(offset.topic(), topic.name(), topic.id());
                partitions.add(new PartitionId(topic.name(), offset.partition()));
            } else if (id == null) {
                partitions.add(new PartitionId(offset.topic(), offset.partition()));
            }
        }
        Failures.checkDistinct(partitions);
    }

    /** Returns the offsets of the partitions in order, or all of the group's offsets if none are given. */
    public CompletableFuture<List<GroupOffset>> fetch(RequestContext context, String name, List<PartitionId> partitions)
            throws FailureException {
        Failures.checkDistinct(partitions);
        return router.read(name, deadlineNanos(context), (_, snapshot) -> {
            Group group = snapshot.state().group(name);
            return CompletableFuture.completedFuture(
                    partitions.isEmpty() && group != null
                            ? GroupOffset.of(group, GroupOffset.committedKeys(group), topics.catalog())
                            : resolve(group, partitions));
        });
    }
    /**
     * @param sizeBytes as for {@link #commit}
     * @return one element per partition, in order: its error, or empty if its offset was deleted
     */
    public CompletableFuture<List<Optional<Failure>>> delete(
            RequestContext context, String group, List<PartitionId> partitions, int sizeBytes) throws FailureException {
        Failures.checkDistinct(partitions);
        List<GroupOffset> offsets = resolve(null, partitions);
        List<PartitionKey> keys = offsets.stream()
                .filter(offset -> offset.topicId() != null)
                .map(GroupOffset::key)
                .toList();
        return router.submit(new GroupRequest.RemoveOffsets(group, keys), sizeBytes, deadlineNanos(context))
                .thenApply(reply -> {
                    Iterator<Optional<Failure>> submitted = errors(reply).iterator();
                    List<Optional<Failure>> errors = new ArrayList<>();
                    for (GroupOffset offset : offsets) {
                        errors.add(
                                offset.topicId() != null
                                        ? submitted.next()
                                        : Optional.of(Failures.unknownTopic(
                                                offset.partition().topic())));
                    }
                    return errors;
                });
    }
    /**
     * Resets the offsets of a group without members, creating the group if necessary.
     *
     * @return the changes, sorted by topic name and partition
     */
    public CompletableFuture<List<OffsetReset.Change>> reset(RequestContext context, OffsetReset reset)
            throws FailureException {
        long deadlineNanos = deadlineNanos(context);
        return router.read(reset.group(), deadlineNanos, (coordinator, snapshot) -> {
            Group group = snapshot.state().group(reset.group());
            TopicCatalog catalog = topics.catalog();
            List<GroupOffset> offsets = GroupOffset.of(group, reset.keys(group, catalog), catalog);
            OptionalLong timestampMs = reset.timestampMs(wallClock.millis());
            List<PartitionPositions.Query> queries = offsets.stream()
                    .map(offset -> new PartitionPositions.Query(offset.partition(), OptionalLong.empty(), timestampMs))
                    .toList();
            return positions
                    .find(queries, deadlineNanos)
                    .thenCompose(found -> applyReset(coordinator, reset, offsets, found, deadlineNanos));
        });
    }

    private static CompletableFuture<List<OffsetReset.Change>> applyReset(
            GroupCoordinator coordinator,
            OffsetReset reset,
            List<GroupOffset> offsets,
            List<Result<PartitionPositions.Position>> positions,
            long deadlineNanos) {
        List<OffsetReset.Change> changes = new ArrayList<>();
        SortedMap<PartitionKey, CommittedOffset> updates = new TreeMap<>();
        for (int i = 0; i < offsets.size(); i++) {
            GroupOffset before = offsets.get(i);
            Result<OffsetReset.NewOffset> after = switch (positions.get(i)) {
                case Result.Ok<PartitionPositions.Position> ok -> reset.apply(before, ok.value());
                case Result.Failed<PartitionPositions.Position> failed -> new Result.Failed<>(failed.failure());
            };
            changes.add(new OffsetReset.Change(before, after));
            if (after instanceof Result.Ok<OffsetReset.NewOffset>(var target)) {
                updates.put(before.key(), new CommittedOffset(target.offset(), CommittedOffset.NO_EPOCH, "", 0, 0, 0));
            }
        }
        if (reset.dryRun()) {
            return CompletableFuture.completedFuture(changes);
        }
        int sizeBytes = reset.group().length() + OFFSET_BYTES * updates.size();
        return coordinator
                .submit(new GroupRequest.SetOffsets(reset.group(), updates), sizeBytes, 0, deadlineNanos)
                .thenApply(_ -> changes);
    }
    /**
     * Measures a group's lag. High watermarks are read after the committed offsets, so they are never the older of
     * the two. Fails with {@code UNKNOWN_GROUP} if the group does not exist.
     *
     * @param topicNames the topics to include; empty for all
     */
    public CompletableFuture<GroupLag> lag(RequestContext context, String name, List<String> topicNames)
            throws FailureException {
        long deadlineNanos = deadlineNanos(context);
        return router.read(
                name,
                deadlineNanos,
                (_, snapshot) -> measureLag(
                        GroupRouter.existing(snapshot.state(), name), Set.copyOf(topicNames), deadlineNanos));
    }

    private CompletableFuture<GroupLag> measureLag(Group group, Set<String> topicNames, long deadlineNanos) {
        long asOfMs = wallClock.millis();
        Map<PartitionKey, Member> owners = new HashMap<>();
        for (Map.Entry<String, Member> entry : group.members().entrySet()) {
            entry.getValue().assigned().keySet().forEach(key -> owners.put(key, entry.getValue()));
        }
        Set<PartitionKey> keys = GroupOffset.committedKeys(group);
        keys.addAll(owners.keySet());
        List<GroupOffset> offsets = GroupOffset.of(group, keys, topics.catalog()).stream()
                .filter(offset -> topicNames.isEmpty()
                        || topicNames.contains(offset.partition().topic()))
                .toList();
        List<PartitionPositions.Query> queries = offsets.stream()
                .map(offset -> new PartitionPositions.Query(
                        offset.partition(), OptionalLong.of(offset.offsetOrZero()), OptionalLong.empty()))
                .toList();
        return positions.find(queries, deadlineNanos).thenApply(found -> {
            List<GroupLag.Partition> partitions = new ArrayList<>();
            for (int i = 0; i < offsets.size(); i++) {
                partitions.add(new GroupLag.Partition(
                        offsets.get(i), owners.get(offsets.get(i).key()), found.get(i)));
            }
            return GroupLag.of(asOfMs, partitions);
        });
    }

    private List<GroupOffset> resolve(@Nullable Group group, List<PartitionId> partitions) {
        TopicCatalog catalog = topics.catalog();
        return partitions.stream()
                .map(partition -> GroupOffset.of(group, partition, catalog))
                .toList();
    }

    private static List<Optional<Failure>> errors(CoordinatorReply reply) {
        List<Optional<Failure>> errors = new ArrayList<>();
        for (Failure failure : reply.partFailures()) {
            errors.add(Optional.ofNullable(failure));
        }
        return errors;
    }

    private long deadlineNanos(RequestContext context) {
        return clock.nanos() + context.timeoutNanos();
    }
}
