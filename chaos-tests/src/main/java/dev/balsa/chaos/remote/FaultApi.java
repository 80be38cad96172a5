package dev.balsa.chaos.remote;

import dev.balsa.client.BalsaException;
import dev.balsa.client.admin.BalsaAdmin;
import dev.balsa.client.admin.BrokerDescription;
import dev.balsa.client.net.ClientSecurity;
import dev.balsa.common.net.ChannelSecurity;
import dev.balsa.common.net.GrpcChannels;
import dev.balsa.proto.fault.v1alpha1.ActiveFault;
import dev.balsa.proto.fault.v1alpha1.Fault;
import dev.balsa.proto.fault.v1alpha1.FaultServiceGrpc;
import dev.balsa.proto.fault.v1alpha1.HealFaultsRequest;
import dev.balsa.proto.fault.v1alpha1.InjectFaultRequest;
import dev.balsa.proto.fault.v1alpha1.ListFaultsRequest;
import dev.balsa.proto.fault.v1alpha1.ListFaultsResponse;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Collectors;

/** A client for the brokers' fault injection service. Thread-safe. */
public final class FaultApi implements AutoCloseable {
    private static final Metadata.Key<String> REASON =
            Metadata.Key.of("balsa-reason", Metadata.ASCII_STRING_MARSHALLER);
    private static final long DEADLINE_MS = 5_000;

    private final Map<Integer, String> endpoints;
    private final ChannelSecurity security;
    private final Map<Integer, ManagedChannel> channels = new ConcurrentHashMap<>();

    private FaultApi(Map<Integer, String> endpoints, ChannelSecurity security) {
        this.security = security;
        this.endpoints = new TreeMap<>(endpoints);
    }

    /**
     * Creates a client for known plaintext brokers, without a metadata request.
     *
     * @param endpoints client listeners by broker id
     */
    public static FaultApi at(Map<Integer, String> endpoints) {
        return new FaultApi(endpoints, ChannelSecurity.PLAINTEXT);
    }

    /**
     * Creates a client for all brokers of a cluster.
     *
     * @param options the configuration of the admin client, for its security options
     * @throws BalsaException if the brokers cannot be listed
     */
    public static FaultApi of(BalsaAdmin admin, Map<String, String> options) {
        return new FaultApi(
                admin.describeCluster().brokers().stream()
                        .collect(Collectors.toMap(BrokerDescription::id, BrokerDescription::endpoint)),
                ClientSecurity.of(options));
    }

    /** Thrown when a broker rejects a request or is unreachable. */
    public static final class FaultApiException extends IOException {
        private static final long serialVersionUID = 1L;

        private final String reason;

        FaultApiException(String reason, String message, Throwable cause) {
            super(message, cause);
            this.reason = reason;
        }

        /** Returns the broker's error reason, or else the gRPC status name. */
        public String reason() {
            return reason;
        }

        /** Whether fault injection is disabled on the broker. */
        public boolean isOff() {
            return reason.equals("FAULT_INJECTION_OFF") || reason.equals(Status.Code.UNIMPLEMENTED.name());
        }
    }

    /** Returns the broker ids in ascending order. */
    public List<Integer> brokers() {
        return List.copyOf(endpoints.keySet());
    }

    /** Requests to one broker. */
    public interface BrokerAction {
        void on(int broker) throws FaultApiException;
    }

    /** Runs an action on every broker, also after it has failed on one, and returns the failures. */
    public static List<FaultApiException> onEach(Collection<Integer> brokers, BrokerAction action) {
        List<FaultApiException> failures = new ArrayList<>();
        for (int broker : brokers) {
            try {
                action.on(broker);
            } catch (FaultApiException e) {
                failures.add(e);
            }
        }
        return failures;
    }

    /** @param leaseMs time until the fault expires */
    public ActiveFault inject(int broker, Fault fault, long leaseMs) throws FaultApiException {
        return call(
                        broker,
                        stub -> stub.injectFault(InjectFaultRequest.newBuilder()
                                .setFault(fault)
                                .setLeaseMs(leaseMs)
                                .build()))
                .getFault();
    }

    public ListFaultsResponse list(int broker) throws FaultApiException {
        return call(broker, stub -> stub.listFaults(ListFaultsRequest.getDefaultInstance()));
    }

    /**
     * @param ids the faults to heal; empty for all
     * @return the ids of those that were active
     */
    public List<Long> heal(int broker, List<Long> ids) throws FaultApiException {
        return call(
                        broker,
                        stub -> stub.healFaults(
                                HealFaultsRequest.newBuilder().addAllIds(ids).build()))
                .getHealedIdsList();
    }

    private <T> T call(int broker, Function<FaultServiceGrpc.FaultServiceBlockingStub, T> call)
            throws FaultApiException {
        String endpoint = endpoints.get(broker);
        if (endpoint == null) {
            throw new IllegalArgumentException("there is no broker " + broker + "; there are " + endpoints.keySet());
        }
        ManagedChannel channel = channels.computeIfAbsent(
                broker, id -> GrpcChannels.builder(endpoint, security).build());
        try {
            return call.apply(
                    FaultServiceGrpc.newBlockingStub(channel).withDeadlineAfter(DEADLINE_MS, TimeUnit.MILLISECONDS));
        } catch (StatusRuntimeException e) {
            Metadata trailers = e.getTrailers();
            String reason = trailers == null ? null : trailers.get(REASON);
            String message = e.getStatus().getDescription();
            throw new FaultApiException(
                    reason != null ? reason : e.getStatus().getCode().name(),
                    "broker " + broker + " at " + endpoint + ": "
                            + (message != null
                                    ? message
                                    : e.getStatus().getCode().name()),
                    e);
        }
    }

    @Override
    public void close() {
        channels.values().forEach(ManagedChannel::shutdownNow);
    }
}
