package dev.balsa.broker.api.fetch;

import dev.balsa.broker.api.Failures;
import dev.balsa.broker.api.RequestContext;
import dev.balsa.broker.api.ResponseStream;
import dev.balsa.broker.api.Result;
import dev.balsa.broker.api.access.Access;
import dev.balsa.broker.api.access.AccessControl;
import dev.balsa.broker.api.access.AccessWatch;
import dev.balsa.broker.api.access.Quotas;
import dev.balsa.broker.api.intercept.Interception;
import dev.balsa.broker.api.memory.FairExecutor;
import dev.balsa.broker.api.memory.MemoryAccount;
import dev.balsa.broker.api.routing.Forwarding;
import dev.balsa.broker.api.routing.PartitionRouter;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.limit.LimitUsage;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.broker.partition.PartitionReplica;
import dev.balsa.broker.partition.fetch.Isolation;
import dev.balsa.broker.partition.fetch.LogBoundary;
import dev.balsa.broker.partition.fetch.ReadPreference;
import dev.balsa.broker.partition.fetch.TimestampMatch;
import dev.balsa.broker.security.access.AclOperation;
import dev.balsa.broker.security.access.Quota;
import dev.balsa.broker.security.access.Resource;
import dev.balsa.raft.runtime.MonotonicClock;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Reads committed records and looks up offsets. */
public final class FetchApi {
    /** As many as a cluster can have. */
    static final int MAX_PARTITIONS = 20_000;

    private static final int MAX_WAIT_MS = 30_000;
    private static final int MAX_BYTES = 32 << 20;
    private static final int DEFAULT_BYTES = 3 << 20;
    private static final int DEFAULT_PARTITION_BYTES = 1 << 20;
    private static final int MAX_SUBSCRIPTIONS = 10_000;
    /** Time to read and respond, in addition to the long poll. */
    private static final long GRACE_MS = 10_000;
    /**
     * @param maxBytes up to 32 MiB; 0 for 1 MiB
     * @param leaderEpoch the only leader epoch in which to read, or 0 for any
     * @param topicId the only topic of this name to read, or null for any
     */
    public record Partition(
            PartitionId id,
            long offset,
            int maxBytes,
            int leaderEpoch,
            @Nullable UUID topicId) {
        public Partition {
            maxBytes = maxBytes == 0 ? DEFAULT_PARTITION_BYTES : maxBytes;
        }

        public Partition(PartitionId id, long offset, int maxBytes, int leaderEpoch) {
            this(id, offset, maxBytes, leaderEpoch, null);
        }
    }

    /**
     * @param partitions 1 to 20,000 different ones, read in order
     * @param maxWaitMs how long to wait for {@code minBytes}; up to 30,000
     * @param maxBytes up to 32 MiB; 0 for 3 MiB. The first batch is returned even if it is larger.
     * @param linearizable confirm leadership with a quorum first, instead of relying on the read lease
     * @param preference {@link ReadPreference#LEADER}, or from {@link ReplicaSelector}
     */
    public record Request(
            List<Partition> partitions,
            int maxWaitMs,
            int minBytes,
            int maxBytes,
            boolean linearizable,
            Isolation isolation,
            ReadPreference preference) {
        public Request {
            maxBytes = maxBytes == 0 ? DEFAULT_BYTES : maxBytes;
        }

        /** A fetch from leaders. */
        public Request(
                List<Partition> partitions,
                int maxWaitMs,
                int minBytes,
                int maxBytes,
                boolean linearizable,
                Isolation isolation) {
            this(partitions, maxWaitMs, minBytes, maxBytes, linearizable, isolation, ReadPreference.LEADER);
        }

        /** The timeout of the whole request, including the long poll. */
        public long timeoutMs() {
            return maxWaitMs + GRACE_MS;
        }

        Request withoutWait(List<Partition> others) {
            return new Request(others, 0, minBytes, maxBytes, linearizable, isolation, preference);
        }

        void validate(int minPartitions) throws FailureException {
            Failures.checkRange("the number of partitions", partitions.size(), minPartitions, MAX_PARTITIONS);
            Failures.checkRange("max_wait_ms", maxWaitMs, 0, MAX_WAIT_MS);
            Failures.checkRange("min_bytes", minBytes, 0, MAX_BYTES);
            Failures.checkRange("max_bytes", maxBytes, 0, MAX_BYTES);
            for (Partition partition : partitions) {
                Failures.checkRange("max_bytes of a partition", partition.maxBytes(), 0, MAX_BYTES);
            }
            Failures.checkDistinct(partitions.stream().map(Partition::id).toList());
        }
    }

