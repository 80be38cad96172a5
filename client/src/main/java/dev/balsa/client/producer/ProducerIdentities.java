package dev.balsa.client.producer;

import dev.balsa.client.net.BrokerFailure;
import dev.balsa.client.net.MetadataRefresher;
import dev.balsa.client.net.UnaryCalls;
import dev.balsa.client.net.UnaryCalls.Outcome;
import dev.balsa.common.net.Backoff;
import dev.balsa.proto.v1.InitProducerRequest;
import dev.balsa.proto.v1.InitProducerResponse;
import dev.balsa.proto.v1.ProduceServiceGrpc;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Obtains producer ids. All partitions share one, unless a partition exhausts its epochs. Confined to the sender
 * thread.
 */
final class ProducerIdentities {
    private static final long CALL_TIMEOUT_MS = 5_000;

    /** A producer id and epoch. */
    record Identity(long producerId, short epoch) {}

    private final UnaryCalls calls;
    private final MetadataRefresher metadata;
    private final Backoff backoff;
    private final Runnable onChange;
    private @Nullable Identity current;
    private @Nullable BrokerFailure lastFailure;
    private boolean requested;
    private boolean inFlight;
    private long notBeforeMs;
    private int failures;
    private int brokerIndex;

    /** @param onChange called on the sender thread when a new identity arrives */
    ProducerIdentities(UnaryCalls calls, MetadataRefresher metadata, Backoff backoff, Runnable onChange) {
        this.calls = calls;
        this.metadata = metadata;
        this.backoff = backoff;
        this.onChange = onChange;
    }

    /** Returns an identity whose id differs from {@code exhausted}, or requests one and returns null. */
    @Nullable
    Identity get(@Nullable Identity exhausted) {
        if (current != null && (exhausted == null || exhausted.producerId() != current.producerId())) {
            return current;
        }
        requested = true;
        return null;
    }

    /** Sends InitProducer if it is due. Returns the next wakeup time. */
    long poll(long nowMs) {
        if (!requested || inFlight) {
            return Long.MAX_VALUE;
        }
        if (nowMs < notBeforeMs) {
            return notBeforeMs;
        }
        inFlight = true;
        calls.start(
                calls.network().route(nextBroker()),
                ProduceServiceGrpc.getInitProducerMethod(),
                InitProducerRequest.getDefaultInstance(),
                CALL_TIMEOUT_MS,
                outcome -> onResponse(nowMs, outcome));
        return Long.MAX_VALUE;
    }

    private String nextBroker() {
        List<String> brokers = new ArrayList<>(metadata.brokers());
        return brokers.get(Math.floorMod(brokerIndex, brokers.size()));
    }

    private void onResponse(long sentAtMs, Outcome<InitProducerResponse> outcome) {
        inFlight = false;
        if (outcome instanceof Outcome.Success<InitProducerResponse> success) {
            InitProducerResponse response = success.value();
            current = new Identity(response.getProducerId(), (short) response.getProducerEpoch());
            lastFailure = null;
            requested = false;
            failures = 0;
            onChange.run();
        } else if (outcome instanceof Outcome.Failed<InitProducerResponse> failed) {
            lastFailure = failed.failure();
            if (failed.failure().isAuthentication()) {
                metadata.requestUpdate(sentAtMs);
            }
            failures++;
            brokerIndex++;
            notBeforeMs = sentAtMs + backoff.delayMs(failures);
        }
    }

    /** Returns the last failure, or null after a success. */
    @Nullable
    BrokerFailure lastFailure() {
        return lastFailure;
    }
}
