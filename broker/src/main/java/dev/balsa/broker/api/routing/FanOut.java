package dev.balsa.broker.api.routing;

import dev.balsa.broker.api.Result;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.Futures;
import dev.balsa.common.error.ErrorReason;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Collects the items of a request that belong to other brokers, and sends one part to each leader. Not thread-safe. */
public final class FanOut<I, T> {
    private record Item<I, T>(I value, Consumer<Result<T>> done) {}

    private final Forwarding<List<I>, T> forwarding;
    private final Map<Integer, List<Item<I, T>>> itemsByLeader = new LinkedHashMap<>();

    public FanOut(Forwarding<List<I>, T> forwarding) {
        this.forwarding = forwarding;
    }

    /** @param done called once, on any thread; a leader's error becomes the result of each of its items */
    public void add(int leaderId, I item, Consumer<Result<T>> done) {
        itemsByLeader.computeIfAbsent(leaderId, _ -> new ArrayList<>()).add(new Item<>(item, done));
    }

    public void send(long timeoutNanos) {
        itemsByLeader.forEach((leaderId, items) -> {
            List<I> part = items.stream().map(Item::value).toList();
            var _ = Futures.attempt(() -> forwarding.forward(leaderId, part, timeoutNanos))
                    .whenComplete((results, thrown) -> complete(leaderId, items, results, thrown));
        });
    }

    private void complete(
            int leaderId, List<Item<I, T>> items, @Nullable List<Result<T>> results, @Nullable Throwable thrown) {
        if (results != null && results.size() == items.size()) {
            for (int i = 0; i < items.size(); i++) {
                items.get(i).done().accept(results.get(i));
            }
            return;
        }
        Failure failure = results == null
                ? Futures.failure(thrown)
                : Failure.of(
                        ErrorReason.INTERNAL,
                        "broker " + leaderId + " returned " + results.size() + " of " + items.size()
                                + " results; the outcome is unknown");
        items.forEach(item -> item.done().accept(new Result.Failed<>(failure)));
    }
}