    /**
     * The place of a request in a fetch session (KIP-227).
     *
     * @param id the session to continue or close, or 0
     * @param epoch {@link #OPEN}, {@link #CLOSE}, or from 1 the number of an incremental request
     * @param forgotten the partitions that an incremental request removes
     * @param version the front end's protocol version, which cannot change within a session
     */
    public record Session(int id, int epoch, List<PartitionId> forgotten, int version) {
        /** The epoch of a full request that asks for a new session. */
        public static final int OPEN = 0;
        /** The epoch of a full request that asks for none. */
        public static final int CLOSE = -1;

        public static final Session NONE = new Session(0, CLOSE, List.of(), 0);

        public boolean isIncremental() {
            return epoch != OPEN && epoch != CLOSE;
        }
    }

    /**
     * @param sessionId the session in which to continue, or 0
     * @param partitions those of a full request, in order, or those of a session that have something new
     * @param results one per partition
     */
    public record Response(int sessionId, List<Partition> partitions, List<Result<FetchedRecords>> results) {
        /** The total size of the batches. */
        public long sizeBytes() {
            return results.stream()
                    .mapToLong(result ->
                            result instanceof Result.Ok<FetchedRecords>(var records) ? records.sizeBytes() : 0)
                    .sum();
        }

        /** Releases all {@link FetchedRecords}. */
        public void release() {
            results.forEach(result -> result.match(FetchedRecords::release, _ -> {}));
        }
    }

    /** The offset to look up. */
    public enum OffsetKind {
        /** The log start offset. */
        EARLIEST,
        /** The high watermark, or with {@code READ_COMMITTED} the last stable offset, confirmed by a quorum. */
        LATEST,
        /** The first offset at or after a timestamp; -1 if there is none. */
        TIMESTAMP,
        /** The first offset with the largest timestamp (KIP-734); -1 if there is none. */
        MAX_TIMESTAMP,
        /** The first offset on the leader's disk (KIP-405). */
        EARLIEST_LOCAL,
        /** The last offset in the object store (KIP-1005); -1 if there is none. */
        LATEST_TIERED,
        /** The offset after {@link #LATEST_TIERED} (KIP-1023); -1 if there is none. */
        EARLIEST_PENDING_UPLOAD,
        /** The client chose none; fails with {@code INVALID_REQUEST}. */
        UNSPECIFIED
    }

    /**
     * @param timestampMs epoch milliseconds, for {@link OffsetKind#TIMESTAMP}
     * @param topicId the only topic of this name to search, or null for any
     * @param isolation with {@code READ_COMMITTED}, a timestamp matches neither aborted records nor unstable ones
     */
    public record OffsetQuery(
            PartitionId partition,
            OffsetKind kind,
            long timestampMs,
            @Nullable UUID topicId,
            Isolation isolation) {}
    /**
     * @param offset -1 if no record matches a timestamp
     * @param leaderEpoch at most that of the record at the offset, or for {@link OffsetKind#LATEST} the current one; -1
     *     without an offset
     * @param match the record, if a query by timestamp found one
     */
    public record FoundOffset(long offset, int leaderEpoch, Optional<TimestampMatch> match) {
        public static final FoundOffset NONE = of(-1, -1);

        static FoundOffset of(long offset, int leaderEpoch) {
            return new FoundOffset(offset, leaderEpoch, Optional.empty());
        }

