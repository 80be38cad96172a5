package dev.balsa.broker.queue.api;

import dev.balsa.broker.api.Futures;
import dev.balsa.broker.api.access.Quotas;
import dev.balsa.broker.error.FailureException;
import dev.balsa.raft.runtime.MonotonicClock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a record's last delivery apart from the records of other brokers. Kafka's consumer merges the responses of all
 * brokers into one poll, and an application often fails a whole poll because of one record.
 *
 * <p>Before a last delivery, a broker claims the member: it asks the other brokers to pause their deliveries to it, and
 * waits until the member has acknowledged what they have sent. The claim ends when the member acknowledges the last
 * delivery. Of two brokers that claim a member at once, the one with the lower id goes first. Thread-safe.
 */
public final class LastDeliveries {
    private static final Duration RENEWAL = MemberPause.LEASE.dividedBy(6);

    /** After this time, a claim goes on without a broker that does not respond, which would stop the partition. */
    private static final Duration UNREACHABLE_AFTER = Duration.ofSeconds(5);

    /** Calls {@link #onPause} of another broker. Every call ends within a bounded time. */
    public interface Peers {
        CompletableFuture<Boolean> pause(int brokerId, MemberPause request);
    }

    /** This broker's claim on a member. The enclosing object guards its fields. */
    static final class Claim {
        private final ShareSession session;
        private final long startNanos;
        private final Set<Integer> pausedBrokers = new TreeSet<>();
        private long endNanos;
        private boolean isDelivered;

        private Claim(ShareSession session, long startNanos) {
            this.session = session;
            this.startNanos = startNanos;
        }
    }

    private final int brokerId;
    private final ShareSessions sessions;
    private final Peers peers;
    private final MonotonicClock clock;
    private final Quotas.Timer timer;
    private final MemberPauses pauses;

    /** At most one for each session. */
    private final Map<ShareMember, Claim> claims = new HashMap<>();

    private long sequence;
    private boolean isSweeping;

    public LastDeliveries(int brokerId, ShareSessions sessions, Peers peers, MonotonicClock clock, Quotas.Timer timer) {
        this.brokerId = brokerId;
        this.sessions = sessions;
        this.peers = peers;
        this.clock = clock;
        this.timer = timer;
        this.pauses = new MemberPauses(clock, sessions.account());
    }

    /**
     * Serves another broker. Returns whether the request is in effect and the member has no records left to poll.
     *
     * @throws FailureException {@code LIMIT_EXCEEDED} without memory for the request
     */
    synchronized boolean onPause(MemberPause request) throws FailureException {
        if (!pauses.apply(request)) {
            return false;
        }
        if (!isSweeping) {
            sweep();
        }
        if (request.isPaused() && request.brokerId() < brokerId) {
            abandon(request.member());
        }
        ShareSession session = sessions.find(request.member());
        return session == null || !session.mayHaveUnpolledRecords(clock.nanos());
    }

    private synchronized void sweep() {
        isSweeping = !pauses.isEmpty();
        if (isSweeping) {
            timer.schedule(this::sweep, MemberPause.LEASE.toNanos());
        }
    }

    /** Whether deliveries to the member are paused, because a last delivery is pending or in flight. */
    synchronized boolean isPaused(ShareMember member) {
        Claim claim = claims.get(member);
        return pauses.isPaused(member) || (claim != null && claim.isDelivered);
    }

    /**
     * Claims the member, and completes with the claim if the last delivery may be sent now, or with null. The claim
     * outlasts the request in either case, since the other brokers would otherwise keep a slow consumer busy forever.
     *
     * @param brokers the other leaders of the group's partitions
     * @param lockMs the longest that the member can take to acknowledge their records
     */
    synchronized CompletableFuture<@Nullable Claim> claim(ShareSession session, Set<Integer> brokers, int lockMs) {
        if (isPaused(session.member()) || !session.claimSchedule().mayClaim(clock.nanos())) {
            return CompletableFuture.completedFuture(null);
        }
        Claim existing = claims.get(session.member());
        Claim claim = existing != null && existing.session == session ? existing : begin(session);
        claim.endNanos = clock.nanos() + TimeUnit.MILLISECONDS.toNanos(lockMs) + MemberPause.LEASE.toNanos();
        claim.pausedBrokers.addAll(brokers);
        return pause(claim, brokers)
                .thenApply(areReady -> areReady && !session.mayHaveUnpolledRecords(clock.nanos()) ? claim : null);
    }

    private Claim begin(ShareSession session) {
        abandon(session.member());
        Claim claim = new Claim(session, clock.nanos());
        scheduleRenewal(claim);
        claims.put(session.member(), claim);
        return claim;
    }

    private CompletableFuture<Boolean> pause(Claim claim, Set<Integer> brokers) {
        var request = new MemberPause(claim.session.member(), brokerId, ++sequence, true);
        boolean skipsUnreachable = clock.nanos() - claim.startNanos >= UNREACHABLE_AFTER.toNanos();
        List<CompletableFuture<Boolean>> responses = new ArrayList<>();
        for (int broker : brokers) {
            responses.add(Futures.attempt(() -> peers.pause(broker, request)).exceptionally(_ -> skipsUnreachable));
        }
        return Futures.all(responses).thenApply(areReady -> !areReady.contains(false));
    }

    private void scheduleRenewal(Claim claim) {
        timer.schedule(() -> renew(claim), RENEWAL.toNanos());
    }

    private synchronized void renew(Claim claim) {
        ShareMember member = claim.session.member();
        if (claims.get(member) != claim) {
            return;
        }
        if (sessions.find(member) != claim.session || clock.nanos() - claim.endNanos >= 0 || isAcknowledged(claim)) {
            end(claim);
        } else {
            var _ = pause(claim, claim.pausedBrokers);
            scheduleRenewal(claim);
        }
    }

    private boolean isAcknowledged(Claim claim) {
        return claim.isDelivered && !claim.session.mayHaveUnpolledRecords(clock.nanos());
    }

    /**
     * Hands records to a session, unless a pause has begun since they were acquired.
     *
     * @param claim needed if the records are a last delivery
     * @param toSession returns whether the session has taken them
     */
    synchronized boolean deliver(ShareMember member, @Nullable Claim claim, BooleanSupplier toSession) {
        if (isPaused(member) || (claim != null && claims.get(member) != claim) || !toSession.getAsBoolean()) {
            return false;
        }
        if (claim != null) {
            claim.isDelivered = true;
        }
        return true;
    }

    /** Ends the claim if the member's latest request has acknowledged the last delivery, or has closed the session. */
    synchronized void onRequest(ShareMember member) {
        Claim claim = claims.get(member);
        if (claim != null && (isAcknowledged(claim) || sessions.find(member) != claim.session)) {
            end(claim);
        }
    }

    /** Ends the claim, unless its last delivery is with the member. */
    synchronized void abandon(ShareMember member) {
        Claim claim = claims.get(member);
        if (claim != null && !claim.isDelivered) {
            end(claim);
        }
    }

    /** If a request is lost, the pause ends with its lease. */
    private void end(Claim claim) {
        claims.remove(claim.session.member());
        claim.session.claimSchedule().onClaimEnded(claim.startNanos, clock.nanos());
        var request = new MemberPause(claim.session.member(), brokerId, ++sequence, false);
        for (int broker : claim.pausedBrokers) {
            var _ = Futures.attempt(() -> peers.pause(broker, request));
        }
    }
}
