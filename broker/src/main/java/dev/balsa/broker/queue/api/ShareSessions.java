package dev.balsa.broker.queue.api;

import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.limit.FairShares;
import dev.balsa.broker.limit.HeapAccount;
import dev.balsa.broker.limit.Holder;
import dev.balsa.broker.limit.Limit;
import dev.balsa.broker.limit.LimitUsage;
import dev.balsa.broker.security.access.Principal;
import dev.balsa.common.error.ErrorReason;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the share sessions of a broker within a memory budget. A session lasts until its client closes it or
 * disconnects, and is never evicted for another. Thread-safe.
 */
public final class ShareSessions {
    /** The key in {@link Failure#metadata} that is set if the session exists, but the request has a wrong epoch. */
    public static final String EXPECTED_EPOCH = "expected_epoch";

    /** Clients use one. */
    static final int MAX_PER_CONNECTION = 64;

    private static final int SESSION_BYTES = 1_024;
    private static final int PARTITION_BYTES = 256;

    /** The sessions of one client connection. */
    public static final class Connection {
        private final Set<ShareMember> keys = new LinkedHashSet<>();
    }

    private record Cached(ShareSession session, Connection owner, int nextEpoch, long sizeBytes) {}

    private final HeapAccount account;
    private final Map<ShareMember, Cached> sessions = new HashMap<>();
    private final FairShares principals = new FairShares();
    private final boolean hasAuthorization;
    private long rejections;

    /**
     * @param account new sessions may fill half of it, and established ones the rest
     * @param hasAuthorization if false, no share limits anonymous clients
     */
    public ShareSessions(HeapAccount account, boolean hasAuthorization) {
        this.hasAuthorization = hasAuthorization;
        this.account = account;
    }

    public synchronized LimitUsage usage() {
        return new LimitUsage(Limit.SHARE_SESSIONS, account.usedBytes(), account.limitBytes() / 2, rejections)
                .heldBy(principals.largest(account.limitBytes() / 2 - account.usedBytes()));
    }

    HeapAccount account() {
        return account;
    }

    synchronized @Nullable ShareSession find(ShareMember member) {
        Cached cached = sessions.get(member);
        return cached == null ? null : cached.session();
    }

    /** Applies a request to its session. A failure changes nothing. */
    synchronized ShareSession.Iteration begin(Connection connection, Principal principal, ShareFetchApi.Request request)
            throws FailureException {
        ShareMember key = new ShareMember(request.group(), principal.name(), request.member());
        Cached cached = sessions.get(key);
        if (request.epoch() == ShareFetchApi.OPEN) {
            return open(key, cached, connection, request);
        }
        if (cached == null) {
            throw new FailureException(
                    ErrorReason.FETCH_SESSION_NOT_FOUND, "the member has no share session; open one with epoch 0");
        }
        if (request.epoch() == ShareFetchApi.CLOSE) {
            return remove(key).close();
        }
        if (request.epoch() != cached.nextEpoch()) {
            throw Failure.of(
                            ErrorReason.FETCH_SESSION_NOT_FOUND,
                            "the share session expects epoch " + cached.nextEpoch() + "; open it again with epoch 0")
                    .with(EXPECTED_EPOCH, Integer.toString(cached.nextEpoch()))
                    .toException();
        }
        return update(key, cached, cached.owner(), request);
    }

    /** A session that starts again keeps its records, and moves to the new connection before the old one is closed. */
    private ShareSession.Iteration open(
            ShareMember key, @Nullable Cached cached, Connection connection, ShareFetchApi.Request request)
            throws FailureException {
        if (connection.keys.size() >= MAX_PER_CONNECTION && !connection.keys.contains(key)) {
            throw reject("this connection already has " + MAX_PER_CONNECTION + " share sessions");
        }
        if (cached == null && account.usedBytes() >= account.limitBytes() / 2) {
            throw reject("this broker has no memory for another share session");
        }
        if (cached == null
                && !principals.admits(holder(key), SESSION_BYTES, account.limitBytes() / 2 - account.usedBytes())) {
            throw reject("this principal uses its fair share of the memory for share sessions");
        }
        Cached previous = cached == null ? new Cached(new ShareSession(key), connection, 0, 0) : cached;
        ShareSession.Iteration iteration = update(key, previous, connection, request);
        previous.owner().keys.remove(key);
        connection.keys.add(key);
        return iteration;
    }

    private ShareSession.Iteration update(
            ShareMember key, Cached previous, Connection owner, ShareFetchApi.Request request) throws FailureException {
        ShareSession session = previous.session();
        long growthBytes = sizeBytes(session.sizeWith(request.added())) - previous.sizeBytes();
        if (growthBytes > 0
                && (growthBytes > account.freeBytes()
                        || !principals.admits(holder(key), growthBytes, account.freeBytes()))) {
            throw reject("this broker has no memory for further partitions of share sessions");
        }
        ShareSession.Iteration iteration = session.begin(request);
        long sizeBytes = sizeBytes(session.sizeWith(List.of()));
        account.add(sizeBytes - previous.sizeBytes());
        principals.add(holder(key), sizeBytes - previous.sizeBytes());
        int nextEpoch = request.epoch() == Integer.MAX_VALUE ? 1 : request.epoch() + 1;
        sessions.put(key, new Cached(session, owner, nextEpoch, sizeBytes));
        return iteration;
    }

    private String holder(ShareMember key) {
        return hasAuthorization ? Holder.of(key.principal(), "").name() : key.principal();
    }

    private static long sizeBytes(int partitions) {
        return SESSION_BYTES + (long) PARTITION_BYTES * partitions;
    }

    private FailureException reject(String cause) {
        rejections++;
        return Limit.SHARE_SESSIONS.failure(ErrorReason.LIMIT_EXCEEDED, cause).toException();
    }

    synchronized List<ShareSession> close(Connection connection) {
        List<ShareSession> closed =
                List.copyOf(connection.keys).stream().map(this::remove).toList();
        closed.forEach(ShareSession::close);
        return closed;
    }

    private ShareSession remove(ShareMember key) {
        Cached removed = Objects.requireNonNull(sessions.remove(key));
        removed.owner().keys.remove(key);
        account.add(-removed.sizeBytes());
        principals.add(holder(key), -removed.sizeBytes());
        return removed.session();
    }
}
