package dev.balsa.broker.cluster.health;

import dev.balsa.proto.internal.v1.GetLoadResponse;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Asks other brokers for their load, and compares it with this broker's. A peer without a recent response is neither
 * faster nor has spare capacity. At most one call per peer is in flight. Not thread-safe.
 */
final class PeerLoads {
    /** Counts from the request, since this broker may have been paused while the response waited. */
    static final Duration MAX_AGE = Duration.ofSeconds(6);
    /** Below this delay of its own, a broker has no faster peer. */
    static final long MIN_DELAY_MS = 150;

    private static final int FASTER_FACTOR = 3;
    /** A shared shortage does not reach all brokers' measurements at the same moment. */
    private static final int FASTER_RESPONSES = 3;

    private record Call(long sentMs, long ownDelayMs, CompletableFuture<GetLoadResponse> response) {}

    /** @param timesFaster in consecutive responses */
    private record Load(long sentMs, int timesFaster, boolean isBusy) {}

    private final IntFunction<CompletableFuture<GetLoadResponse>> getLoad;
    private final Map<Integer, Call> calls = new TreeMap<>();
    private final Map<Integer, Load> loads = new TreeMap<>();

    PeerLoads(IntFunction<CompletableFuture<GetLoadResponse>> getLoad) {
        this.getLoad = getLoad;
    }

    /** Evaluates the responses that have arrived, and asks the given peers again. Call it about once per second. */
    void poll(long nowMs, long ownDelayMs, Collection<Integer> peers) {
        for (int id : List.copyOf(calls.keySet())) {
            Call call = calls.get(id);
            if (call != null && call.response().isDone()) {
                calls.remove(id);
                onDone(id, call, Math.min(ownDelayMs, call.ownDelayMs()));
            }
        }
        loads.values().removeIf(load -> nowMs - load.sentMs() > MAX_AGE.toMillis());
        peers.forEach(peer -> calls.computeIfAbsent(peer, id -> new Call(nowMs, ownDelayMs, getLoad.apply(id))));
    }

    private void onDone(int id, Call call, long ownDelayMs) {
        Load previous = loads.remove(id);
        if (!call.response().isCompletedExceptionally()) {
            GetLoadResponse load = call.response().resultNow();
            boolean isFaster =
                    ownDelayMs >= MIN_DELAY_MS && load.hasDelayMs() && load.getDelayMs() <= ownDelayMs / FASTER_FACTOR;
            int before = previous == null ? 0 : previous.timesFaster();
            loads.put(id, new Load(call.sentMs(), isFaster ? before + 1 : 0, load.getBusy()));
        }
    }

    Set<Integer> faster() {
        return matching(load -> load.timesFaster() >= FASTER_RESPONSES);
    }

    Set<Integer> withCapacity() {
        return matching(load -> !load.isBusy());
    }

    private Set<Integer> matching(Predicate<Load> condition) {
        return loads.entrySet().stream()
                .filter(entry -> condition.test(entry.getValue()))
                .map(Map.Entry::getKey)
                .collect(Collectors.toUnmodifiableSet());
    }
}
