package dev.balsa.mirror;

import dev.balsa.client.TopicPartition;
import dev.balsa.common.net.Urls;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.function.Function;
import java.util.function.Predicate;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.errors.AuthenticationException;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.TimeoutException;
import org.jspecify.annotations.Nullable;

/** Waits for the results of Kafka's admin client, and translates its names and errors. */
record KafkaCalls(Scheduler scheduler) {
    /** The admin client fails its calls much sooner, unless its thread has died. */
    private static final long MAX_WAIT_MS = 120_000;

    <T> T get(KafkaFuture<T> future) {
        return find(future, _ -> false).orElseThrow();
    }

    /** @param isAbsence tells the errors that mean that there is no such thing */
    <T> Optional<T> find(KafkaFuture<T> future, Predicate<Throwable> isAbsence) {
        CompletableFuture<T> result = future.toCompletionStage().toCompletableFuture();
        if (!result.isDone()) {
            scheduler.await(result, MAX_WAIT_MS);
        }
        if (result.state() == Future.State.SUCCESS) {
            return Optional.ofNullable(result.resultNow());
        }
        Throwable error = result.state() == Future.State.FAILED ? result.exceptionNow() : new TimeoutException();
        if (isAbsence.test(error)) {
            return Optional.empty();
        }
        throw translate(error);
    }

    /** Collects the results of calls that have already started. Omits the keys whose result is null. */
    static <K extends Comparable<K>, V> Lookup<K, V> collect(Collection<K> keys, Function<K, @Nullable V> result) {
        Lookup<K, V> results = new Lookup<>();
        for (K key : keys) {
            try {
                V value = result.apply(key);
                if (value != null) {
                    results.values().put(key, value);
                }
            } catch (MirrorException e) {
                results.errors().put(key, e);
            }
        }
        return results;
    }

    static MirrorException translate(Throwable error) {
        List<String> messages = new ArrayList<>();
        for (Throwable cause = error; cause != null; cause = cause.getCause()) {
            messages.add(Objects.requireNonNullElse(
                    cause.getMessage(), cause.getClass().getSimpleName()));
            if (cause instanceof AuthenticationException) {
                return new MirrorException(
                        MirrorException.Kind.AUTHENTICATION,
                        Urls.redact("cannot log in to the source: " + cause.getMessage()
                                        + (cause.getCause() == null
                                                ? ""
                                                : " (" + cause.getCause().getMessage() + ")"))
                                + "; check --source-config");
            } else if (cause instanceof AuthorizationException) {
                return new MirrorException(
                        MirrorException.Kind.REJECTED,
                        "the source denies access (" + cause.getMessage()
                                + "); allow the mirror READ, DESCRIBE and DESCRIBE_CONFIGS there");
            } else if (cause instanceof TimeoutException) {
                return MirrorException.unavailable(
                        "the source does not respond, or lacks a leader; check its brokers, that --source is a Kafka listener, and security.protocol in --source-config");
            }
        }
        return MirrorException.unavailable("the source failed: " + Urls.redact(String.join(": ", messages)));
    }

    static org.apache.kafka.common.TopicPartition toKafka(TopicPartition partition) {
        return new org.apache.kafka.common.TopicPartition(partition.topic(), partition.partition());
    }

    static List<org.apache.kafka.common.TopicPartition> toKafka(Collection<TopicPartition> partitions) {
        return partitions.stream().map(KafkaCalls::toKafka).toList();
    }

    static TopicPartition fromKafka(org.apache.kafka.common.TopicPartition partition) {
        return new TopicPartition(partition.topic(), partition.partition());
    }
}
