package dev.balsa.bench.paired;

import dev.balsa.bench.runner.Await;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Counts the outcomes of a slice's records. Thread-safe. */
final class Completions implements Consumer<@Nullable Exception> {
    private final CompletableFuture<Void> all = new CompletableFuture<>();
    private final AtomicInteger missing;

    Completions(int expected) {
        missing = new AtomicInteger(expected);
    }

    @Override
    public void accept(@Nullable Exception failure) {
        if (failure != null) {
            all.completeExceptionally(failure);
        } else if (missing.decrementAndGet() == 0) {
            all.complete(null);
        }
    }

    /** Throws the first failure, since a slice with one has measured nothing. */
    void await() throws Exception {
        all.get(Await.TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    }
}
