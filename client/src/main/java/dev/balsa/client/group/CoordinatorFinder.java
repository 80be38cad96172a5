package dev.balsa.client.group;

import dev.balsa.client.net.BrokerFailure;
import dev.balsa.client.net.Leader;
import dev.balsa.client.net.UnaryCalls;
import dev.balsa.client.net.UnaryCalls.Outcome;
import dev.balsa.common.net.Backoff;
import dev.balsa.proto.v1.FindCoordinatorResponse;
import dev.balsa.proto.v1.LeaderHint;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Discovers the coordinator with hedged FindCoordinator requests, polling quickly during an election. Confined to one
 * thread.
 */
final class CoordinatorFinder {
    /** Delay before a hedged request goes to another broker, in case the first is frozen. */
    private static final long HEDGE_MS = 150;

    private static final int MAX_CALLS = 3;
    private static final long CALL_TIMEOUT_MS = 5_000;

    /** Attempts before the backoff starts to grow; they span about one election. */
    private static final int FAST_ATTEMPTS = 40;

    private final UnaryCalls calls;
    private final CoordinatorCache coordinator;
    private final CoordinatorKey key;
    private final Supplier<? extends Collection<String>> brokers;
    private final Backoff backoff;
    private final Set<String> inFlight = new LinkedHashSet<>();
    /** Sequence number of the latest request to each broker. */
    private final Map<String, Long> lastUsed = new HashMap<>();

    private long sequence;
    private boolean lookupRequested;
    private int attempts;
    private long notBeforeMs;
    private @Nullable BrokerFailure lastFailure;
    private @Nullable BrokerFailure rejection;

    /** @param brokers candidates in order of preference */
    CoordinatorFinder(
            UnaryCalls calls,
            CoordinatorCache coordinator,
            CoordinatorKey key,
            Supplier<? extends Collection<String>> brokers,
            Backoff backoff) {
        this.calls = calls;
        this.coordinator = coordinator;
        this.key = key;
        this.brokers = brokers;
        this.backoff = backoff;
    }

    void requestLookup() {
        if (!lookupRequested) {
            lookupRequested = true;
            attempts = 0;
        }
    }

    /** Returns the last failure, or null after a success. */
    @Nullable
    BrokerFailure lastFailure() {
        return lastFailure;
    }

    /** Returns and clears the error that retrying the last lookup cannot fix, or null. */
    @Nullable
    BrokerFailure takeRejection() {
        BrokerFailure taken = rejection;
        rejection = null;
        return taken != null ? taken : coordinator.cluster().mismatch();
    }

    /** Sends a request if one is due. Returns the next wakeup time. */
    long step(long nowMs) {
        if (!lookupRequested) {
            return Long.MAX_VALUE;
        }
        if (nowMs < notBeforeMs || inFlight.size() >= MAX_CALLS) {
            return inFlight.size() >= MAX_CALLS ? Long.MAX_VALUE : notBeforeMs;
        }
        String endpoint = choose();
        notBeforeMs = nowMs + (endpoint == null ? backoffMs() : HEDGE_MS);
        if (endpoint != null) {
            send(endpoint, nowMs);
        }
        return inFlight.size() >= MAX_CALLS ? Long.MAX_VALUE : notBeforeMs;
    }

    /** Picks the least recently used broker without a request in flight. */
    private @Nullable String choose() {
        String best = null;
        long oldest = Long.MAX_VALUE;
        for (String broker : brokers.get()) {
            long last = lastUsed.getOrDefault(broker, 0L);
            if (!inFlight.contains(broker) && last < oldest) {
                best = broker;
                oldest = last;
            }
        }
        return best;
    }

    private void send(String endpoint, long nowMs) {
        inFlight.add(endpoint);
        if (lastUsed.size() > 1_000) {
            lastUsed.clear();
        }
        lastUsed.put(endpoint, ++sequence);
        attempts++;
        key.find(calls, endpoint, CALL_TIMEOUT_MS, outcome -> onResponse(endpoint, nowMs, outcome));
    }

    private void onResponse(String endpoint, long sentAtMs, Outcome<FindCoordinatorResponse> outcome) {
        inFlight.remove(endpoint);
        // The next attempt, if any, goes to another broker.
        notBeforeMs = Math.min(notBeforeMs, sentAtMs + backoffMs());
        if (outcome instanceof Outcome.Failed<FindCoordinatorResponse> failed) {
            lastFailure = failed.failure();
            calls.network().tryAnotherBrokerAt(endpoint);
            // A transport error may come from one wrong address among the bootstrap servers.
            if (!failed.failure().isRetriable() && !failed.failure().isTransport()) {
                rejection = failed.failure();
                lookupRequested = false;
            }
        } else if (outcome instanceof Outcome.Success<FindCoordinatorResponse> response) {
            coordinator.cluster().observe(response.value().getClusterId());
            if (coordinator.cluster().mismatch() != null) {
                lookupRequested = false;
                return;
            }
            LeaderHint hint = response.value().getCoordinator();
            if (Leader.endpointOf(hint).isEmpty()) {
                calls.network().tryAnotherBrokerAt(endpoint);
                return;
            }
            lastFailure = null;
            Leader leader = new Leader(hint.getLeaderId(), Leader.endpointOf(hint), hint.getLeaderEpoch());
            coordinator.update(leader);
            if (coordinator.reachable(sentAtMs) != null) {
                lookupRequested = false;
            }
        }
    }

    private long backoffMs() {
        int slow = attempts - FAST_ATTEMPTS;
        return slow <= 0 ? Math.max(1, backoff.delayMs(1) / 2) : backoff.delayMs(slow);
    }
}
