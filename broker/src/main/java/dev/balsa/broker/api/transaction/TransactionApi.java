package dev.balsa.broker.api.transaction;

import dev.balsa.broker.api.Failures;
import dev.balsa.broker.api.RequestContext;
import dev.balsa.broker.api.access.Access;
import dev.balsa.broker.api.access.AccessControl;
import dev.balsa.broker.api.intercept.InterceptedRequest.Operation;
import dev.balsa.broker.api.intercept.Interception;
import dev.balsa.broker.api.routing.CoordinatorLocation;
import dev.balsa.broker.coordinator.group.GroupTopic;
import dev.balsa.broker.coordinator.transaction.TransactionCoordinator;
import dev.balsa.broker.coordinator.transaction.TransactionCoordinators;
import dev.balsa.broker.coordinator.transaction.TransactionReply;
import dev.balsa.broker.coordinator.transaction.TransactionRequest;
import dev.balsa.broker.coordinator.transaction.TransactionalId;
import dev.balsa.broker.coordinator.transaction.TransactionsState;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataSource;
import dev.balsa.broker.metadata.PartitionAssignment;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.broker.metadata.ProducerEpoch;
import dev.balsa.broker.metadata.TransactionIdentity;
import dev.balsa.broker.peer.PeerCalls;
import dev.balsa.broker.replication.statemachine.CachedTable;
import dev.balsa.broker.security.access.AclOperation;
import dev.balsa.broker.security.access.Resource;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.proto.v1.ListTransactionsRequest;
import dev.balsa.proto.v1.ListTransactionsResponse;
import dev.balsa.proto.v1.TransactionDescription;
import dev.balsa.proto.v1.TransactionServiceGrpc;
import dev.balsa.proto.v1.TransactionState;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.runtime.MonotonicClock;
import java.nio.charset.StandardCharsets;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Predicate;

/**
 * Transactions, served by the coordinator of their transactional id. Methods that name an id fail with {@code
 * INVALID_TRANSACTIONAL_ID} for an invalid one.
 */
public final class TransactionApi {
    private static final int PAGE_SIZE = 2_000;
    /** A transaction in a listing. */
    private static final int LISTED_BYTES = 256;
    /** A partition in the description of a transaction. */
    private static final int PARTITION_BYTES = 128;
    /** Ids in these states are always in the heap. */
    private static final Set<TransactionState> UNFINISHED = Set.of(
            TransactionState.TRANSACTION_STATE_ONGOING,
            TransactionState.TRANSACTION_STATE_PREPARE_COMMIT,
            TransactionState.TRANSACTION_STATE_PREPARE_ABORT);

    private static final int MAX_INSTANCE_ID_BYTES = 64;

    private final TransactionRouter router;
    private final MetadataSource metadata;
    private final PeerCalls peers;
    private final Executor executor;
    private final MonotonicClock clock;
    private final InstantSource wallClock;
    private final AccessControl accessControl;
    private final Interception interception;

    /** @param executor runs work that may take too long for an event loop */
    public TransactionApi(
            TransactionRouter router,
            MetadataSource metadata,
            PeerCalls peers,
            Executor executor,
            MonotonicClock clock,
            InstantSource wallClock,
            AccessControl accessControl,
            Interception interception) {
        this.interception = interception;
        this.accessControl = accessControl;
        this.router = router;
        this.metadata = metadata;
        this.peers = peers;
        this.executor = executor;
        this.clock = clock;
        this.wallClock = wallClock;
    }

    /** Finds the id's coordinator. Any broker serves this request. */
    public CompletableFuture<CoordinatorLocation> findCoordinator(RequestContext context, String transactionalId) {
        return accessControl.serve(context, access -> {
            access.require(AclOperation.DESCRIBE, Resource.transactionalId(transactionalId));
            return router.find(transactionalId);
        });
    }

    /**
     * Aborts the id's open transaction, fences its earlier producers, and names the first transaction. Completes once
     * the markers of all earlier transactions are committed, or fails with {@code THROTTLED} if that takes over 5 s.
     */
    public CompletableFuture<ProducerEpoch> init(RequestContext context, TransactionRequest.Init init) {
        return accessControl.serve(context, access -> {
            access.require(AclOperation.WRITE, Resource.transactionalId(init.transactionalId()));
            int instanceIdBytes = init.instanceId().getBytes(StandardCharsets.UTF_8).length;
            Failures.checkRange("the length of the instance id", instanceIdBytes, 0, MAX_INSTANCE_ID_BYTES);
            return router.submit(init.by(access.owner()), deadlineNanos(context))
                    .thenApply(TransactionApi::next);
        });
    }

