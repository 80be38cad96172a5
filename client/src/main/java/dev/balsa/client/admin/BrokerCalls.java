package dev.balsa.client.admin;

import dev.balsa.client.BalsaException;
import dev.balsa.client.ClientTimeoutException;
import dev.balsa.client.InterruptedClientException;
import dev.balsa.client.config.OptionValues;
import dev.balsa.client.net.BrokerChannels;
import dev.balsa.client.net.BrokerFailure;
import dev.balsa.client.net.ChannelFactory;
import dev.balsa.client.net.ClientClock;
import dev.balsa.client.net.ClientNetwork;
import dev.balsa.client.net.Connection;
import dev.balsa.client.net.UnaryCalls;
import dev.balsa.common.net.Backoff;
import dev.balsa.proto.v1.BrokerMetadata;
import dev.balsa.proto.v1.GetMetadataRequest;
import dev.balsa.proto.v1.GetMetadataResponse;
import dev.balsa.proto.v1.MetadataServiceGrpc;
import dev.balsa.proto.v1.Reason;
import io.grpc.ClientCall;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import java.net.ConnectException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Blocking RPCs with retry and failover. Any broker can serve a request, forwarding it if necessary. */
final class BrokerCalls implements AutoCloseable {
    private static final int MAX_BROKERS = 1000;
    private static final long PROBE_GRACE_MS = 200;

    /** Guards against endless pagination. At 1000 items per page, no cluster reaches it. */
    private static final int MAX_PAGES = 10_000;

    private final ClientNetwork network;
    private final BrokerChannels channels;
    private final Set<String> endpoints;
    private final Backoff backoff;
    private final long requestTimeoutMs;
    private final long callTimeoutMs;
    private volatile boolean probed;
    private boolean closed;

    BrokerCalls(OptionValues options, ChannelFactory factory, RandomGenerator random) {
        this.network = ClientNetwork.of(options, factory, ClientClock.SYSTEM, Runnable::run);
        this.channels = network.newChannels();
        this.endpoints = new LinkedHashSet<>(options.list(AdminOptions.BOOTSTRAP_SERVERS));
        this.backoff = new Backoff(
                options.longValue(AdminOptions.RETRY_BACKOFF_MS),
                options.longValue(AdminOptions.RETRY_BACKOFF_MAX_MS),
                random);
        this.requestTimeoutMs = options.longValue(AdminOptions.REQUEST_TIMEOUT_MS);
        this.callTimeoutMs = options.longValue(AdminOptions.DEFAULT_API_TIMEOUT_MS);
    }

    /** A non-retriable error. It is ambiguous if an earlier attempt may have taken effect. */
    private static final class RejectedException extends Exception {
        private static final long serialVersionUID = 1L;
        private final transient BrokerFailure failure;
        private final boolean ambiguous;

        RejectedException(BrokerFailure failure, boolean ambiguous) {
            super(failure.message(), null, false, false);
            this.failure = failure;
            this.ambiguous = ambiguous;
        }

        BalsaException toException() {
            return failure.toException(!ambiguous && failure.hasDefiniteReason());
        }
    }

    /**
     * Tries the brokers in turn until one responds.
     *
     * @throws BalsaException on a non-retriable error, or on timeout with the last failure
     */
    <Q, R> R call(MethodDescriptor<Q, R> method, Q request) {
        return call(method, request, response -> null);
    }

    /** @param extractError returns the error embedded in a response, or null */
    <Q, R> R call(MethodDescriptor<Q, R> method, Q request, Function<R, @Nullable BrokerFailure> extractError) {
        try {
            return retry(method, request, extractError);
        } catch (RejectedException rejected) {
            throw rejected.toException();
        }
    }

    /** Repeats a read on a second broker if the response is incomplete, since the first may have lost its peers. */
    <Q, R> R callPreferring(MethodDescriptor<Q, R> method, Q request, Predicate<R> isComplete) {
        R response = call(method, request);
        List<String> brokers = snapshot();
        if (isComplete.test(response) || brokers.size() < 2) {
            return response;
        }
        deprioritize(brokers.get(0));
        return call(method, request);
    }

    /**
     * Makes a change that the broker rejects when it is repeated.
     *
     * @param ifRepeated the reason of that rejection
     * @param isApplied confirms that the cluster is as the request would have left it
     * @return empty if an earlier attempt, whose response was lost, has made the change
     */
    <Q, R> Optional<R> change(MethodDescriptor<Q, R> method, Q request, Reason ifRepeated, BooleanSupplier isApplied) {
        try {
            return Optional.of(retry(method, request, response -> null));
        } catch (RejectedException rejected) {
            if (rejected.ambiguous && rejected.failure.reason() == ifRepeated && isApplied.getAsBoolean()) {
                return Optional.empty();
            }
            throw rejected.toException();
        }
    }

