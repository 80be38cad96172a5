package dev.balsa.chaos.workload;

import dev.balsa.common.error.ErrorReason;
import dev.balsa.proto.v1.PartitionError;
import io.grpc.MethodDescriptor;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Sends the transactional requests of a {@link RawClient} as an unreliable network and a proxy with a short timeout
 * would: it retries them, duplicates some, and delivers copies during later transactions. Such late requests tore
 * transactions in Jepsen's analysis of Bufstream 0.1.0 (2024).
 */
final class UnreliableCalls {
    private static final long RETRY_FOR_MS = 4_000;
    private static final long BACKOFF_MS = 100;
    private static final double DUPLICATE_CHANCE = 0.1;
    private static final double DELAY_CHANCE = 0.25;
    private static final int MAX_DELAYED = 16;
    private static final Set<ErrorReason> FINAL_ERRORS = Set.of(
            ErrorReason.TRANSACTION_ABORTED,
            ErrorReason.PRODUCER_FENCED,
            ErrorReason.UNKNOWN_TRANSACTIONAL_ID,
            ErrorReason.INVALID_TRANSACTION_STATE,
            ErrorReason.OUT_OF_ORDER_SEQUENCE,
            ErrorReason.OFFSET_MISMATCH,
            ErrorReason.SEQUENCE_REUSED);

    private final RawClient client;
    private final List<Runnable> delayed = new ArrayList<>();

    UnreliableCalls(RawClient client) {
        this.client = client;
    }

    /**
     * Sends a request until it succeeds, fails with an error that is not retriable, or times out.
     *
     * @param errors returns the errors within a response
     * @param failed receives a failure that is definite only if no copy of the request can take effect
     */
    <Q, S> void call(
            MethodDescriptor<Q, S> method,
            Q request,
            Function<S, Stream<PartitionError>> errors,
            Consumer<S> done,
            Consumer<FailedCall> failed) {
        boolean isDuplicated = client.random.chance(DUPLICATE_CHANCE);
        boolean isDelayed = client.random.chance(DELAY_CHANCE);
        if (isDuplicated) {
            sendAndForget(method, request);
        }
        if (isDelayed) {
            delay(() -> sendAndForget(method, request));
        }
        long deadlineMs = client.process.nowMs() + RETRY_FOR_MS;
        attempt(new Call<>(method, request, errors, done, failed, deadlineMs), !isDuplicated && !isDelayed);
    }

    <Q, S> void call(MethodDescriptor<Q, S> method, Q request, Consumer<S> done, Consumer<FailedCall> failed) {
        call(method, request, response -> Stream.empty(), done, failed);
    }

    private record Call<Q, S>(
            MethodDescriptor<Q, S> method,
            Q request,
            Function<S, Stream<PartitionError>> errors,
            Consumer<S> done,
            Consumer<FailedCall> failed,
            long deadlineMs) {}

    /** @param isOnlyCopy whether no other copy of the request can take effect */
    private <Q, S> void attempt(Call<Q, S> call, boolean isOnlyCopy) {
        Consumer<FailedCall> failed = failure -> {
            boolean isDefinite = isOnlyCopy && failure.isDefinite();
            if (FINAL_ERRORS.stream().anyMatch(failure::is) || client.process.nowMs() > call.deadlineMs()) {
                call.failed().accept(new FailedCall(failure.reason(), isDefinite));
            } else {
                client.process.schedule(client.random.between(1, BACKOFF_MS), () -> attempt(call, isDefinite));
            }
        };
        client.call(
                call.method(),
                call.request(),
                response -> call.errors()
                        .apply(response)
                        .findFirst()
                        .ifPresentOrElse(
                                error -> {
                                    client.switchBroker();
                                    failed.accept(FailedCall.of(error));
                                },
                                () -> call.done().accept(response)),
                failed);
    }

    /** Sends a request to a random broker and ignores the outcome. */
    <Q, S> void sendAndForget(MethodDescriptor<Q, S> method, Q request) {
        int broker = client.random.between(0, client.process.brokerCount() - 1);
        client.call(broker, method, request, response -> {}, failure -> {});
    }

    /** Holds back a delivery until {@link #deliverDelayed} chooses it, which may be never. */
    void delay(Runnable delivery) {
        if (delayed.size() == MAX_DELAYED) {
            delayed.removeFirst();
        }
        delayed.add(delivery);
    }

    /** Delivers some of the delayed requests, in any order. */
    void deliverDelayed() {
        while (!delayed.isEmpty() && client.random.chance(0.45)) {
            delayed.remove(client.random.between(0, delayed.size() - 1)).run();
        }
    }
}
