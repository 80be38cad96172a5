package dev.balsa.testkit.fault;

import dev.balsa.broker.api.intercept.InterceptedRequest;
import dev.balsa.broker.api.intercept.RequestAction;
import dev.balsa.testkit.json.ControlException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A rule with its counters and the requests that it holds. Thread-safe. */
public final class ActiveRule {
    /**
     * The JSON view of a rule.
     *
     * @param matched the requests that have matched, including the skipped ones
     * @param held the requests that are waiting for a release
     * @param active whether it can still hit
     */
    public record Status(int id, String rule, int hits, int matched, int held, boolean active) {}

    /** Keeps a rule that hits always from filling the timeline. */
    static final int MAX_RECORDED_HITS = 100;

    private static final Logger LOG = LoggerFactory.getLogger(ActiveRule.class);

    private final int id;
    private final Rule rule;
    private final List<CompletableFuture<RequestAction>> held = new ArrayList<>();
    private final List<CompletableFuture<RequestAction>> delayed = new ArrayList<>();
    private final List<CompletableFuture<?>> followUps = new ArrayList<>();
    private int matched;
    private int hits;
    private boolean isRemoved;
    private @Nullable InterceptedRequest lastHit;
    private int lastBroker;

    ActiveRule(int id, Rule rule) {
        this.id = id;
        this.rule = rule;
    }

    public Rule rule() {
        return rule;
    }

    public synchronized Status status() {
        return new Status(id, rule.description(), hits, matched, held.size(), !isRemoved && hits < rule.times());
    }

    public synchronized Optional<InterceptedRequest> lastHit() {
        return Optional.ofNullable(lastHit);
    }

    /** The broker that received {@link #lastHit}. */
    public synchronized int lastBroker() {
        return lastBroker;
    }

    /** Counts a matching request, and returns whether the rule hits it. */
    synchronized boolean take(InterceptedRequest request, int broker) {
        if (isRemoved || hits == rule.times() || matched++ < rule.skip()) {
            return false;
        }
        hits++;
        lastHit = request;
        lastBroker = broker;
        return true;
    }

    /** Takes back a hit that turned out to have no effect. */
    synchronized void undo() {
        hits--;
    }

    /** Returns a future that the next release completes. */
    synchronized CompletableFuture<RequestAction> hold() {
        CompletableFuture<RequestAction> released = new CompletableFuture<>();
        held.add(released);
        return released;
    }

    /** Returns a future that completes when the executor runs, or is lost by a reset. */
    synchronized CompletableFuture<RequestAction> delay(Executor later) {
        CompletableFuture<RequestAction> due = new CompletableFuture<>();
        delayed.removeIf(CompletableFuture::isDone);
        delayed.add(due);
        later.execute(() -> due.complete(RequestAction.PROCEED));
        return due;
    }

    /** Registers work that a hit has started, for {@link #awaitFollowUps}. */
    synchronized void follow(CompletableFuture<?> work) {
        followUps.removeIf(done -> done.isDone() && !done.isCompletedExceptionally());
        followUps.add(work);
    }

    /** Waits until the cluster faults of all hits have ended, and throws if one could not be carried out. */
    void awaitFollowUps() {
        List<CompletableFuture<?>> pending;
        synchronized (this) {
            pending = List.copyOf(followUps);
        }
        try {
            CompletableFuture.allOf(pending.toArray(CompletableFuture[]::new)).join();
        } catch (CompletionException e) {
            throw ControlException.conflict(rule.description() + " has failed: "
                    + Objects.requireNonNullElse(e.getCause(), e).getMessage());
        }
    }

    /** Loses all waiting requests, which must not reach the next test, and waits for the cluster faults to end. */
    void discard() {
        List<CompletableFuture<RequestAction>> waiting;
        synchronized (this) {
            isRemoved = true;
            waiting = List.copyOf(delayed);
        }
        waiting.forEach(request -> request.complete(RequestAction.DISCONNECT));
        release(true);
        try {
            awaitFollowUps();
        } catch (ControlException e) {
            LOG.info("Discarding a rule", e);
        }
    }

    /** Lets the held requests continue, or loses them. */
    public void release(boolean isDropped) {
        List<CompletableFuture<RequestAction>> released;
        synchronized (this) {
            released = List.copyOf(held);
            held.clear();
        }
        released.forEach(
                request -> request.complete(isDropped ? RequestAction.DISCONNECT : RequestAction.PROCEED_IF_CONNECTED));
    }

    /** Stops matching. The counters remain. */
    synchronized void deactivate() {
        isRemoved = true;
    }
}
