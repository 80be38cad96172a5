package dev.balsa.broker.api.fetch;

import dev.balsa.broker.api.RequestContext;
import dev.balsa.broker.api.Result;
import dev.balsa.broker.api.access.Access;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.broker.partition.fetch.Isolation;
import dev.balsa.broker.security.access.AclOperation;
import dev.balsa.broker.security.access.Resource;
import dev.balsa.broker.security.access.SecurityImage;
import dev.balsa.common.error.ErrorReason;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One client's fetch session (KIP-227). It holds only partitions that its principal may read: a denial ends it, and the
 * full request that follows reports the denial. Thread-safe.
 */
final class FetchSession {
    /** The request, slot and watch of a partition, with their entries in collections. */
    private static final int PARTITION_BYTES = 480;

    private static final int SESSION_BYTES = 1_024;

    /** Only requests that agree in all of these can use a session. */
    record Owner(
            String principal,
            String listener,
            String host,
            String clientId,
            Isolation isolation,
            boolean allowsFollower,
            int version) {
        static Owner of(RequestContext context, FetchApi.Request request, FetchApi.Session session) {
            return new Owner(
                    context.principal().name(),
                    context.listener(),
                    context.clientHost(),
                    context.clientId(),
                    request.isolation(),
                    request.preference().allowsFollower(),
                    session.version());
        }

        /** A client may close its session whatever the options of that request. */
        boolean isSameClient(Owner other) {
            return principal.equals(other.principal)
                    && listener.equals(other.listener)
                    && host.equals(other.host)
                    && clientId.equals(other.clientId);
        }
    }

    final Owner owner;
    final WatchedPartitions partitions;
    private int nextEpoch = 1;
    private int longestTopicChars;
    /** The ACLs under which all partitions are allowed. */
    private @Nullable SecurityImage authorized;

    /** Continues from the response to a full request. */
    FetchSession(Owner owner, List<FetchApi.Partition> requested, List<Result<FetchedRecords>> results) {
        this.owner = owner;
        this.partitions = new WatchedPartitions(owner.isolation(), owner.allowsFollower());
        update(requested, List.of());
        for (int i = 0; i < requested.size(); i++) {
            partitions.report(requested.get(i), results.get(i));
        }
    }

    static FailureException notFound(String cause) {
        return new FailureException(ErrorReason.FETCH_SESSION_NOT_FOUND, cause + "; send a full fetch request");
    }

    /**
     * Applies an incremental request.
     *
     * @return as {@link WatchedPartitions#update}
     * @throws FailureException if the session must be closed
     */
    synchronized int advance(Access access, List<FetchApi.Partition> changed, FetchApi.Session request)
            throws FailureException {
        if (request.epoch() != nextEpoch) {
            throw notFound("the fetch session expected epoch " + nextEpoch + ", not " + request.epoch());
        }
        authorize(access);
        for (FetchApi.Partition partition : changed) {
            authorize(access, partition.id());
        }
        nextEpoch = nextEpoch == Integer.MAX_VALUE ? 1 : nextEpoch + 1;
        return update(changed, request.forgotten());
    }

    private int update(List<FetchApi.Partition> changed, List<PartitionId> forgotten) {
        for (FetchApi.Partition partition : changed) {
            longestTopicChars =
                    Math.max(longestTopicChars, partition.id().topic().length());
        }
        return partitions.update(changed, forgotten);
    }

    /** Checks all partitions, unless the ACLs are those of the previous check. */
    synchronized void authorize(Access access) throws FailureException {
        if (access.isRestricted() && !access.security().isSameAs(authorized)) {
            for (PartitionId partition : partitions.ids()) {
                authorize(access, partition);
            }
            authorized = access.security();
        }
    }

    static void authorize(Access access, PartitionId partition) throws FailureException {
        Resource topic = Resource.topic(partition.topic());
        access.logIfNotGranted(AclOperation.READ, topic);
        if (!access.allows(AclOperation.READ, topic)) {
            throw notFound("the fetch session has a topic that its principal may not read");
        }
    }

    /** An upper bound of the heap that the session takes. */
    synchronized long sizeBytes() {
        return SESSION_BYTES
                + 2L * owner.clientId().length()
                + partitions.size() * (PARTITION_BYTES + 4L * longestTopicChars);
    }
}