    /** Deletes something, and also succeeds if it is gone after an attempt whose response was lost. */
    <Q, R> void delete(MethodDescriptor<Q, R> method, Q request, Reason ifMissing) {
        change(method, request, ifMissing, () -> true);
    }

    /**
     * Returns the items of all pages of a listing.
     *
     * @param fetch returns the page for a token, which is empty for the first page
     * @param nextToken is empty for the last page
     */
    static <P, T> List<T> allPages(
            Function<String, P> fetch, Function<P, String> nextToken, Function<P, Stream<T>> items) {
        List<T> all = new ArrayList<>();
        String token = "";
        for (int pages = 0; pages < MAX_PAGES; pages++) {
            P page = fetch.apply(token);
            items.apply(page).forEach(all::add);
            token = nextToken.apply(page);
            if (token.isEmpty()) {
                return all;
            }
        }
        throw new BalsaException("INTERNAL", "the listing exceeded the page limit", false, true, null);
    }

    private <Q, R> R retry(MethodDescriptor<Q, R> method, Q request, Function<R, @Nullable BrokerFailure> extractError)
            throws RejectedException {
        long deadlineNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(callTimeoutMs);
        if (!probed) {
            preferResponsiveBroker();
        }
        boolean ambiguous = false;
        for (int round = 1; ; round++) {
            BrokerFailure last = BrokerFailure.ofClient(Status.Code.UNAVAILABLE, "no broker is known");
            for (String endpoint : snapshot()) {
                try {
                    R response = attempt(endpoint, method, request, deadlineNanos);
                    BrokerFailure error = extractError.apply(response);
                    if (error == null) {
                        return response;
                    }
                    throw new AttemptFailedException(error, error.hasDefiniteReason());
                } catch (AttemptFailedException failed) {
                    last = failed.failure;
                    if (!shouldRetry(last)) {
                        throw new RejectedException(last, ambiguous);
                    }
                    ambiguous |= !failed.neverSent;
                    if (last.isUnavailable()) {
                        network.tryAnotherBrokerAt(endpoint);
                    }
                    deprioritize(endpoint);
                }
                if (System.nanoTime() - deadlineNanos > 0) {
                    throw timedOut(last);
                }
            }
            backOff(backoff.delayMs(round), deadlineNanos, last);
        }
    }

    /**
     * The controller is authoritative for unknown topics; only producers and consumers wait for metadata to propagate.
     */
    private static boolean shouldRetry(BrokerFailure failure) {
        return failure.isRetriable()
                && failure.reason() != Reason.REASON_UNKNOWN_TOPIC
                && failure.reason() != Reason.REASON_UNKNOWN_PARTITION;
    }

    /**
     * Calls one specific broker, without retries. In single-address mode, any broker forwards the request to it.
     *
     * @param forBrokerId returns the request that names the broker
     */
    <Q, R> R callBroker(String endpoint, MethodDescriptor<Q, R> method, Q request, IntFunction<Q> forBrokerId) {
        if (network.isSingleAddress()) {
            for (var broker : describeBrokers()) {
                if (broker.getEndpoint().equals(endpoint)) {
                    return call(method, forBrokerId.apply(broker.getId()));
                }
            }
        }
        long deadlineNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(requestTimeoutMs);
        try {
            return attempt(endpoint, method, request, deadlineNanos);
        } catch (AttemptFailedException failed) {
            throw failed.failure.toException(failed.neverSent);
        }
    }

    /**
     * Probes all brokers at once and moves the best one to the front, so that a frozen broker does not cost the next
     * call a request timeout. The best broker has the newest metadata among those that respond shortly after the first;
     * ties keep their order.
     */
    void preferResponsiveBroker() {
        probed = true;
        List<String> candidates = snapshot();
        if (candidates.size() < 2) {
            return;
        }
        record Probe(String endpoint, long metadataVersion) {}
        long timeoutMs = Math.min(requestTimeoutMs, callTimeoutMs);
        BlockingQueue<Probe> probes = new ArrayBlockingQueue<>(candidates.size());
        // No topic has an empty name, which keeps the responses small.
        GetMetadataRequest request =
                GetMetadataRequest.newBuilder().addTopics("").build();
        UnaryCalls calls = new UnaryCalls(channels, Runnable::run);
        for (String endpoint : candidates) {
            calls.start(endpoint, MetadataServiceGrpc.getGetMetadataMethod(), request, timeoutMs, outcome -> {
                long version = outcome instanceof UnaryCalls.Outcome.Success<GetMetadataResponse> response
                        ? response.value().getMetadataVersion()
                        : -1;
                probes.add(new Probe(endpoint, version));
            });
        }
        Map<String, Long> versions = new HashMap<>();
        try {
            for (int pending = candidates.size(); pending > 0; pending--) {
                Probe probe = probes.poll(versions.isEmpty() ? timeoutMs : PROBE_GRACE_MS, TimeUnit.MILLISECONDS);
                if (probe == null) {
                    break;
                }
                if (probe.metadataVersion() >= 0) {
                    versions.put(probe.endpoint(), probe.metadataVersion());
                }
            }
        } catch (InterruptedException e) {
            throw new InterruptedClientException("interrupted while probing brokers", e);
        }
        candidates.sort(Comparator.comparingLong(endpoint -> -versions.getOrDefault(endpoint, -1L)));
        candidates.forEach(this::deprioritize);
    }