        static FoundOffset of(Optional<TimestampMatch> match) {
            return match.map(record -> new FoundOffset(record.offset(), record.leaderEpoch(), match))
                    .orElse(NONE);
        }
    }

    /**
     * @param topicId the only topic of this name to read, or null for any
     * @param offset the first offset; if empty, the log start offset or, with {@code fromLatest}, the high watermark
     * @param untilEnd complete the stream at the high watermark as of the request
     * @param isolation with {@code READ_COMMITTED}, the last stable offset takes the place of the high watermark
     */
    public record Subscribe(
            PartitionId partition,
            @Nullable UUID topicId,
            OptionalLong offset,
            boolean fromLatest,
            boolean untilEnd,
            Isolation isolation) {}
    /** The front end's side of a subscription. Calls are never concurrent, and not on an event loop. */
    public interface Subscriber {
        /**
         * Sends records, or if there are no batches a keep-alive with the next offset. The subscriber must release
         * {@code records}.
         *
         * @param fromOffset the first offset to send; the first batch may start before it
         * @return the offset from which the subscription continues, at least that after the last record sent;
         *     {@code fromOffset} if there was no memory to send any
         * @throws FailureException to fail the stream
         */
        long send(FetchedRecords records, long fromOffset) throws FailureException;
    }

    private final PartitionRouter router;
    private final MonotonicClock clock;
    private final FairExecutor responses;
    private final TimeLookups timeLookups = new TimeLookups();
    private final SubscriptionBudget subscriptions = new SubscriptionBudget(MAX_SUBSCRIPTIONS);
    private final AccessControl accessControl;
    private final Quotas quotas;
    private final Interception interception;
    private final FetchSessions sessions;
    /** @param executor runs subscribers; must not reject tasks */
    public FetchApi(
            PartitionRouter router,
            MonotonicClock clock,
            Executor executor,
            AccessControl accessControl,
            Quotas quotas,
            Interception interception,
            FetchSessions sessions) {
        this.sessions = sessions;
        this.interception = interception;
        this.accessControl = accessControl;
        this.quotas = quotas;
        this.router = router;
        this.clock = clock;
        this.responses = new FairExecutor(executor);
    }

    public List<LimitUsage> limits() {
        return List.of(subscriptions.usage());
    }

    /**
     * Fetches from partitions, long polling if they hold too little. Cancelling the request cancels the future. Fails
     * with {@code INVALID_REQUEST} for an invalid request.
     *
     * @param forwarding reads the partitions of other leaders; if null, they fail with {@code NOT_LEADER}
     * @return one result per partition, in order; the caller must release all {@link FetchedRecords}
     */
    public CompletableFuture<List<Result<FetchedRecords>>> fetch(
            RequestContext context, Request request, @Nullable Forwarding<Request, FetchedRecords> forwarding) {
        return Futures.attempt(() -> {
            request.validate(1);
            AuthorizedFetch.Reader reader =
                    forwarding == null ? this::readLocally : (attempt, allowed) -> read(attempt, allowed, forwarding);
            return interception.isEnabled() && !Interception.isForwarded(context)
                    ? new InterceptedFetch(interception, context, request)
                            .start(rest -> AuthorizedFetch.start(accessControl, context, rest, reader))
                    : AuthorizedFetch.start(accessControl, context, request, reader);
        });
    }

    /**
     * Like {@link #fetch(RequestContext, Request, Forwarding)}, within a fetch session. An incremental request fails
     * with {@code FETCH_SESSION_NOT_FOUND} if the client must send a full one. Only local reads without a barrier or
     * request faults get a session.
     *
     * @param request may have no partitions if it names a session
     * @return the response, which the caller must release
     */
    public CompletableFuture<Response> fetch(
            RequestContext context,
            Request request,
            Session session,
            @Nullable Forwarding<Request, FetchedRecords> forwarding) {
        return accessControl.serve(context, access -> {
            var inSession = new SessionFetch(sessions, accessControl, access, request, session);
            boolean allowsSession = forwarding == null && !request.linearizable() && !interception.isEnabled();
            if (!session.isIncremental() || !allowsSession) {
                inSession.close();
            }
            if (session.isIncremental()) {
                request.validate(0);
                return inSession.fetchIncrementally((partitions, generation) -> new DelayedFetch(
                                router, clock, meter(context), context, request, partitions, generation, session.id())
                        .start());
            }
            if (request.partitions().isEmpty() && session.id() != 0) {
                return CompletableFuture.completedFuture(new Response(0, List.of(), List.of()));
            }
            boolean opens = allowsSession && session.epoch() == Session.OPEN;
            return fetch(context, request, forwarding)
                    .thenApply(results ->
                            new Response(opens ? inSession.open(results) : 0, request.partitions(), results));
        });
    }

