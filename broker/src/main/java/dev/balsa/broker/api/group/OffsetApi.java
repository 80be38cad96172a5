package dev.balsa.broker.api.group;

import dev.balsa.broker.api.CommonMessages;
import dev.balsa.broker.api.Failures;
import dev.balsa.broker.api.RequestContext;
import dev.balsa.broker.api.Result;
import dev.balsa.broker.api.access.Access;
import dev.balsa.broker.api.access.AccessControl;
import dev.balsa.broker.api.access.Denials;
import dev.balsa.broker.api.intercept.InterceptedRequest.Operation;
import dev.balsa.broker.api.intercept.Interception;
import dev.balsa.broker.api.intercept.RequestInterceptor.Effect;
import dev.balsa.broker.coordinator.group.decide.GroupErrors;
import dev.balsa.broker.coordinator.group.decide.GroupRequest;
import dev.balsa.broker.coordinator.group.decide.TopicCatalog;
import dev.balsa.broker.coordinator.group.host.CoordinatorReply;
import dev.balsa.broker.coordinator.group.host.GroupCoordinator;
import dev.balsa.broker.coordinator.group.host.KnownTopics;
import dev.balsa.broker.coordinator.group.state.CommittedOffset;
import dev.balsa.broker.coordinator.group.state.Group;
import dev.balsa.broker.coordinator.group.state.Member;
import dev.balsa.broker.coordinator.group.state.PartitionKey;
import dev.balsa.broker.coordinator.group.state.PendingOffsets;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.broker.metadata.TransactionIdentity;
import dev.balsa.broker.metadata.TransactionRegistrar;
import dev.balsa.broker.security.access.AclOperation;
import dev.balsa.broker.security.access.Resource;
import dev.balsa.proto.v1.GetGroupLagRequest;
import dev.balsa.proto.v1.GetGroupLagResponse;
import dev.balsa.proto.v1.PartitionLag;
import dev.balsa.proto.v1.ResetOffset;
import dev.balsa.proto.v1.ResetOffsetsRequest;
import dev.balsa.proto.v1.ResetOffsetsResponse;
import dev.balsa.proto.v1.TopicPartition;
import dev.balsa.raft.runtime.MonotonicClock;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Committed offsets and lag of consumer groups, served by the group's coordinator. Reads are linearizable. All
 * methods fail with {@code INVALID_GROUP_ID} for an invalid group name.
 */
public final class OffsetApi {
    /** Estimated size of one offset in the coordinator's queue. */
    private static final int OFFSET_BYTES = 64;
    /** Estimated heap of one offset as read from disk and in a response, without its metadata. */
    private static final int LISTED_OFFSET_BYTES = 384;
    /** The lookup of one partition's position, and its part of a response. */
    private static final int POSITION_BYTES = 1 << 10;

    private final GroupRouter router;
    private final KnownTopics topics;
    private final PartitionPositions positions;
    private final TransactionRegistrar registrar;
    private final InstantSource wallClock;
    private final MonotonicClock clock;
    private final AccessControl accessControl;
    private final Interception interception;

    public OffsetApi(
            GroupRouter router,
            KnownTopics topics,
            PartitionPositions positions,
            TransactionRegistrar registrar,
            InstantSource wallClock,
            MonotonicClock clock,
            AccessControl accessControl,
            Interception interception) {
        this.interception = interception;
        this.accessControl = accessControl;
        this.router = router;
        this.topics = topics;
        this.positions = positions;
        this.registrar = registrar;
        this.wallClock = wallClock;
        this.clock = clock;
    }

    /**
     * @param sizeBytes the encoded size of the request, which counts against the coordinator's queue limit
     * @return one element per offset, in order: its error, or empty if it was committed
     */
    public CompletableFuture<List<Optional<Failure>>> commit(
            RequestContext context, GroupRequest.Commit commit, int sizeBytes) {
        if (!interception.isEnabled()) {
            return submit(context, commit, sizeBytes);
        }
        Interception.Call call = intercept(context, commit, "");
        return call.around(() -> submit(context, commit, sizeBytes), errors -> effects(call, commit, errors));
    }

