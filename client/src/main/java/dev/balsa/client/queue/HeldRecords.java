package dev.balsa.client.queue;

import dev.balsa.client.BalsaException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The deliveries of a worker, from their arrival until their outcome is confirmed. Has no clock, I/O or locking. */
final class HeldRecords {
    /** The prefetch is what the handlers finish in this time. */
    private static final double PREFETCH_MS = 50;

    private static final long MAX_WAITING_MS = 1_000;
    private static final int MAX_UNCONFIRMED = 1_000;

    private final int concurrency;
    private final long retryForMs;
    private final Set<Held> all = new LinkedHashSet<>();
    private final Deque<Held> waiting = new ArrayDeque<>();
    private final List<Outgoing> finished = new ArrayList<>();
    private final List<Outgoing> retries = new ArrayList<>();
    private int running;
    private boolean requesting;
    /** A moving average; negative while unknown. */
    private double handlerMs = -1;

    static final class Held {
        final Delivery delivery;
        private final long receivedAtMs;
        private long renewAtMs;
        private boolean finished;
        private boolean lost;

        private Held(Delivery delivery, long nowMs) {
            this.delivery = delivery;
            this.receivedAtMs = nowMs;
            this.renewAtMs = nowMs + delivery.lockDuration().toMillis() / 3;
        }
    }

    record Outgoing(Held held, Acknowledgement acknowledgement, long sinceMs) {}

    HeldRecords(int concurrency, long retryForMs) {
        this.concurrency = concurrency;
        this.retryForMs = retryForMs;
    }

    /** Returns how many records to receive; 0 until a request is worthwhile. */
    int demand() {
        int prefetch = handlerMs < 0
                ? 0
                : (int) Math.min(Math.max(32, 4 * concurrency), concurrency * PREFETCH_MS / handlerMs);
        int unfinished = running + waiting.size();
        int room = concurrency + prefetch - unfinished;
        return room > prefetch / 4 && all.size() - unfinished < MAX_UNCONFIRMED ? room : 0;
    }

    /** Returns the demand for a request that is in flight until {@link #endRequest}. */
    int beginRequest() {
        requesting = true;
        return demand();
    }

    void endRequest() {
        requesting = false;
    }

    int size() {
        return all.size();
    }

    boolean hasWaiting() {
        return !waiting.isEmpty();
    }

    boolean hasFinished() {
        return !finished.isEmpty();
    }

    void add(Delivery delivery, long nowMs) {
        Held held = new Held(delivery, nowMs);
        all.add(held);
        waiting.add(held);
    }

    Held start() {
        running++;
        return waiting.remove();
    }

    void finish(Held held, Acknowledgement outcome, long startedAtMs, long nowMs) {
        running--;
        long tookMs = nowMs - startedAtMs;
        handlerMs = handlerMs < 0 ? (double) tookMs : handlerMs + (tookMs - handlerMs) / 8;
        held.finished = true;
        // Also after a failed renewal: an ACCEPT succeeds until the record is delivered again.
        finished.add(new Outgoing(held, outcome, nowMs));
    }

    List<Outgoing> takeFinished() {
        List<Outgoing> taken = List.copyOf(finished);
        finished.clear();
        return taken;
    }

    /** Returns the retries, the renewals that are due, and the releases of records that have waited too long. */
    List<Outgoing> takeDue(long nowMs) {
        List<Outgoing> due = new ArrayList<>(retries);
        retries.clear();
        for (Iterator<Held> each = waiting.iterator(); each.hasNext(); ) {
            Held held = each.next();
            // A later delivery may be the last, and releasing it would dead-letter the record.
            if (nowMs - held.receivedAtMs >= MAX_WAITING_MS && held.delivery.deliveryCount() == 1) {
                handlerMs = -1;
                // A request in flight would receive the record again.
                if (requesting) {
                    break;
                }
                each.remove();
                held.finished = true;
                due.add(new Outgoing(
                        held,
                        Acknowledgement.release(held.delivery.receipt(), "the worker was busy", Duration.ZERO),
                        nowMs));
            }
        }
        for (Held held : all) {
            if (!held.finished && !held.lost && nowMs >= held.renewAtMs) {
                due.add(new Outgoing(held, Acknowledgement.renew(held.delivery.receipt()), nowMs));
            }
        }
        return due;
    }

    /** Applies the result of an attempt, and returns whether to report a lost lock. */
    boolean settle(Outgoing sent, @Nullable BalsaException error, int lockMs, long nowMs) {
        Held held = sent.held();
        boolean retriable = error != null && QueueCalls.shouldRetry(error);
        if (sent.acknowledgement().isRenewal()) {
            if (error == null) {
                held.renewAtMs = sent.sinceMs() + lockMs / 3;
            }
            // The record's own outcome may have overtaken the renewal.
            if (error == null || retriable || held.finished) {
                return false;
            }
            if (waiting.remove(held)) {
                all.remove(held);
            }
            held.lost = true;
            return true;
        }
        if (retriable && nowMs - sent.sinceMs() < retryForMs) {
            retries.add(sent);
            return false;
        }
        all.remove(held);
        return error != null && !held.lost;
    }
}
