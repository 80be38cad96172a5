package dev.balsa.client.queue;

import dev.balsa.client.BalsaException;
import dev.balsa.proto.v1.AcknowledgeType;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The deliveries of a worker, from their arrival until their outcome is confirmed. Has no clock, I/O or locking. The
 * owner calls {@link #advance} after each change, and periodically.
 */
final class HeldRecords {
    /** The prefetch is what the handlers finish in this time and two round trips. */
    private static final double PREFETCH_MS = 50;

    private static final double MAX_PREFETCH_MS = 500;
    /** From this round-trip time on, the size of a request limits the rate. */
    private static final double LONG_LINK_MS = 20;

    private static final int LONG_LINK_PREFETCH = 1_000;

    private static final long MAX_WAITING_MS = 1_000;
    private static final int MAX_UNCONFIRMED = 1_000;
    private static final long LAPSE_REPORT_INTERVAL_MS = 10_000;

    private final int concurrency;
    private final long retryForMs;
    private final Set<Held> all = new LinkedHashSet<>();
    private final Deque<Held> waiting = new ArrayDeque<>();
    /** Deliveries with {@code run_alone} that wait until {@link #alone} has ended. */
    private final Deque<Held> waitingToRunAlone = new ArrayDeque<>();
    /** Until their RETURN has been tried once, a Receive could take them again and use up a delivery. */
    private final Set<Held> returning = new HashSet<>();

    private final List<Outgoing> unsent = new ArrayList<>();
    private final List<Outgoing> retries = new ArrayList<>();
    private int running;
    private boolean requesting;
    private boolean stopping;
    /** A moving average; negative while unknown. */
    private double handlerMs = -1;

    private double roundTripMs;

    private @Nullable Held alone;
    private Isolation isolation = Isolation.NONE;
    private long isolationTimeoutAtMs;
    private int lapsed;
    private long reportLapsesAtMs = Long.MIN_VALUE;

    /** The steps of {@link #alone}. In all but the first, no other record is received or started. */
    private enum Isolation {
        /** There is no such record, or it has been running for a lock duration. */
        NONE,
        /** The other records end and their outcomes are confirmed, for up to a lock duration. */
        DRAINING,
        /** START is not confirmed yet. */
        STARTING,
        READY,
        /** Lasts until the outcome is confirmed, because a crash would dead-letter the record until then. */
        ENDING
    }

    static final class Held {
        final Delivery delivery;
        private final long receivedAtMs;
        private long lockMs;
        private long lockedAtMs;
        private boolean started;
        private boolean finished;
        private boolean lost;

        private Held(Delivery delivery, long lockedAtMs, long nowMs) {
            this.delivery = delivery;
            this.receivedAtMs = nowMs;
            this.lockMs = delivery.lockDuration().toMillis();
            this.lockedAtMs = lockedAtMs;
        }

        /** The last tenth of the lock is a margin for clocks that run at different rates. */
        private boolean mayHaveExpired(long nowMs) {
            return nowMs >= lockedAtMs + lockMs - lockMs / 10;
        }
    }

    /** @param sinceMs a time before the first attempt was sent */
    record Outgoing(Held held, Acknowledgement acknowledgement, long sinceMs) {}

    HeldRecords(int concurrency, long retryForMs) {
        this.concurrency = concurrency;
        this.retryForMs = retryForMs;
    }

    /** Returns how many records to receive; 0 until a request is worthwhile. */
    int demand() {
        if (isolation != Isolation.NONE || !returning.isEmpty()) {
            return 0;
        }
        int maxPrefetch = Math.max(roundTripMs < LONG_LINK_MS ? 32 : LONG_LINK_PREFETCH, 4 * concurrency);
        double prefetchMs = Math.min(MAX_PREFETCH_MS, PREFETCH_MS + 2 * roundTripMs);
        int prefetch = handlerMs < 0 ? 0 : (int) Math.min(maxPrefetch, concurrency * prefetchMs / handlerMs);
        int unfinished = running + waiting.size();
        int room = concurrency + prefetch - unfinished;
        return room > prefetch / 4 && all.size() - unfinished < MAX_UNCONFIRMED ? room : 0;
    }

    /** The estimate rises slowly and falls at once, so that a broker's pause does not look like distance. */
    void onRoundTrip(long elapsedMs) {
        roundTripMs = Math.max(0, Math.min((double) elapsedMs, roundTripMs + LONG_LINK_MS / 4));
    }

    /** Returns the demand for a request that is in flight until {@link #endRequest}. */
    int beginRequest() {
        requesting = true;
        return demand();
    }

    void endRequest() {
        requesting = false;
    }

    /** From now on, records that have not started are returned. */
    void stop() {
        stopping = true;
    }

    int size() {
        return all.size();
    }

    boolean canStart() {
        return isolation == Isolation.READY || !waiting.isEmpty();
    }

    boolean hasUnsent() {
        return !unsent.isEmpty();
    }

    void add(QueueCalls.Received received, long nowMs) {
        Held held = new Held(received.delivery(), received.lockedAtMs(), nowMs);
        all.add(held);
        (received.runAlone() ? waitingToRunAlone : waiting).add(held);
    }

    /** Returns the records that must not start to the broker, and takes the next step of a record that runs alone. */
    void advance(long nowMs) {
        if (alone == null && !waitingToRunAlone.isEmpty()) {
            alone = waitingToRunAlone.remove();
            isolate(Isolation.DRAINING, alone, nowMs);
        }
        if (isolation == Isolation.ENDING && nowMs >= isolationTimeoutAtMs) {
            isolation = Isolation.NONE;
        }
        while (!waiting.isEmpty() && mustReturn(waiting.element(), MAX_WAITING_MS, nowMs)) {
            giveBack(waiting.remove(), nowMs);
        }
        while (!waitingToRunAlone.isEmpty()
                && mustReturn(waitingToRunAlone.element(), waitingToRunAlone.element().lockMs, nowMs)) {
            giveBack(waitingToRunAlone.remove(), nowMs);
        }
        if (alone != null && !alone.started && !alone.finished) {
            prepareAlone(alone, nowMs);
        }
    }

    private boolean mustReturn(Held held, long maxWaitingMs, long nowMs) {
        if (stopping || isolation != Isolation.NONE || held.mayHaveExpired(nowMs)) {
            return true;
        }
        if (nowMs - held.receivedAtMs < maxWaitingMs) {
            return false;
        }
        handlerMs = -1;
        // A request in flight would receive the record again.
        return !requesting;
    }

    private void prepareAlone(Held held, long nowMs) {
        boolean hasDrained =
                isolation == Isolation.DRAINING && !requesting && (all.size() == 1 || nowMs >= isolationTimeoutAtMs);
        if (stopping || held.mayHaveExpired(nowMs) || (hasDrained && running == concurrency)) {
            giveBack(held, nowMs);
        } else if (hasDrained) {
            isolation = Isolation.STARTING;
            unsent.add(new Outgoing(held, Acknowledgement.start(held.delivery.receipt()), nowMs));
        }
    }

    private void isolate(Isolation step, Held held, long nowMs) {
        isolation = step;
        isolationTimeoutAtMs = nowMs + held.lockMs;
    }

    private void giveBack(Held held, long nowMs) {
        if (held.mayHaveExpired(nowMs)) {
            lapsed++;
        }
        if (held.equals(alone)) {
            isolate(Isolation.ENDING, held, nowMs);
        }
        handlerMs = -1;
        held.finished = true;
        returning.add(held);
        unsent.add(new Outgoing(held, Acknowledgement.giveBack(held.delivery.receipt()), nowMs));
    }

    /** Returns a record that is certainly locked, for a handler that starts at once; null if there is none. */
    @Nullable
    Held start(long nowMs) {
        advance(nowMs);
        Held held = isolation == Isolation.READY ? alone : waiting.poll();
        if (held != null) {
            running++;
            held.started = true;
            if (held.equals(alone)) {
                isolate(Isolation.ENDING, held, nowMs);
            }
        }
        return held;
    }

    void finish(Held held, Acknowledgement outcome, long startedAtMs, long nowMs) {
        running--;
        long tookMs = nowMs - startedAtMs;
        handlerMs = handlerMs < 0 ? (double) tookMs : handlerMs + (tookMs - handlerMs) / 8;
        held.finished = true;
        // Also after a failed renewal: an ACCEPT succeeds until the record is delivered again.
        unsent.add(new Outgoing(held, outcome, nowMs));
    }

    /** Returns the outcomes, returns and starts that have not been tried yet. */
    List<Outgoing> takeUnsent() {
        List<Outgoing> taken = List.copyOf(unsent);
        unsent.clear();
        return taken;
    }

    /** Returns the renewals that are due, and the retries. */
    List<Outgoing> takeDue(long nowMs) {
        List<Outgoing> due = new ArrayList<>();
        for (Held held : all) {
            if (!held.finished && !held.lost && nowMs >= held.lockedAtMs + held.lockMs / 3) {
                due.add(new Outgoing(held, Acknowledgement.renew(held.delivery.receipt()), nowMs));
            }
        }
        due.addAll(retries);
        retries.clear();
        return due;
    }

    /** Returns how many records were returned because their locks may have expired, or 0 if it is too soon to ask. */
    int takeLapsed(long nowMs) {
        if (lapsed == 0 || nowMs < reportLapsesAtMs) {
            return 0;
        }
        int count = lapsed;
        lapsed = 0;
        reportLapsesAtMs = nowMs + LAPSE_REPORT_INTERVAL_MS;
        return count;
    }

    /**
     * Applies the result of an attempt, and returns whether to report the lost lock of a record that has started.
     *
     * @param lockMs from the response
     */
    boolean settle(Outgoing sent, @Nullable BalsaException error, int lockMs, long nowMs) {
        Held held = sent.held();
        if (sent.acknowledgement().isRenewal()) {
            // The record's own outcome may have overtaken the renewal.
            return !held.finished && settleRenewal(sent, error, lockMs, nowMs);
        }
        returning.remove(held);
        if (error != null && QueueCalls.shouldRetry(error) && nowMs - sent.sinceMs() < retryForMs) {
            retries.add(sent);
            return false;
        }
        all.remove(held);
        if (held.equals(alone)) {
            alone = null;
            isolation = Isolation.NONE;
        }
        return error != null && held.started && !held.lost;
    }

    private boolean settleRenewal(Outgoing sent, @Nullable BalsaException error, int lockMs, long nowMs) {
        Held held = sent.held();
        boolean isStart = sent.acknowledgement().message().getType() == AcknowledgeType.ACKNOWLEDGE_TYPE_START;
        if (error == null) {
            if (sent.sinceMs() >= held.lockedAtMs) {
                held.lockedAtMs = sent.sinceMs();
                held.lockMs = lockMs;
            }
            if (isStart) {
                isolation = Isolation.READY;
            }
        } else if (QueueCalls.shouldRetry(error)) {
            if (isStart) {
                retries.add(sent);
            }
        } else if (held.started) {
            held.lost = true;
            return true;
        } else {
            // A RETURN still saves the delivery, unless the record has been delivered again.
            waiting.remove(held);
            waitingToRunAlone.remove(held);
            giveBack(held, nowMs);
        }
        return false;
    }
}