    /**
     * Adds partitions to a transaction before the producer writes to them, as version 1 of Kafka's protocol does. Fails
     * with {@code THROTTLED} while the markers of the previous transaction of the same epoch are pending.
     *
     * @param partitions for an offset commit, the group's partition of the groups topic
     */
    public CompletableFuture<?> addPartitions(
            RequestContext context, TransactionIdentity transaction, List<PartitionId> partitions) {
        return accessControl.serve(context, access -> {
            access.require(AclOperation.WRITE, Resource.transactionalId(transaction.transactionalId()));
            for (PartitionId partition : partitions) {
                // The commit itself needs the right to the group.
                if (!partition.topic().equals(GroupTopic.NAME)) {
                    access.require(AclOperation.WRITE, Resource.topic(partition.topic()));
                }
            }
            MetadataImage image = metadata.image();
            List<RaftGroupId> participants = new ArrayList<>();
            for (PartitionId partition : partitions) {
                PartitionAssignment assignment = image.partition(partition.topic(), partition.partition());
                if (assignment == null || partition.topic().equals(TransactionCoordinators.TOPIC)) {
                    throw new FailureException(
                            ErrorReason.UNKNOWN_PARTITION, "there is no " + partition + "; refresh the metadata");
                }
                participants.add(assignment.partition().group());
            }
            return router.submit(
                    new TransactionRequest.Register(transaction, participants, true), deadlineNanos(context));
        });
    }

    /** Commits or aborts, and names the next transaction. Completes before the markers are written. */
    public CompletableFuture<ProducerEpoch> end(RequestContext context, TransactionRequest.End end) {
        return ending(context, end.transactionalId(), access -> {
            access.require(AclOperation.WRITE, Resource.transactionalId(end.transactionalId()));
            return router.submit(end, deadlineNanos(context)).thenApply(TransactionApi::next);
        });
    }

    private <T> CompletableFuture<T> ending(
            RequestContext context, String transactionalId, AccessControl.Handler<T> handler) {
        return interception.isEnabled()
                ? interception
                        .begin(context, Operation.END_TRANSACTION, "", transactionalId)
                        .around(() -> accessControl.serve(context, handler), _ -> List.of())
                : accessControl.serve(context, handler);
    }

    /** Aborts the id's open transaction as a timeout would, and returns whether there was one. */
    public CompletableFuture<Boolean> abort(RequestContext context, String transactionalId) {
        return accessControl.serve(context, access -> {
            access.requireAndAudit("AbortTransaction", AclOperation.WRITE, Resource.transactionalId(transactionalId));
            return router.submit(new TransactionRequest.Abort(transactionalId), deadlineNanos(context))
                    .thenApply(reply -> ((TransactionReply.Done) reply).hasChanged());
        });
    }

    /**
     * Runs a whole transaction, unless an attempt with the same request id has committed. Concurrent attempts share one
     * transaction. A failed attempt aborts it, so that it does not hold up readers.
     */
    public CompletableFuture<TransactionReply.Written> write(RequestContext context, TransactionWrite write) {
        return ending(context, write.transactionalId(), access -> {
            access.require(AclOperation.WRITE, Resource.transactionalId(write.transactionalId()));
            for (PartitionId partition : write.partitions()) {
                access.require(AclOperation.WRITE, Resource.topic(partition.topic()));
            }
            write.validate();
            String name = write.transactionalId();
            var begin = new TransactionRequest.BeginWrite(name, write.id(), write.timeoutMs(), access.owner());
            long deadlineNanos = deadlineNanos(context);
            return router.route(
                    name,
                    coordinator -> router.submit(coordinator, begin, deadlineNanos)
                            .thenComposeAsync(
                                    reply -> reply instanceof TransactionReply.Written written
                                            ? CompletableFuture.completedFuture(written)
                                            : new WriteAttempt(coordinator, write, next(reply), clock).run(),
                                    executor));
        });
    }

    /** Reads an id linearizably. Fails with {@code UNKNOWN_TRANSACTIONAL_ID} if it does not exist. */
    public CompletableFuture<TransactionDescription> describe(RequestContext context, String transactionalId) {
        return accessControl.serve(context, access -> {
            access.require(AclOperation.DESCRIBE, Resource.transactionalId(transactionalId));
            long deadlineNanos = deadlineNanos(context);
            return router.route(transactionalId, coordinator -> coordinator.read(access.owner(), deadlineNanos))
                    .thenComposeAsync(
                            state -> Futures.of(() -> {
                                TransactionDescription found = TransactionDescriptions.full(
                                        state.existing(transactionalId), router.brokerId(), metadata.image(), access);
                                context.memory()
                                        .reserveListing((long) PARTITION_BYTES
                                                * (found.getPartitionsCount() + found.getAwaitingMarkersCount()));
                                return found;
                            }),
                            executor);
        });
    }