    private Interception.Call intercept(RequestContext context, GroupRequest.Commit commit, String transactionalId) {
        List<String> names = commit.offsets().stream().map(this::topicName).toList();
        return interception.begin(context, Operation.COMMIT, names, commit.group(), transactionalId, 0);
    }

    private String topicName(GroupRequest.Commit.Offset offset) {
        TopicCatalog.Topic topic = offset.findTopic(topics.catalog());
        return topic == null ? offset.topic() : topic.name();
    }

    private List<Effect> effects(Interception.Call call, GroupRequest.Commit commit, List<Optional<Failure>> errors) {
        List<Effect> effects = new ArrayList<>();
        for (GroupRequest.Commit.Offset offset : commit.offsets()) {
            String topic = topicName(offset);
            effects.add(errors.get(effects.size())
                    .map(failure -> call.failed(topic, offset.partition(), failure))
                    .orElseGet(() -> call.effect(topic, offset.partition(), -1, Math.max(0, offset.offset()), 0)));
        }
        return effects;
    }

    private CompletableFuture<List<Optional<Failure>>> submit(
            RequestContext context, GroupRequest.Commit commit, int sizeBytes) {
        return accessControl.serve(context, access -> {
            access.require(AclOperation.READ, Resource.group(commit.group()));
            List<Optional<Failure>> denials = denials(access, commit);
            List<GroupRequest.Commit.Offset> allowed = Denials.allowed(commit.offsets(), denials);
            if (allowed.isEmpty() && !denials.isEmpty()) {
                return CompletableFuture.completedFuture(denials);
            }
            checkUnambiguous(allowed);
            return router.submit(access.owner(), commit.withOffsets(allowed), sizeBytes, deadlineNanos(context))
                    .thenApply(reply -> Denials.merge(denials, errors(reply), Optional::of));
        });
    }

    /**
     * Adds offsets to a transaction: all of them, or none. They are committed if the transaction commits (KIP-447).
     *
     * @param commit its sequence orders the commits of the transaction
     * @param sizeBytes as for {@link #commit}
     */
    public CompletableFuture<?> commitInTransaction(
            RequestContext context, TransactionIdentity transaction, GroupRequest.Commit commit, int sizeBytes) {
        if (!interception.isEnabled()) {
            return submit(context, transaction, commit, sizeBytes);
        }
        Interception.Call call = intercept(context, commit, transaction.transactionalId());
        List<Optional<Failure>> noErrors = Collections.nCopies(commit.offsets().size(), Optional.empty());
        return call.around(
                () -> submit(context, transaction, commit, sizeBytes).thenApply(_ -> noErrors),
                errors -> effects(call, commit, errors));
    }

    private CompletableFuture<?> submit(
            RequestContext context, TransactionIdentity transaction, GroupRequest.Commit commit, int sizeBytes) {
        return accessControl.serve(context, access -> {
            access.require(AclOperation.WRITE, Resource.transactionalId(transaction.transactionalId()));
            access.require(AclOperation.READ, Resource.group(commit.group()));
            Optional<Failure> denial =
                    denials(access, commit).stream().flatMap(Optional::stream).findFirst();
            if (denial.isPresent()) {
                throw denial.get().toException();
            }
            checkUnambiguous(commit.offsets());
            long deadlineNanos = deadlineNanos(context);
            return router.route(
                    commit.group(),
                    coordinator -> coordinator.commitInTransaction(
                            transaction, commit, access.owner(), registrar, sizeBytes, deadlineNanos));
        });
    }

