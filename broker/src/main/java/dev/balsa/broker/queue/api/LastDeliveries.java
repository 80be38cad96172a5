package dev.balsa.broker.queue.api;

import dev.balsa.broker.api.access.Quotas;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.error.Futures;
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
 * <p>Before a last delivery, a broker reserves the member: it asks the other brokers to pause their deliveries to it,
 * and waits until the member has acknowledged what they have sent. The reservation ends when the member acknowledges
 * the last delivery. Of two brokers that reserve a member at once, the one with the lower id goes first. Thread-safe.
 */
public final class LastDeliveries {
    private static final Duration RENEWAL = MemberPause.LEASE.dividedBy(6);

    /**
     * After this time, a reservation goes on without a broker that does not respond, which would stop the partition.
     */
    private static final Duration UNREACHABLE_AFTER = Duration.ofSeconds(5);

    /** Calls {@link #onPause} of another broker. Every call ends within a bounded time. */
    public interface Peers {
        CompletableFuture<Boolean> pause(int brokerId, MemberPause request);
    }

    /** This broker's reservation of a member. The enclosing object guards its fields. */
    static final class Reservation {
        private final ShareSession session;
        private final long startNanos;
        private final Set<Integer> pausedBrokers = new TreeSet<>();
        private long endNanos;
        private boolean isDelivered;

        private Reservation(ShareSession session, long startNanos) {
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
    private final Map<ShareMember, Reservation> reservations = new HashMap<>();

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
        Reservation reservation = reservations.get(member);
        return pauses.isPaused(member) || (reservation != null && reservation.isDelivered);
    }

    /**
     * Reserves the member, and completes with the reservation if the last delivery may be sent now, or with null. The
     * reservation outlasts the request in either case, since the other brokers would otherwise keep a slow consumer
     * busy forever.
     *
     * @param brokers the other leaders of the group's partitions
     * @param lockMs the longest that the member can take to acknowledge their records
     */
    synchronized CompletableFuture<@Nullable Reservation> reserve(
            ShareSession session, Set<Integer> brokers, int lockMs) {
        if (isPaused(session.member()) || !session.reservationSchedule().mayReserve(clock.nanos())) {
            return CompletableFuture.completedFuture(null);
        }
        Reservation existing = reservations.get(session.member());
        Reservation reservation = existing != null && existing.session == session ? existing : begin(session);
        reservation.endNanos = clock.nanos() + TimeUnit.MILLISECONDS.toNanos(lockMs) + MemberPause.LEASE.toNanos();
        reservation.pausedBrokers.addAll(brokers);
        return pause(reservation, brokers)
                .thenApply(areReady -> areReady && !session.mayHaveUnpolledRecords(clock.nanos()) ? reservation : null);
    }

    private Reservation begin(ShareSession session) {
        abandon(session.member());
        Reservation reservation = new Reservation(session, clock.nanos());
        scheduleRenewal(reservation);
        reservations.put(session.member(), reservation);
        return reservation;
    }

    private CompletableFuture<Boolean> pause(Reservation reservation, Set<Integer> brokers) {
        var request = new MemberPause(reservation.session.member(), brokerId, ++sequence, true);
        boolean skipsUnreachable = clock.nanos() - reservation.startNanos >= UNREACHABLE_AFTER.toNanos();
        List<CompletableFuture<Boolean>> responses = new ArrayList<>();
        for (int broker : brokers) {
            responses.add(Futures.attempt(() -> peers.pause(broker, request)).exceptionally(_ -> skipsUnreachable));
        }
        return Futures.all(responses).thenApply(areReady -> !areReady.contains(false));
    }

    private void scheduleRenewal(Reservation reservation) {
        timer.schedule(() -> renew(reservation), RENEWAL.toNanos());
    }

    private synchronized void renew(Reservation reservation) {
        ShareMember member = reservation.session.member();
        if (reservations.get(member) != reservation) {
            return;
        }
        if (sessions.find(member) != reservation.session
                || clock.nanos() - reservation.endNanos >= 0
                || isAcknowledged(reservation)) {
            end(reservation);
        } else {
            var _ = pause(reservation, reservation.pausedBrokers);
            scheduleRenewal(reservation);
        }
    }

    private boolean isAcknowledged(Reservation reservation) {
        return reservation.isDelivered && !reservation.session.mayHaveUnpolledRecords(clock.nanos());
    }

    /**
     * Hands records to a session, unless a pause has begun since they were acquired.
     *
     * @param reservation needed if the records are a last delivery
     * @param toSession returns whether the session has taken them
     */
    synchronized boolean deliver(ShareMember member, @Nullable Reservation reservation, BooleanSupplier toSession) {
        if (isPaused(member)
                || (reservation != null && reservations.get(member) != reservation)
                || !toSession.getAsBoolean()) {
            return false;
        }
        if (reservation != null) {
            reservation.isDelivered = true;
        }
        return true;
    }

    /**
     * Ends the reservation if the member's latest request has acknowledged the last delivery, or has closed the
     * session.
     */
    synchronized void onRequest(ShareMember member) {
        Reservation reservation = reservations.get(member);
        if (reservation != null && (isAcknowledged(reservation) || sessions.find(member) != reservation.session)) {
            end(reservation);
        }
    }

    /** Ends the reservation, unless its last delivery is with the member. */
    synchronized void abandon(ShareMember member) {
        Reservation reservation = reservations.get(member);
        if (reservation != null && !reservation.isDelivered) {
            end(reservation);
        }
    }

    /** If a request is lost, the pause ends with its lease. */
    private void end(Reservation reservation) {
        reservations.remove(reservation.session.member());
        reservation.session.reservationSchedule().onReservationEnded(reservation.startNanos, clock.nanos());
        var request = new MemberPause(reservation.session.member(), brokerId, ++sequence, false);
        for (int broker : reservation.pausedBrokers) {
            var _ = Futures.attempt(() -> peers.pause(broker, request));
        }
    }
}
