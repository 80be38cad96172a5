package dev.balsa.kafka.protocol;

import dev.balsa.broker.error.Futures;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** Limits the running operations of one request. A few bytes of a request can start one that takes a kilobyte. */
public final class Chunks {
    private Chunks() {}

    /** Starts each chunk when the previous one has succeeded, on any thread. Returns the results in order. */
    public static <R> CompletableFuture<List<R>> run(List<Supplier<CompletableFuture<R>>> operations, int chunkSize) {
        List<R> results = new ArrayList<>();
        CompletableFuture<?> done = CompletableFuture.completedFuture(null);
        for (int from = 0; from < operations.size(); from += chunkSize) {
            var chunk = operations.subList(from, Math.min(operations.size(), from + chunkSize));
            done = done.thenCompose(
                            _ -> Futures.all(chunk.stream().map(Supplier::get).toList()))
                    .thenAccept(results::addAll);
        }
        return done.thenApply(_ -> results);
    }
}
