package dev.balsa.client.net;

import dev.balsa.client.TopicPartition;
import dev.balsa.client.net.UnaryCalls.Outcome;
import dev.balsa.common.net.Backoff;
import dev.balsa.proto.v1.GetMetadataRequest;
import dev.balsa.proto.v1.GetMetadataResponse;
import dev.balsa.proto.v1.MetadataServiceGrpc;
import dev.balsa.proto.v1.TopicMetadata;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Refreshes a {@link MetadataCache} with non-blocking, hedged requests. Confined to one thread, which also receives the
 * responses.
 *
 * <p>An election takes a few hundred milliseconds, so a missing leader is polled for at short intervals before the
 * backoff starts to grow.
 */
public final class MetadataRefresher {
    /** Delay before a hedged request goes to another broker, in case the first is frozen. */
    private static final long HEDGE_MS = 150;

    private static final int MAX_CALLS = 3;
    private static final long CALL_TIMEOUT_MS = 5_000;

    /** Attempts before the backoff starts to grow. */
    private static final int FAST_ATTEMPTS = 40;

    private static final long QUIET_MS = 5_000;
    private static final long MAX_AGE_WHILE_FORWARDING_MS = 5_000;
    /** A broker that reports no change this many times in a row may be out of date. */
    private static final int ATTEMPTS_PER_BROKER = 4;

    private final UnaryCalls calls;
    private final MetadataCache cache;
    private final List<String> bootstrap;
    private final boolean rebootstrap;
    private final long maxAgeMs;
    private final Backoff backoff;
    private final RandomGenerator random;
    private final Consumer<Set<TopicPartition>> onChange;

    private final Map<String, Long> failedAtMs = new HashMap<>();
    private final Set<String> inFlight = new LinkedHashSet<>();
    private boolean createTopics;
    private Predicate<String> isWanted = topic -> true;
    private long requestedAtMs;
    private boolean updateRequested;
    private long notBeforeMs;
    private long hedgeAtMs = Long.MAX_VALUE;
    private volatile long refreshedAtMs;
    private int consecutiveAttempts;
    private volatile @Nullable BrokerFailure lastFailure;
    private final Set<String> failedSinceResponse = new HashSet<>();
    /** The first authentication failure since the last response. */
    private @Nullable BrokerFailure rejection;

    /** @param onChange called on the owner thread after every response, with the partitions whose leader changed */
    public MetadataRefresher(
            UnaryCalls calls,
            MetadataCache cache,
            List<String> bootstrap,
            long maxAgeMs,
            Backoff backoff,
            RandomGenerator random,
            Consumer<Set<TopicPartition>> onChange) {
        this(calls, cache, bootstrap, true, maxAgeMs, backoff, random, onChange);
    }

    /** @param rebootstrap false to use only discovered brokers, even if none of them responds */
    public MetadataRefresher(
            UnaryCalls calls,
            MetadataCache cache,
            List<String> bootstrap,
            boolean rebootstrap,
            long maxAgeMs,
            Backoff backoff,
            RandomGenerator random,
            Consumer<Set<TopicPartition>> onChange) {
        this.calls = calls;
        this.cache = cache;
        this.bootstrap = List.copyOf(bootstrap);
        this.rebootstrap = rebootstrap;
        this.maxAgeMs = Math.min(maxAgeMs, Timeouts.FOREVER_MS);
        this.backoff = backoff;
        this.random = random;
        this.onChange = onChange;
    }

    /** Lets brokers with {@code auto.create.topics.enable} create the requested topics. For producers. */
    public void allowTopicCreation() {
        createTopics = true;
    }

    /** Ignores what a response says about other topics, such as those evicted while its request was in flight. */
    public void cacheOnly(Predicate<String> wantedTopics) {
        isWanted = wantedTopics;
    }

    /** Requests a refresh. Requests sent before {@code nowMs} do not satisfy it. */
    public void requestUpdate(long nowMs) {
        if (!updateRequested || nowMs > requestedAtMs) {
            if (!updateRequested && nowMs - refreshedAtMs > QUIET_MS) {
                consecutiveAttempts = 0;
            }
            updateRequested = true;
            requestedAtMs = nowMs;
        }
    }

    /** Marks a broker as unresponsive, so that others are tried first. */
    public void deprioritize(String endpoint, long nowMs) {
        failedAtMs.put(endpoint, nowMs);
        if (failedAtMs.size() > 1000) {
            failedAtMs.clear();
        }
    }

    /** Returns the monotonic send time of the latest successful request. Thread-safe. */
    public long refreshedAtMs() {
        return refreshedAtMs;
    }

    /** Returns the last failure, or null after a success. Thread-safe. */
    public @Nullable BrokerFailure lastFailure() {
        return lastFailure;
    }

    /**
     * Returns and clears an authentication failure once no other broker has responded either; else null. A single
     * broker may have a bad certificate, or lag behind a change of password.
     */
    public @Nullable BrokerFailure takeAuthenticationFailure() {
        BrokerFailure taken = rejection;
        if (taken == null || !failedSinceResponse.containsAll(brokers())) {
            return null;
        }
        rejection = null;
        failedSinceResponse.clear();
        return taken;
    }

