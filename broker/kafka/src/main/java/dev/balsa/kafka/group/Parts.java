package dev.balsa.kafka.group;

import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.Futures;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.kafka.protocol.Chunks;
import dev.balsa.proto.v1.PartitionError;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Runs the parts of a request that names several groups or members, each of which may fail on its own. */
final class Parts {
    /** Estimated size of a request, or of one element of it, in the coordinator's queue. */
    static final int BYTES = 128;

    /** Keeps one request from filling a coordinator's queue. */
    private static final int MAX_IN_FLIGHT = 100;

    private Parts() {}

    /** Returns one result per distinct key, in order. */
    static <K, R> CompletableFuture<List<R>> each(
            List<K> keys, Function<K, CompletableFuture<R>> operation, BiFunction<K, Failure, R> onFailure) {
        List<Supplier<CompletableFuture<R>>> operations = new ArrayList<>();
        for (K key : new LinkedHashSet<>(keys)) {
            operations.add(
                    () -> operation.apply(key).exceptionally(error -> onFailure.apply(key, Futures.failure(error))));
        }
        return Chunks.run(operations, MAX_IN_FLIGHT);
    }

    static Failure failure(PartitionError error) {
        return Failure.of(ErrorReason.named(error.getReason()).orElse(ErrorReason.INTERNAL), error.getMessage());
    }

    /** Kafka's null strings are empty in the application layer. */
    static String orEmpty(@Nullable String text) {
        return text == null ? "" : text;
    }

    static @Nullable String orNull(String text) {
        return text.isEmpty() ? null : text;
    }
}