    /**
     * Lists transactional ids. Every coordinator returns its first ids, and these are merged. With {@code no_forward},
     * lists only the ids that this broker coordinates. Either way, fails unless all coordinators concerned respond.
     */
    public CompletableFuture<ListTransactionsResponse> list(RequestContext context, ListTransactionsRequest request) {
        return accessControl.serve(context, access -> list(access, request));
    }

    private CompletableFuture<ListTransactionsResponse> list(Access access, ListTransactionsRequest query)
            throws FailureException {
        Predicate<TransactionDescription> filter = TransactionDescriptions.filter(query, wallClock.millis());
        boolean localOnly = query.getNoForward();
        RequestContext context = access.context();
        long timeoutNanos = context.timeoutNanos();
        List<Integer> local = router.localPartitions();
        int partitions = localOnly ? local.size() : router.partitions();
        List<CompletableFuture<ListTransactionsResponse>> pages = new ArrayList<>();
        long listed = localOnly ? 0 : (long) PAGE_SIZE * router.remoteLeaders().size();
        for (int partition : local) {
            listed += Math.min(PAGE_SIZE, router.countLocal(partition, TransactionCoordinator::idCount));
        }
        long pagesBytes = LISTED_BYTES * listed;
        context.memory().reserveListing(pagesBytes);
        for (int partition : local) {
            pages.add(router.onReplica(
                            partition, coordinator -> coordinator.read(access.owner(), clock.nanos() + timeoutNanos))
                    .thenApplyAsync(state -> page(access, partition, state, query, filter), executor));
        }
        if (!localOnly) {
            ListTransactionsRequest forwarded =
                    query.toBuilder().setNoForward(true).build();
            router.remoteLeaders()
                    .forEach(leader -> pages.add(peers.onBehalfOf(context)
                            .call(
                                    leader,
                                    TransactionServiceGrpc.getListTransactionsMethod(),
                                    forwarded,
                                    timeoutNanos)));
        }
        pages.replaceAll(page -> page.exceptionally(_ -> ListTransactionsResponse.getDefaultInstance()));
        return Futures.all(pages).thenApply(TransactionApi::merge).thenCompose(page -> {
            context.memory().releaseListing(pagesBytes);
            int missing = partitions - page.getCoveredPartitionsCount();
            return missing <= 0
                    ? CompletableFuture.completedFuture(page)
                    : Futures.failed(Failures.noLeader(missing + " transaction coordinators are unreachable"));
        });
    }

    private ListTransactionsResponse page(
            Access access,
            int partition,
            TransactionsState state,
            ListTransactionsRequest query,
            Predicate<TransactionDescription> filter) {
        ListTransactionsResponse.Builder page =
                ListTransactionsResponse.newBuilder().addCoveredPartitions(partition);
        Set<TransactionState> states = Set.copyOf(query.getStatesList());
        boolean needsIdle = states.isEmpty() || !UNFINISHED.containsAll(states);
        for (TransactionalId id : needsIdle
                ? state.ids().valuesAfter(query.getStartAfter())
                : state.ids().resident()) {
            TransactionDescription summary = TransactionDescriptions.summary(id, router.brokerId());
            if (CachedTable.NAME_ORDER.compare(id.name(), query.getStartAfter()) > 0
                    && access.allows(AclOperation.DESCRIBE, Resource.transactionalId(id.name()))
                    && filter.test(summary)) {
                if (page.getTransactionsCount() == PAGE_SIZE) {
                    return page.setNextStartAfter(
                                    page.getTransactions(PAGE_SIZE - 1).getTransactionalId())
                            .build();
                }
                page.addTransactions(summary);
            }
        }
        return page.build();
    }

    private static ListTransactionsResponse merge(List<ListTransactionsResponse> pages) {
        SortedMap<String, TransactionDescription> byId = new TreeMap<>(CachedTable.NAME_ORDER);
        SortedSet<Integer> covered = new TreeSet<>();
        boolean hasMore = false;
        for (ListTransactionsResponse page : pages) {
            page.getTransactionsList().forEach(found -> byId.put(found.getTransactionalId(), found));
            covered.addAll(page.getCoveredPartitionsList());
            hasMore |= !page.getNextStartAfter().isEmpty();
        }
        List<TransactionDescription> first =
                byId.values().stream().limit(PAGE_SIZE).toList();
        hasMore |= first.size() < byId.size();
        return ListTransactionsResponse.newBuilder()
                .addAllTransactions(first)
                .setNextStartAfter(hasMore ? first.getLast().getTransactionalId() : "")
                .addAllCoveredPartitions(covered)
                .build();
    }

    private static ProducerEpoch next(TransactionReply reply) {
        return ((TransactionReply.Next) reply).producer();
    }

    private long deadlineNanos(RequestContext context) {
        return clock.nanos() + context.timeoutNanos();
    }
}