    /** Sends a request if one is due. Returns the next wakeup time. */
    public long poll(long nowMs, Collection<String> topics) {
        if (topics.isEmpty()) {
            // An empty list would ask for every topic of the cluster.
            return Long.MAX_VALUE;
        }
        long ageMs = nowMs - refreshedAtMs;
        if (!updateRequested
                && (ageMs >= maxAgeMs
                        || (ageMs >= MAX_AGE_WHILE_FORWARDING_MS
                                && calls.network().takeForwarded()))) {
            requestUpdate(nowMs);
        }
        if (updateRequested && inFlight.size() < MAX_CALLS) {
            boolean first = inFlight.isEmpty() && nowMs >= notBeforeMs;
            boolean hedge = !inFlight.isEmpty() && nowMs >= hedgeAtMs;
            if (first || hedge) {
                send(nowMs, topics);
            }
        }
        if (!updateRequested) {
            return refreshedAtMs + maxAgeMs;
        }
        return inFlight.isEmpty() ? Math.max(notBeforeMs, nowMs) : hedgeAtMs;
    }

    private void send(long nowMs, Collection<String> topics) {
        String endpoint = choose();
        // All responses of an overloaded cluster are late, so hedged requests back off like the others.
        long hedgeMs = consecutiveAttempts < FAST_ATTEMPTS ? HEDGE_MS : Math.max(HEDGE_MS, backoffMs());
        hedgeAtMs = endpoint == null || inFlight.size() + 1 >= MAX_CALLS ? nowMs + CALL_TIMEOUT_MS : nowMs + hedgeMs;
        if (endpoint == null) {
            return;
        }
        inFlight.add(endpoint);
        GetMetadataRequest request = GetMetadataRequest.newBuilder()
                .addAllTopics(topics)
                .setAllowAutoTopicCreation(createTopics)
                .build();
        calls.start(
                endpoint,
                MetadataServiceGrpc.getGetMetadataMethod(),
                request,
                CALL_TIMEOUT_MS,
                outcome -> onComplete(endpoint, nowMs, outcome));
    }

    /** Picks a broker without a request in flight, preferring healthy ones, then the least recently failed. */
    private @Nullable String choose() {
        Set<String> candidates = brokers();
        candidates.removeAll(inFlight);
        if (rejection != null && !failedSinceResponse.containsAll(brokers())) {
            candidates.removeAll(failedSinceResponse);
        }
        List<String> best = new ArrayList<>();
        long oldest = Long.MAX_VALUE;
        for (String candidate : candidates) {
            long at = calls.network().isUnreachable(candidate)
                    ? Long.MAX_VALUE
                    : failedAtMs.getOrDefault(candidate, Long.MIN_VALUE);
            if (at < oldest) {
                best.clear();
                oldest = at;
            }
            if (at == oldest) {
                best.add(candidate);
            }
        }
        return best.isEmpty() ? null : best.get(random.nextInt(best.size()));
    }

    private void onComplete(String endpoint, long sentAtMs, Outcome<GetMetadataResponse> outcome) {
        inFlight.remove(endpoint);
        if (outcome instanceof Outcome.Success<GetMetadataResponse> response) {
            onResponse(endpoint, sentAtMs, response.value());
        } else if (outcome instanceof Outcome.Failed<GetMetadataResponse> failed) {
            lastFailure = failed.failure();
            failedSinceResponse.add(endpoint);
            if (rejection == null && failed.failure().isAuthentication()) {
                rejection = failed.failure();
            }
            deprioritize(endpoint, sentAtMs);
            // Fail over immediately; back off only when all brokers have failed.
            notBeforeMs = brokers().stream().allMatch(this::hasFailed) ? sentAtMs + backoffMs() : sentAtMs;
            consecutiveAttempts++;
        }
    }

    private boolean hasFailed(String endpoint) {
        return failedAtMs.containsKey(endpoint) || calls.network().isUnreachable(endpoint);
    }

    /** Returns the candidate brokers, live ones first. */
    public Set<String> brokers() {
        Set<String> all = new LinkedHashSet<>(calls.network().isSingleAddress() ? bootstrap : cache.endpoints());
        if (rebootstrap || all.isEmpty()) {
            all.addAll(bootstrap);
        }
        return all;
    }

    private void onResponse(String endpoint, long sentAtMs, GetMetadataResponse response) {
        lastFailure = null;
        rejection = null;
        failedSinceResponse.clear();
        failedAtMs.remove(endpoint);
        Set<TopicPartition> changed = cache.update(withoutUnwantedTopics(response));
        calls.network().onDiscovered(cache.endpoints());
        consecutiveAttempts = changed.isEmpty() ? consecutiveAttempts + 1 : 0;
        if (lacksLeader(response)) {
            deprioritize(endpoint, sentAtMs);
            calls.network().tryAnotherBrokerAt(endpoint);
        } else if (changed.isEmpty() && consecutiveAttempts % ATTEMPTS_PER_BROKER == 0) {
            deprioritize(endpoint, sentAtMs);
        }
        refreshedAtMs = Math.max(refreshedAtMs, sentAtMs);
        notBeforeMs = Math.max(notBeforeMs, sentAtMs + backoffMs());
        if (requestedAtMs <= sentAtMs) {
            updateRequested = false;
        }
        onChange.accept(changed);
    }

    private GetMetadataResponse withoutUnwantedTopics(GetMetadataResponse response) {
        List<TopicMetadata> wanted = response.getTopicsList().stream()
                .filter(topic -> isWanted.test(topic.getName()))
                .toList();
        return response.toBuilder().clearTopics().addAllTopics(wanted).build();
    }

    private static boolean lacksLeader(GetMetadataResponse response) {
        return response.getTopicsList().stream()
                .flatMap(topic -> topic.getPartitionsList().stream())
                .anyMatch(partition ->
                        !partition.hasLeader() || partition.getLeader().getLeaderId() < 0);
    }

    private long backoffMs() {
        long quickMs = Math.max(1, backoff.initialMs() / 2);
        long maxMs = Math.max(quickMs, backoff.maxMs());
        return backoff.jittered(Backoff.exponential(quickMs, maxMs, consecutiveAttempts - FAST_ATTEMPTS + 1));
    }
}
