package dev.balsa.client.queue;

import dev.balsa.client.BalsaException;
import dev.balsa.client.InterruptedClientException;
import dev.balsa.client.config.OptionValues;
import dev.balsa.client.net.BootstrapServers;
import dev.balsa.client.net.BrokerChannels;
import dev.balsa.client.net.BrokerFailure;
import dev.balsa.client.net.ChannelFactory;
import dev.balsa.client.net.TopicNames;
import dev.balsa.proto.v1.AcknowledgeRequest;
import dev.balsa.proto.v1.AcknowledgeResponse;
import dev.balsa.proto.v1.AcknowledgeResult;
import dev.balsa.proto.v1.QueueServiceGrpc;
import dev.balsa.proto.v1.QueueStart;
import dev.balsa.proto.v1.ReceiveRequest;
import dev.balsa.proto.v1.ReceiveResponse;
import io.grpc.CallOptions;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/** Sends each request of a queue once, and moves to another broker after a retriable error. Thread-safe. */
final class QueueCalls implements AutoCloseable {
    private static final long MIN_ACKNOWLEDGE_TIMEOUT_MS = 1_000;

    private final BrokerChannels channels;
    private final QueueRoute route;
    private final ReceiveRequest queue;
    private final long requestTimeoutMs;
    private volatile int lockMs = 30_000;

    QueueCalls(OptionValues options, String topic, ChannelFactory factory) {
        TopicNames.check(topic);
        String servers = QueueConsumerConfig.BOOTSTRAP_SERVERS_CONFIG;
        this.channels = new BrokerChannels(factory);
        this.route = new QueueRoute(channels, BootstrapServers.checkAll(servers, options.list(servers)), topic);
        QueueStart start = switch (options.text(QueueConsumerConfig.AUTO_OFFSET_RESET_CONFIG)) {
            case "earliest" -> QueueStart.QUEUE_START_EARLIEST;
            case "latest" -> QueueStart.QUEUE_START_LATEST;
            default -> QueueStart.QUEUE_START_UNSPECIFIED;
        };
        this.queue = ReceiveRequest.newBuilder()
                .setGroup(options.text(QueueConsumerConfig.GROUP_ID_CONFIG))
                .setTopic(topic)
                .setStart(start)
                .build();
        this.requestTimeoutMs = options.longValue(QueueConsumerConfig.REQUEST_TIMEOUT_MS_CONFIG);
    }

    /** A missing topic is reported instead of awaited. */
    static boolean shouldRetry(BalsaException error) {
        return error.isRetriable() && !error.reason().equals("UNKNOWN_TOPIC");
    }

    /** Returns the group's lock duration as last reported. */
    int lockMs() {
        return lockMs;
    }

    List<Delivery> receive(int maxRecords, int waitMs) {
        ReceiveRequest request =
                queue.toBuilder().setMaxRecords(maxRecords).setWaitMs(waitMs).build();
        ReceiveResponse response =
                call(route.endpoint(), QueueServiceGrpc.getReceiveMethod(), request, waitMs + requestTimeoutMs);
        observeLock(response.getLockMs());
        return response.getDeliveriesList().stream()
                .map(message -> Delivery.of(queue.getTopic(), message, response.getLockMs()))
                .toList();
    }

    /** Returns the error of each acknowledgement, which may be that of the whole request. */
    List<Optional<BalsaException>> acknowledge(List<Acknowledgement> acknowledgements) {
        AcknowledgeRequest.Builder request = AcknowledgeRequest.newBuilder().setGroup(queue.getGroup());
        acknowledgements.forEach(acknowledgement -> request.addAcknowledgements(acknowledgement.message()));
        // Leaves time to get past a frozen broker before the locks expire.
        long timeoutMs = Math.min(requestTimeoutMs, Math.max(MIN_ACKNOWLEDGE_TIMEOUT_MS, lockMs / 6));
        String endpoint = route.endpoint();
        AcknowledgeResponse response;
        try {
            response = call(endpoint, QueueServiceGrpc.getAcknowledgeMethod(), request.build(), timeoutMs);
        } catch (BalsaException e) {
            return Collections.nCopies(acknowledgements.size(), Optional.of(e));
        }
        observeLock(response.getLockMs());
        List<Optional<BalsaException>> errors =
                response.getResultsList().stream().map(QueueCalls::error).toList();
        if (errors.stream().flatMap(Optional::stream).anyMatch(QueueCalls::shouldRetry)) {
            // This broker may be cut off from the leader.
            route.avoid(endpoint);
        }
        return errors;
    }

    private static Optional<BalsaException> error(AcknowledgeResult result) {
        // An earlier attempt may have taken effect.
        return result.hasError()
                ? Optional.of(BrokerFailure.of(result.getError()).toException(false))
                : Optional.empty();
    }

    private void observeLock(int reportedMs) {
        if (reportedMs > 0) {
            lockMs = reportedMs;
        }
    }

    private <Q, R> R call(String endpoint, MethodDescriptor<Q, R> method, Q request, long timeoutMs) {
        ManagedChannel channel = channels.get(endpoint);
        CallOptions options = CallOptions.DEFAULT.withDeadlineAfter(timeoutMs, TimeUnit.MILLISECONDS);
        try {
            return ClientCalls.blockingUnaryCall(channel, method, options, request);
        } catch (StatusRuntimeException e) {
            if (e.getCause() instanceof InterruptedException interrupted) {
                throw new InterruptedClientException("interrupted while waiting for " + endpoint, interrupted);
            }
            BrokerFailure failure = BrokerFailure.of(e);
            if (failure.needsNewConnection()) {
                channels.discard(endpoint, channel);
            }
            if (failure.isRetriable() || failure.needsNewConnection()) {
                route.avoid(endpoint);
            }
            throw failure.toException(false);
        }
    }

    @Override
    public void close() {
        channels.close();
    }
}