    private List<Optional<Failure>> denials(Access access, GroupRequest.Commit commit) {
        TopicCatalog catalog = topics.catalog();
        return Denials.of(commit.offsets(), offset -> {
            TopicCatalog.Topic topic = offset.findTopic(catalog);
            if (topic == null && offset.topicId() != null && access.isRestricted()) {
                // The coordinator could learn of this id before it decides, and the name in the request proves nothing.
                return Failures.unknownTopic(offset.topic());
            }
            return topic == null || offset.topicId() == null
                    ? access.denial(AclOperation.READ, Resource.topic(offset.topic()))
                    : access.denialOfUnnamed(
                            AclOperation.READ, Resource.topic(topic.name()), "the topic with id " + topic.id());
        });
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

    /**
     * @param error {@code UNSTABLE_OFFSET} or a denial, in which case {@code offset} has no committed offset; otherwise
     *     null
     */
    public record Fetched(GroupOffset offset, @Nullable Failure error) {}

    /**
     * Returns the offsets of the partitions in order, or all of the group's offsets if none are given.
     *
     * @param requireStable whether a partition with a pending offset fails, after a brief wait for its marker
     */
    public CompletableFuture<List<Fetched>> fetch(
            RequestContext context, String name, List<PartitionId> partitions, boolean requireStable) {
        return accessControl.serve(context, access -> {
            access.require(AclOperation.DESCRIBE, Resource.group(name));
            List<Optional<Failure>> denials = Denials.of(
                    partitions, partition -> access.denial(AclOperation.DESCRIBE, Resource.topic(partition.topic())));
            List<PartitionId> allowed = Denials.allowed(partitions, denials);
            CompletableFuture<List<Fetched>> read = allowed.isEmpty() && !partitions.isEmpty()
                    ? CompletableFuture.completedFuture(List.of())
                    : read(access, name, allowed, requireStable);
            return read.thenApply(fetched -> partitions.isEmpty()
                    ? fetched.stream()
                            .filter(one -> access.mayDescribeTopic(
                                    one.offset().partition().topic()))
                            .toList()
                    : Denials.mergeIndexed(
                            denials,
                            fetched,
                            (index, denial) ->
                                    new Fetched(new GroupOffset(partitions.get(index), null, null), denial)));
        });
    }

    private CompletableFuture<List<Fetched>> read(
            Access access, String name, List<PartitionId> partitions, boolean requireStable) throws FailureException {
        RequestContext context = access.context();
        Failures.checkDistinct(partitions);
        Predicate<PendingOffsets> isStable = requireStable ? isStable(name, partitions) : _ -> true;
        return router.read(access.owner(), name, isStable, deadlineNanos(context), (_, snapshot) -> {
            Group group = snapshot.state().group(name);
            Set<PartitionKey> unstable =
                    requireStable ? snapshot.state().pending().of(name).keySet() : Set.of();
            List<GroupOffset> offsets = partitions.isEmpty() ? all(group, unstable) : resolve(group, partitions);
            reserve(context, offsets, LISTED_OFFSET_BYTES);
            return CompletableFuture.completedFuture(offsets.stream()
                    .map(offset -> offset.topicId() != null && unstable.contains(offset.key())
                            ? new Fetched(
                                    new GroupOffset(offset.partition(), offset.topicId(), null), GroupErrors.unstable())
                            : new Fetched(offset, null))
                    .toList());
        });
    }

    private static void reserve(RequestContext context, List<GroupOffset> offsets, int bytesEach)
            throws FailureException {
        long bytes = (long) bytesEach * offsets.size();
        for (GroupOffset offset : offsets) {
            bytes += offset.committed() == null
                    ? 0
                    : offset.committed().metadata().length();
        }
        context.memory().reserveListing(bytes);
    }

    private List<GroupOffset> all(@Nullable Group group, Set<PartitionKey> pending) {
        Set<PartitionKey> keys = new TreeSet<>(pending);
        if (group != null) {
            keys.addAll(GroupOffset.committedKeys(group));
        }
        return GroupOffset.of(group, keys, topics.catalog());
    }

    /** Whether the partitions, or all if none are given, have no pending offsets. */
    private Predicate<PendingOffsets> isStable(String group, List<PartitionId> partitions) {
        Set<PartitionKey> keys = Set.copyOf(keys(resolve(null, partitions)));
        return pending -> pending.of(group).keySet().stream()
                .noneMatch(partition -> partitions.isEmpty() || keys.contains(partition));
    }

    private static List<PartitionKey> keys(List<GroupOffset> offsets) {
        return offsets.stream()
                .filter(offset -> offset.topicId() != null)
                .map(GroupOffset::key)
                .toList();
    }

    /**
     * @param sizeBytes as for {@link #commit}
     * @return one element per partition, in order: its error, or empty if its offset was deleted
     */
    public CompletableFuture<List<Optional<Failure>>> delete(
            RequestContext context, String group, List<PartitionId> partitions, int sizeBytes) {
        return accessControl.serve(context, access -> {
            access.requireAndAudit("DeleteOffsets", AclOperation.DELETE, Resource.group(group));
            List<Optional<Failure>> denials = Denials.of(
                    partitions, partition -> access.denial(AclOperation.READ, Resource.topic(partition.topic())));
            List<PartitionId> allowed = Denials.allowed(partitions, denials);
            return allowed.isEmpty() && !denials.isEmpty()
                    ? CompletableFuture.completedFuture(denials)
                    : remove(access, group, allowed, sizeBytes)
                            .thenApply(errors -> Denials.merge(denials, errors, Optional::of));
        });
    }

    private CompletableFuture<List<Optional<Failure>>> remove(
            Access access, String group, List<PartitionId> partitions, int sizeBytes) throws FailureException {
        RequestContext context = access.context();
        Failures.checkDistinct(partitions);
        List<GroupOffset> offsets = resolve(null, partitions);
        return router.submit(
                        access.owner(),
                        new GroupRequest.RemoveOffsets(group, keys(offsets)),
                        isStable(group, partitions),
                        sizeBytes,
                        deadlineNanos(context))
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
     * Resets the offsets of a group without members, creating the group if necessary. Fails with {@code
     * UNSTABLE_OFFSET} if one of them is pending in a transaction, as does {@link #delete}.
     *
     * @return the changes, sorted by topic name and partition
     */
    public CompletableFuture<ResetOffsetsResponse> reset(RequestContext context, ResetOffsetsRequest request) {
        return accessControl.serve(context, access -> {
            OffsetReset reset = new OffsetReset(request);
            access.requireAndAudit("ResetOffsets", AclOperation.READ, Resource.group(request.getGroup()));
            for (String topic : Stream.concat(
                            request.getTopicsList().stream(),
                            request.getPartitionsList().stream().map(TopicPartition::getTopic))
                    .toList()) {
                access.require(AclOperation.READ, Resource.topic(topic));
            }
            long deadlineNanos = deadlineNanos(context);
            return router.read(
                    access.owner(),
                    request.getGroup(),
                    isStable(request.getGroup(), List.of()),
                    deadlineNanos,
                    (coordinator, snapshot) -> {
                        Group group = snapshot.state().group(request.getGroup());
                        TopicCatalog catalog = topics.catalog();
                        List<GroupOffset> offsets = GroupOffset.of(group, reset.keys(group, catalog), catalog).stream()
                                .filter(offset -> access.allows(
                                        AclOperation.READ,
                                        Resource.topic(offset.partition().topic())))
                                .toList();
                        offsets.forEach(offset -> access.logIfNotGranted(
                                AclOperation.READ,
                                Resource.topic(offset.partition().topic())));
                        reserve(context, offsets, POSITION_BYTES);
                        OptionalLong timestampMs = reset.timestampMs(wallClock.millis());
                        List<PartitionPositions.Query> queries = offsets.stream()
                                .map(offset -> new PartitionPositions.Query(
                                        offset.partition(), OptionalLong.empty(), timestampMs))
                                .toList();
                        return positions
                                .find(queries, deadlineNanos)
                                .thenCompose(found -> applyReset(
                                        coordinator, access.owner(), request, reset, offsets, found, deadlineNanos));
                    });
        });
    }

    private static CompletableFuture<ResetOffsetsResponse> applyReset(
            GroupCoordinator coordinator,
            String owner,
            ResetOffsetsRequest request,
            OffsetReset reset,
            List<GroupOffset> offsets,
            List<Result<PartitionPositions.Position>> positions,
            long deadlineNanos) {
        ResetOffsetsResponse.Builder response = ResetOffsetsResponse.newBuilder();
        SortedMap<PartitionKey, CommittedOffset> updates = new TreeMap<>();
        for (int i = 0; i < offsets.size(); i++) {
            ResetOffset change = reset.apply(offsets.get(i), positions.get(i));
            response.addOffsets(change);
            if (!change.hasError()) {
                updates.put(
                        offsets.get(i).key(),
                        new CommittedOffset(change.getNewOffset(), CommittedOffset.NO_EPOCH, "", 0, 0, 0)
                                .committedBy(request.getCommitterId(), request.getCommitSequence()));
            }
        }
        if (request.getValidateOnly()) {
            return CompletableFuture.completedFuture(response.build());
        }
        int sizeBytes = request.getGroup().length() + OFFSET_BYTES * updates.size();
        return coordinator
                .submit(
                        new GroupRequest.SetOffsets(request.getGroup(), updates),
                        owner,
                        RequestContext.UNORDERED,
                        sizeBytes,
                        0,
                        deadlineNanos)
                .thenApply(_ -> response.build());
    }

    /**
     * Measures a group's lag. High watermarks are read after the committed offsets, so they are never the older of
     * the two. Fails with {@code UNKNOWN_GROUP} if the group does not exist.
     */
    public CompletableFuture<GetGroupLagResponse> lag(RequestContext context, GetGroupLagRequest request) {
        String name = request.getGroup();
        return accessControl.serve(context, access -> {
            access.require(AclOperation.DESCRIBE, Resource.group(name));
            long deadlineNanos = deadlineNanos(context);
            return router.read(
                    access.owner(),
                    name,
                    deadlineNanos,
                    (_, snapshot) -> measureLag(
                            access,
                            GroupRouter.consumerGroup(snapshot.state(), name, topics.catalog()),
                            Set.copyOf(request.getTopicsList()),
                            deadlineNanos));
        });
    }

    /** Covers the topics that the principal may describe; the caller has authorized the group. */
    CompletableFuture<GetGroupLagResponse> measureLag(
            Access access, Group group, Set<String> topicNames, long deadlineNanos) {
        return Futures.attempt(() -> findPositions(access, group, topicNames, deadlineNanos));
    }

    private CompletableFuture<GetGroupLagResponse> findPositions(
            Access access, Group group, Set<String> topicNames, long deadlineNanos) throws FailureException {
        // The result must not retain the group.
        String name = group.name();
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
                .filter(offset -> access.mayDescribeTopic(offset.partition().topic()))
                .toList();
        reserve(access.context(), offsets, POSITION_BYTES);
        List<PartitionPositions.Query> queries = offsets.stream()
                .map(offset -> new PartitionPositions.Query(
                        offset.partition(), OptionalLong.of(offset.offsetOrZero()), OptionalLong.empty()))
                .toList();
        return positions.find(queries, deadlineNanos).thenApply(found -> {
            GetGroupLagResponse.Builder lag =
                    GetGroupLagResponse.newBuilder().setGroup(name).setAsOfMs(asOfMs);
            for (int i = 0; i < offsets.size(); i++) {
                PartitionLag partition =
                        partitionLag(offsets.get(i), owners.get(offsets.get(i).key()), found.get(i));
                lag.addPartitions(partition);
                if (partition.hasCommittedOffset() && !partition.hasError()) {
                    lag.setLagRecords(lag.getLagRecords() + partition.getLagRecords());
                    lag.setLagMs(Math.max(lag.getLagMs(), partition.getLagMs()));
                } else {
                    lag.setUncountedPartitions(lag.getUncountedPartitions() + 1);
                }
            }
            return lag.build();
        });
    }

    private static PartitionLag partitionLag(
            GroupOffset offset, @Nullable Member owner, Result<PartitionPositions.Position> position) {
        PartitionLag.Builder lag = PartitionLag.newBuilder()
                .setTarget(CommonMessages.target(offset.partition()))
                .setTopicId(Objects.toString(offset.topicId(), ""));
        if (owner != null) {
            lag.setMemberId(owner.id()).setClientId(owner.profile().clientId());
        }
        if (offset.hasPosition()) {
            lag.setCommittedOffset(offset.offsetOrZero());
        }
        position.match(
                log -> lag.setLogStartOffset(log.logStartOffset())
                        .setHighWatermark(log.highWatermark())
                        .setLagRecords(Math.max(
                                0, log.highWatermark() - Math.max(offset.offsetOrZero(), log.logStartOffset())))
                        .setLagMs(log.ageMs()),
                CommonMessages.into(lag::setError));
        return lag.build();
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