    /** Adds all brokers as fallbacks, for work that must outlast the bootstrap servers. */
    void discoverBrokers() {
        addEndpoints(describeBrokers().stream().map(BrokerMetadata::getEndpoint).toList());
    }

    List<BrokerMetadata> describeBrokers() {
        var brokersOnly = GetMetadataRequest.newBuilder().addTopics("").build();
        return call(MetadataServiceGrpc.getGetMetadataMethod(), brokersOnly).getBrokersList();
    }

    /** Adds discovered brokers as fallbacks for the bootstrap servers. */
    synchronized void addEndpoints(List<String> more) {
        network.onDiscovered(more);
        for (String endpoint : network.brokers()) {
            if (endpoints.size() < MAX_BROKERS) {
                endpoints.add(endpoint);
            }
        }
    }

    /** Moves a broker to the end of the list, so that a frozen one does not cost every call a timeout. */
    private synchronized void deprioritize(String endpoint) {
        if (endpoints.remove(endpoint)) {
            endpoints.add(endpoint);
        }
    }

    private synchronized List<String> snapshot() {
        return new ArrayList<>(endpoints);
    }

    private <Q, R> R attempt(String endpoint, MethodDescriptor<Q, R> method, Q request, long deadlineNanos)
            throws AttemptFailedException {
        Connection connection = channels.get(endpoint);
        try {
            connection.awaitHealthyProxy(method, TimeUnit.NANOSECONDS.toMillis(deadlineNanos - System.nanoTime()));
        } catch (InterruptedException e) {
            throw new InterruptedClientException("interrupted while probing " + endpoint, e);
        }
        long remainingMs = TimeUnit.NANOSECONDS.toMillis(deadlineNanos - System.nanoTime());
        ClientCall<Q, R> call = connection.newCall(method, request, Math.min(requestTimeoutMs, remainingMs));
        try {
            return ClientCalls.blockingUnaryCall(call, request);
        } catch (StatusRuntimeException e) {
            BrokerFailure failure = BrokerFailure.of(e);
            // Nothing was sent if the connect failed, which gRPC reveals only through the cause.
            boolean neverSent = failure.hasDefiniteReason() || e.getStatus().getCause() instanceof ConnectException;
            throw new AttemptFailedException(failure, neverSent);
        }
    }

    private void backOff(long delayMs, long deadlineNanos, BrokerFailure last) {
        long remainingMs = TimeUnit.NANOSECONDS.toMillis(deadlineNanos - System.nanoTime());
        if (remainingMs <= delayMs) {
            throw timedOut(last);
        }
        try {
            awaitClose(TimeUnit.MILLISECONDS.toNanos(delayMs));
        } catch (InterruptedException e) {
            throw new InterruptedClientException("interrupted during retry backoff", e);
        }
    }

    /** Sleeps, waking early if the client is closed; the next attempt then fails. */
    private synchronized void awaitClose(long nanos) throws InterruptedException {
        long deadlineNanos = System.nanoTime() + nanos;
        for (long rest = nanos; !closed && rest > 0; rest = deadlineNanos - System.nanoTime()) {
            TimeUnit.NANOSECONDS.timedWait(this, rest);
        }
    }

    private BalsaException timedOut(BrokerFailure last) {
        return last.isTransport()
                ? new ClientTimeoutException(
                        "UNREACHABLE",
                        "no broker of " + String.join(",", snapshot()) + " responded within " + callTimeoutMs + " ms: "
                                + last.message(),
                        false)
                : last.toException(false);
    }

    @Override
    public synchronized void close() {
        closed = true;
        notifyAll();
        network.close();
    }

    private static final class AttemptFailedException extends Exception {
        private static final long serialVersionUID = 1L;

        private final transient BrokerFailure failure;
        private final boolean neverSent;

        AttemptFailedException(BrokerFailure failure, boolean neverSent) {
            super(failure.message(), null, false, false);
            this.failure = failure;
            this.neverSent = neverSent;
        }
    }
}