    private CompletableFuture<List<Result<FetchedRecords>>> readLocally(RequestContext context, Request request) {
        return DelayedFetch.full(router, clock, meter(context), context, request, Interception.isForwarded(context));
    }

    private Quotas.Meter meter(RequestContext context) {
        return quotas.meter(context, Quota.Direction.FETCH);
    }

    private CompletableFuture<List<Result<FetchedRecords>>> read(
            RequestContext context, Request request, Forwarding<Request, FetchedRecords> remote) {
        Map<Integer, List<Integer>> indexesByLeader = new TreeMap<>();
        for (int i = 0; i < request.partitions().size(); i++) {
            PartitionId id = request.partitions().get(i).id();
            int leaderId = request.preference().allowsFollower() && router.localMember(id) != null
                    ? ForwardedFetch.LOCAL
                    : remoteLeader(id).orElse(ForwardedFetch.LOCAL);
            indexesByLeader.computeIfAbsent(leaderId, _ -> new ArrayList<>()).add(i);
        }
        return indexesByLeader.size() == 1 && indexesByLeader.containsKey(ForwardedFetch.LOCAL)
                ? readLocally(context, request)
                : new ForwardedFetch(router, remote, clock, meter(context), context, request, indexesByLeader).start();
    }

    private OptionalInt remoteLeader(PartitionId partition) {
        return router.route(partition) instanceof PartitionRouter.Target.Remote remote
                ? OptionalInt.of(remote.leader().leaderId())
                : OptionalInt.empty();
    }

    /**
     * Streams one partition to the subscriber as records commit, until leadership is lost.
     *
     * @param fetches reads the partition if another broker leads it
     * @param offsets looks up its first and last offset there
     * @throws FailureException if the partition has no leader or this broker has too many subscriptions
     */
    public void subscribe(
            RequestContext context,
            Subscribe request,
            ResponseStream stream,
            Subscriber subscriber,
            Forwarding<Request, FetchedRecords> fetches,
            Forwarding<List<OffsetQuery>, FoundOffset> offsets)
            throws FailureException {
        Access access = accessControl.of(context);
        AccessWatch.Check mayRead = current -> current.require(
                AclOperation.READ, Resource.topic(request.partition().topic()));
        mayRead.verify(access);
        Executor executor = responses.forConnectionOf(context.memory());
        OptionalInt leader = remoteLeader(request.partition());
        // As a series of fetches, a subscription is subject to request faults.
        if (leader.isPresent() || interception.isEnabled()) {
            new ForwardedSubscription(this, router, fetches, executor, context, request, stream, subscriber)
                    .start(queries -> leader.isPresent()
                            ? offsets.forward(leader.getAsInt(), queries, context.timeoutNanos())
                            : listOffsets(context, queries, offsets));
            return;
        }
        PartitionReplica replica;
        try {
            replica = router.localLeader(request.partition());
        } catch (FailureException e) {
            throw PartitionSubscription.withPartition(e.failure(), request.partition());
        }
        Failure otherTopic = PartitionRouter.topicMismatch(replica, request.topicId());
        if (otherTopic != null) {
            throw PartitionSubscription.withPartition(otherTopic, request.partition());
        }
        Runnable release = subscriptions.admit(context.memory());
        new PartitionSubscription(
                        router, clock, meter(context), executor, replica, context, stream, subscriber, release)
                .start(request, onRevoked -> accessControl.watch(access, mayRead, onRevoked));
    }

