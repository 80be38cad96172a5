package dev.balsa.broker.queue.api;

import dev.balsa.broker.api.Failures;
import dev.balsa.broker.api.RequestContext;
import dev.balsa.broker.api.Result;
import dev.balsa.broker.api.access.AccessControl;
import dev.balsa.broker.api.access.Quotas;
import dev.balsa.broker.api.intercept.Interception;
import dev.balsa.broker.api.routing.PartitionRouter;
import dev.balsa.broker.coordinator.group.decide.GroupName;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.metadata.MetadataSource;
import dev.balsa.broker.queue.leader.AcquiredRange;
import dev.balsa.broker.queue.leader.QueueAck;
import dev.balsa.broker.security.access.AclOperation;
import dev.balsa.broker.security.access.Resource;
import dev.balsa.raft.runtime.MonotonicClock;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import org.jspecify.annotations.Nullable;

/**
 * Acquires and acknowledges records within a share session (KIP-932), in the partitions that this broker leads. The
 * principal and the member id take the place of receipts. As in Kafka, the id need not belong to a member of the group.
 * Thread-safe.
 */
public final class ShareFetchApi {
    /** The epoch that opens a session, or starts the member's session again. */
    public static final int OPEN = 0;
    /** The epoch that closes a session, and releases the records that the request does not acknowledge. */
    public static final int CLOSE = -1;

    private static final int MAX_MEMBER_ID_CHARS = 36;

    public record Partition(UUID topicId, int index) {}

    /**
     * What a request may acquire. Larger values than these are capped.
     *
     * @param maxRecords up to 10,000; 0 acquires nothing
     * @param maxBytes up to 8 MiB; the first batch may exceed it
     * @param maxWaitMs how long to wait for the first record, at most; up to 30,000
     * @param isRecordLimit never exceed {@code maxRecords}, not even to end at a batch boundary
     */
    public record Bounds(int maxRecords, int maxBytes, int maxWaitMs, boolean isRecordLimit) {
        public static final Bounds NONE = new Bounds(0, 0, 0, false);

        public Bounds {
            maxRecords = Math.clamp(maxRecords, 0, 10_000);
            maxBytes = Math.clamp(maxBytes, 1, 8 << 20);
            maxWaitMs = Math.clamp(maxWaitMs, 0, 30_000);
        }
    }

    /**
     * @param epoch {@link #OPEN}, {@link #CLOSE}, or from 1 the number of the request within its session
     * @param added the partitions that join the session, unless they are also {@code forgotten}
     * @param acks in a deterministic order; a failure stands for acknowledgements that the front end found malformed
     */
    public record Request(
            String group,
            String member,
            int epoch,
            List<Partition> added,
            List<Partition> forgotten,
            Map<Partition, Result<List<QueueAck>>> acks,
            Bounds bounds) {}

    /**
     * @param ackFailure the error of the first acknowledgement that failed; the others take effect
     * @param batches exactly the acquired records
     */
    public record Outcome(
            Partition partition,
            @Nullable Failure ackFailure,
            @Nullable Failure fetchFailure,
            List<AcquiredRange> acquired,
            List<ByteBuffer> batches) {}

    /**
     * @param outcomes of the partitions that the request adds or acknowledges, and of those with records or an error
     * @param lockMs for how long acquired and renewed records are locked
     */
    public record Response(List<Outcome> outcomes, int lockMs) {}

    /** @param timer must drop cancelled tasks at once */
    public record Dependencies(
            MetadataSource metadata,
            PartitionRouter router,
            AccessControl access,
            Quotas quotas,
            Interception interception,
            LastDeliveries lastDeliveries,
            MonotonicClock clock,
            ScheduledExecutorService timer) {}

    private final Dependencies dependencies;
    private final ShareSessions sessions;

    public ShareFetchApi(Dependencies dependencies, ShareSessions sessions) {
        this.dependencies = dependencies;
        this.sessions = sessions;
    }

    /**
     * Acknowledges records and then acquires others. Completes after both are committed, even if the request is
     * cancelled, which only undoes its acquisitions. Fails as a whole with {@code GROUP_AUTHORIZATION_FAILED},
     * {@code INVALID_REQUEST}, {@code LIMIT_EXCEEDED}, or {@code FETCH_SESSION_NOT_FOUND}; see
     * {@link ShareSessions#EXPECTED_EPOCH}.
     *
     * @param connection owns a session that the request opens, until it is passed to {@link #disconnect}
     */
    public CompletableFuture<Response> serve(
            RequestContext context, ShareSessions.Connection connection, Request request) {
        return dependencies.access().serve(context, access -> {
            access.require(AclOperation.READ, Resource.group(request.group()));
            validate(request);
            ShareSession.Iteration iteration = sessions.begin(connection, context.principal(), request);
            dependencies.lastDeliveries().onRequest(iteration.session().member());
            if (!request.forgotten().isEmpty()) {
                // No further fetch may come that would end the reservation.
                dependencies.lastDeliveries().abandon(iteration.session().member());
            }
            CompletableFuture<Response> served = dependencies.interception().isEnabled()
                    ? new InterceptedShareFetch(dependencies, access, iteration, request).start()
                    : new ShareFetch(dependencies, access, iteration, request).start();
            return request.epoch() != CLOSE
                    ? served
                    : served.handle((_, _) -> iteration.session())
                            .thenCompose(session -> release(session, false))
                            .thenCompose(_ -> served);
        });
    }

    private static void validate(Request request) throws FailureException {
        GroupName.check(request.group());
        Failures.checkRange("the length of the member id", request.member().length(), 1, MAX_MEMBER_ID_CHARS);
        if (request.epoch() == OPEN && !request.acks().isEmpty()) {
            throw FailureException.invalid(
                    "the request that opens a share session cannot acknowledge records; send them with the next");
        }
    }

    /**
     * Closes the sessions of a lost connection, and releases their records. With key order the locks run out instead,
     * since the consumer may still be working.
     */
    public void disconnect(ShareSessions.Connection connection) {
        for (ShareSession session : sessions.close(connection)) {
            dependencies.lastDeliveries().onRequest(session.member());
            var _ = release(session, true);
        }
    }

    /** Serves {@link LastDeliveries.Peers#pause}. */
    CompletableFuture<Boolean> pauseForPeer(MemberPause request) {
        return Futures.of(() -> dependencies.lastDeliveries().onPause(request));
    }

    /** Never fails: the next leader releases the records too, and otherwise their locks expire. */
    private CompletableFuture<?> release(ShareSession session, boolean mayBeWorking) {
        List<CompletableFuture<Boolean>> releases = new ArrayList<>();
        for (Partition partition : session.deliveredFrom()) {
            releases.add(Futures.attempt(() -> {
                        var target = SharePartition.find(dependencies, session.group(), partition);
                        return target.queues().releaseHolder(target.queueId(), session.holder(), mayBeWorking);
                    })
                    .handle((_, thrown) -> thrown == null));
        }
        return Futures.all(releases);
    }
}
