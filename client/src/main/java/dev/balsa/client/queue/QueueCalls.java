package dev.balsa.client.queue;

import com.google.protobuf.CodedOutputStream;
import dev.balsa.client.BalsaException;
import dev.balsa.client.InterruptedClientException;
import dev.balsa.client.config.OptionValues;
import dev.balsa.client.net.BootstrapServers;
import dev.balsa.client.net.BrokerChannels;
import dev.balsa.client.net.BrokerFailure;
import dev.balsa.client.net.ChannelFactory;
import dev.balsa.client.net.ClientClock;
import dev.balsa.client.net.ClientNetwork;
import dev.balsa.client.net.Connection;
import dev.balsa.client.net.StallLog;
import dev.balsa.client.net.TopicNames;
import dev.balsa.proto.v1.AcknowledgeRequest;
import dev.balsa.proto.v1.AcknowledgeResponse;
import dev.balsa.proto.v1.AcknowledgeResult;
import dev.balsa.proto.v1.QueueServiceGrpc;
import dev.balsa.proto.v1.QueueStart;
import dev.balsa.proto.v1.ReceiveRequest;
import dev.balsa.proto.v1.ReceiveResponse;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.stub.ClientCalls;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Sends each request of a queue once, and moves to another broker after a retriable error. Thread-safe. */
final class QueueCalls implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(QueueCalls.class);
    private static final int MAX_RECEIVE_BYTES = 1 << 20;
    /** With shorter locks, a transfer of a second would use up too much of them. */
    private static final long FULL_WINDOW_LOCK_MS = 8_000;

    private static final long LEADER_CHECK_MS = 100;
    private static final long MIN_ACKNOWLEDGE_TIMEOUT_MS = 1_000;
    private static final int MAX_ACKNOWLEDGEMENTS = 10_000;

    /** Half of the broker's limit, which leaves room for the other fields. */
    private static final int MAX_ACKNOWLEDGE_BYTES = 512 << 10;

    private final ClientNetwork network;
    private final BrokerChannels data;
    private final BrokerChannels control;
    private final StallLog stalls = new StallLog(LOG);
    private final String subject;
    private final QueueRoute route;
    private final ReceiveRequest queue;
    private final long requestTimeoutMs;
    private volatile int lockMs = 30_000;

    /** @param lockedAtMs on the client's clock; the lock lasts at least its duration from then */
    record Received(Delivery delivery, boolean runAlone, long lockedAtMs) {}

    /**
     * @param errors of each acknowledgement, in order; may be that of a whole request
     * @param lockMs how long the renewed locks last at least, from the start of the call
     */
    record Acknowledged(List<Optional<BalsaException>> errors, int lockMs) {}

    QueueCalls(OptionValues options, String topic, ChannelFactory factory) {
        TopicNames.check(topic);
        String servers = QueueConsumerConfig.BOOTSTRAP_SERVERS_CONFIG;
        BootstrapServers.checkAll(servers, options.list(servers));
        this.network = ClientNetwork.of(options, factory, ClientClock.SYSTEM, Runnable::run);
        this.data = network.newChannels();
        this.control = network.newChannels();
        this.route = new QueueRoute(control, topic, ClientClock.SYSTEM);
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
        this.subject = "the queue of group " + queue.getGroup() + " on " + topic;
        this.requestTimeoutMs = options.longValue(QueueConsumerConfig.REQUEST_TIMEOUT_MS_CONFIG);
    }

    /** A missing topic is reported instead of awaited. */
    static boolean shouldRetry(BalsaException error) {
        return error.isRetriable() && !error.reason().equals("UNKNOWN_TOPIC");
    }

    /** @param concurrent whether the caller holds other records meanwhile, and so honors {@code run_alone} */
    List<Received> receive(int maxRecords, int waitMs, boolean concurrent) {
        Connection connection = data.get(route.endpoint());
        long maxBytes = connection.window().bytes() * Math.min(lockMs, FULL_WINDOW_LOCK_MS) / FULL_WINDOW_LOCK_MS;
        ReceiveRequest request = queue.toBuilder()
                .setMaxBytes((int) Math.min(MAX_RECEIVE_BYTES, maxBytes))
                .setMaxRecords(maxRecords)
                .setWaitMs(waitMs)
                .setConcurrent(concurrent)
                .build();
        long sentAtMs = ClientClock.SYSTEM.nowMs();
        ReceiveResponse response =
                call(connection, QueueServiceGrpc.getReceiveMethod(), request, waitMs, requestTimeoutMs);
        observeLock(response.getLockMs());
        return response.getDeliveriesList().stream()
                .map(message -> new Received(
                        Delivery.of(queue.getTopic(), message, response.getLockMs()),
                        message.getRunAlone(),
                        sentAtMs + response.getWaitedMs()))
                .toList();
    }

    /** Sends as many requests as the broker's limits require. If one fails, the rest fail with it, unsent. */
    Acknowledged acknowledge(List<Acknowledgement> acknowledgements) {
        List<Optional<BalsaException>> errors = new ArrayList<>();
        int shortestLockMs = 0;
        for (AcknowledgeRequest request : divide(acknowledgements)) {
            // Leaves time to get past a frozen broker before the locks expire.
            long timeoutMs = Math.min(requestTimeoutMs, Math.max(MIN_ACKNOWLEDGE_TIMEOUT_MS, lockMs / 6));
            String endpoint = route.endpoint();
            AcknowledgeResponse response;
            try {
                response = call(control.get(endpoint), QueueServiceGrpc.getAcknowledgeMethod(), request, 0, timeoutMs);
            } catch (BalsaException e) {
                errors.addAll(Collections.nCopies(acknowledgements.size() - errors.size(), Optional.of(e)));
                break;
            }
            observeLock(response.getLockMs());
            if (response.getLockMs() > 0 && (shortestLockMs == 0 || response.getLockMs() < shortestLockMs)) {
                shortestLockMs = response.getLockMs();
            }
            List<Optional<BalsaException>> results =
                    response.getResultsList().stream().map(QueueCalls::error).toList();
            if (results.stream().flatMap(Optional::stream).anyMatch(QueueCalls::shouldRetry)) {
                // This broker may be cut off from the leader.
                route.avoid(endpoint);
            }
            errors.addAll(results);
        }
        return new Acknowledged(errors, shortestLockMs);
    }

    private List<AcknowledgeRequest> divide(List<Acknowledgement> acknowledgements) {
        List<AcknowledgeRequest> requests = new ArrayList<>();
        AcknowledgeRequest.Builder request = AcknowledgeRequest.newBuilder().setGroup(queue.getGroup());
        long requestBytes = 0;
        for (Acknowledgement acknowledgement : acknowledgements) {
            int bytes = CodedOutputStream.computeMessageSize(
                    AcknowledgeRequest.ACKNOWLEDGEMENTS_FIELD_NUMBER, acknowledgement.message());
            if (request.getAcknowledgementsCount() == MAX_ACKNOWLEDGEMENTS
                    || (requestBytes > 0 && requestBytes + bytes > MAX_ACKNOWLEDGE_BYTES)) {
                requests.add(request.build());
                request.clearAcknowledgements();
                requestBytes = 0;
            }
            request.addAcknowledgements(acknowledgement.message());
            requestBytes += bytes;
        }
        requests.add(request.build());
        return requests;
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

    private <Q, R> R call(Connection connection, MethodDescriptor<Q, R> method, Q request, int waitMs, long timeoutMs) {
        String endpoint = connection.endpoint();
        long sentAtMs = ClientClock.SYSTEM.nowMs();
        try {
            R response = await(
                    ClientCalls.futureUnaryCall(connection.newCall(method, request, waitMs + timeoutMs), request),
                    connection,
                    waitMs);
            stalls.onProgress(subject, ClientClock.SYSTEM.nowMs());
            return response;
        } catch (InterruptedException e) {
            throw new InterruptedClientException("interrupted while waiting for " + endpoint, e);
        } catch (ExecutionException e) {
            BrokerFailure failure = BrokerFailure.of(e);
            if (failure.isUnavailable()) {
                network.tryAnotherBrokerAt(endpoint);
            }
            // The lack of progress began with the call.
            stalls.onStalled(subject, endpoint, failure, sentAtMs);
            stalls.onStalled(subject, endpoint, failure, ClientClock.SYSTEM.nowMs());
            if (failure.isRetriable() || failure.needsNewConnection()) {
                route.avoid(endpoint);
            }
            throw failure.toException(false);
        }
    }

    /** Abandons an overdue call once a partition has a new leader, unless locked records may be arriving. */
    private <R> R await(Future<R> response, Connection connection, int waitMs)
            throws ExecutionException, InterruptedException {
        int elections = route.elections();
        try {
            for (long pauseMs = waitMs + Connection.OVERDUE_MS; ; pauseMs = LEADER_CHECK_MS) {
                try {
                    return response.get(pauseMs, TimeUnit.MILLISECONDS);
                } catch (TimeoutException overdue) {
                    if (connection.isReceiving()) {
                        return response.get();
                    }
                    if (route.elections() != elections && response.cancel(true)) {
                        throw new ExecutionException(Status.UNAVAILABLE
                                .withDescription(
                                        "no response from " + connection.endpoint() + ", and a leader has changed")
                                .asException());
                    }
                    route.onOverdue(connection.endpoint());
                }
            }
        } finally {
            response.cancel(true);
        }
    }

    @Override
    public void close() {
        network.close();
    }
}