    /**
     * @param queries 1 to 40,000
     * @param forwarding handles partitions led by other brokers; if null, they fail with {@code NOT_LEADER}
     * @return one offset per query, in order
     */
    public CompletableFuture<List<Result<FoundOffset>>> listOffsets(
            RequestContext context,
            List<OffsetQuery> queries,
            @Nullable Forwarding<List<OffsetQuery>, FoundOffset> forwarding) {
        return accessControl.serve(context, access -> {
            Failures.checkRange("the number of partitions", queries.size(), 1, 2 * MAX_PARTITIONS);
            return listOffsets(access, queries, forwarding);
        });
    }

    private CompletableFuture<List<Result<FoundOffset>>> listOffsets(
            Access access, List<OffsetQuery> queries, @Nullable Forwarding<List<OffsetQuery>, FoundOffset> forwarding) {
        RequestContext context = access.context();
        long timeoutNanos = context.timeoutNanos();
        long deadlineNanos = clock.nanos() + timeoutNanos;
        BooleanSupplier isAbandoned = () -> context.isCancelled() || clock.nanos() - deadlineNanos >= 0;
        Object connection = context.memory().shares();
        CompletableFuture<List<Result<FoundOffset>>> results = router.fanOut(
                queries,
                query -> router.route(
                        query.partition(),
                        access.denial(
                                AclOperation.DESCRIBE,
                                Resource.topic(query.partition().topic()))),
                forwarding,
                timeoutNanos,
                (query, replica, onValue, onFailure) -> {
                    Failure otherTopic = PartitionRouter.topicMismatch(replica, query.topicId());
                    if (otherTopic != null) {
                        onFailure.accept(otherTopic);
                        return;
                    }
                    Consumer<LogBoundary> find = boundary -> replica.offsetOf(
                            boundary, (offset, epoch) -> onValue.accept(FoundOffset.of(offset, epoch)), onFailure);
                    switch (query.kind()) {
                        case EARLIEST -> find.accept(LogBoundary.START);
                        case EARLIEST_LOCAL -> find.accept(LogBoundary.LOCAL_START);
                        case LATEST_TIERED -> find.accept(LogBoundary.LAST_TIERED);
                        case EARLIEST_PENDING_UPLOAD -> find.accept(LogBoundary.FIRST_PENDING_UPLOAD);
                        // A stale high watermark would let a consumer stop before an acknowledged record.
                        case LATEST ->
                            replica.awaitBarrier(
                                    deadlineNanos,
                                    () -> replica.bounds(
                                            bounds -> onValue.accept(FoundOffset.of(
                                                    bounds.endOffset(query.isolation()), bounds.leaderEpoch())),
                                            onFailure),
                                    onFailure);
                        case TIMESTAMP, MAX_TIMESTAMP -> {
                            var lookup = new TimeLookups.Lookup(
                                    replica,
                                    query.kind() == OffsetKind.TIMESTAMP
                                            ? OptionalLong.of(query.timestampMs())
                                            : OptionalLong.empty(),
                                    query.isolation(),
                                    isAbandoned,
                                    match -> onValue.accept(FoundOffset.of(match)),
                                    onFailure);
                            // Only a few lookups run at a time, so their ReadIndex rounds must not wait for a turn.
                            replica.whenReadable(() -> timeLookups.submit(connection, lookup), onFailure);
                        }
                        case UNSPECIFIED ->
                            onFailure.accept(Failures.invalid(
                                    "the query is empty; set earliest, latest, timestamp_ms or max_timestamp"));
                    }
                });
        context.onCancel(() -> timeLookups.purge(connection));
        return results;
    }

    /** The error for a failed {@link MemoryAccount#reserveResponse}. */
    public static Failure responseMemoryExhausted() {
        return Failures.throttled(
                "this broker or connection has too many unread responses; read them, or try again shortly");
    }
}
