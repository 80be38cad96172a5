package dev.balsa.broker.grpc;

import dev.balsa.broker.api.memory.ClientMemory;
import dev.balsa.broker.api.memory.MemoryAccount;
import dev.balsa.broker.peer.Detour;
import dev.balsa.broker.peer.Traffic;
import io.grpc.BindableService;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;

/**
 * Passes calls on between two brokers that cannot reach each other, without parsing them. The target verifies the
 * caller as it does on a direct connection. Runs on network threads.
 */
public final class DetourService implements BindableService {
    /** The brokers that have passed a call on, each followed by a comma. */
    private static final Metadata.Key<String> PATH = Metadata.Key.of("balsa-path", Metadata.ASCII_STRING_MARSHALLER);

    private final int brokerId;
    private final Function<Detour, Optional<Channel>> channels;
    private final ClientMemory memory;

    /** @param channels returns none unless the target is a connected peer, so no other address can be reached */
    public DetourService(int brokerId, Function<Detour, Optional<Channel>> channels, ClientMemory memory) {
        this.brokerId = brokerId;
        this.channels = channels;
        this.memory = memory;
    }

    @Override
    public ServerServiceDefinition bindService() {
        return ServerServiceDefinition.builder(Detour.SERVICE_NAME)
                .addMethod(Detour.METHOD, this::start)
                .build();
    }

    private ServerCall.Listener<byte[]> start(ServerCall<byte[], byte[]> inbound, Metadata headers) {
        Detour detour = Detour.removeFrom(headers);
        String path = Objects.requireNonNullElse(headers.get(PATH), ",");
        if (detour == null) {
            inbound.close(Status.OK, new Metadata());
            return new ServerCall.Listener<>() {};
        }
        Optional<Channel> channel = path.contains("," + brokerId + ",") ? Optional.empty() : channels.apply(detour);
        if (channel.isEmpty()) {
            inbound.close(unavailable("has no route to " + detour.endpoint()), new Metadata());
            return new ServerCall.Listener<>() {};
        }
        headers.discardAll(PATH);
        headers.put(PATH, path + brokerId + ",");
        ClientCall<byte[], byte[]> outbound = channel.get()
                .newCall(
                        Detour.METHOD.toBuilder()
                                .setFullMethodName(detour.method())
                                .build(),
                        CallOptions.DEFAULT
                                .withDeadline(Context.current().getDeadline())
                                .withMaxInboundMessageSize(GrpcPeerCalls.MAX_RESPONSE_BYTES));
        var requests = new Requests(inbound, outbound, detour.traffic());
        outbound.start(requests.new Responses(), headers);
        // Every peer method has one response. Asking for two lets the end of the call through.
        outbound.request(2);
        inbound.request(1);
        return requests;
    }

    private Status unavailable(String problem) {
        return Status.UNAVAILABLE.withDescription("broker " + brokerId + " " + problem);
    }

    /** Takes the next message only once the target is ready for it. */
    private final class Requests extends ServerCall.Listener<byte[]> {
        private final ServerCall<byte[], byte[]> inbound;
        private final ClientCall<byte[], byte[]> outbound;
        private final boolean carriesRecords;
        private final MemoryAccount account = new MemoryAccount(memory, new ClientMemory.Shares());
        private final AtomicBoolean awaitsTarget = new AtomicBoolean();
        private volatile boolean lacksMemory;

        Requests(ServerCall<byte[], byte[]> inbound, ClientCall<byte[], byte[]> outbound, Traffic traffic) {
            this.inbound = inbound;
            this.outbound = outbound;
            this.carriesRecords = traffic == Traffic.WRITES || traffic == Traffic.READS;
        }

        private boolean reserve(byte[] message) {
            if (carriesRecords && message.length > 0 && !account.reserveResponse(message.length)) {
                lacksMemory = true;
            }
            return !lacksMemory;
        }

        @Override
        public void onMessage(byte[] message) {
            if (reserve(message)) {
                outbound.sendMessage(message);
                awaitsTarget.set(true);
                requestNext();
            } else {
                outbound.cancel("out of memory", null);
            }
        }

        private void requestNext() {
            if (outbound.isReady() && awaitsTarget.getAndSet(false)) {
                inbound.request(1);
            }
        }

        @Override
        public void onHalfClose() {
            if (!lacksMemory) {
                outbound.halfClose();
            }
        }

        @Override
        public void onCancel() {
            outbound.cancel("the caller has left", null);
            account.close();
        }

        @Override
        public void onComplete() {
            account.close();
        }

        private final class Responses extends ClientCall.Listener<byte[]> {
            @Override
            public void onReady() {
                requestNext();
            }

            @Override
            public void onHeaders(Metadata headers) {
                inbound.sendHeaders(new Metadata());
            }

            @Override
            public void onMessage(byte[] message) {
                account.releaseResponses();
                if (reserve(message)) {
                    inbound.sendMessage(message);
                }
            }

            @Override
            public void onClose(Status status, Metadata trailers) {
                if (lacksMemory) {
                    inbound.close(unavailable("is short of memory"), new Metadata());
                } else {
                    inbound.close(status, trailers);
                }
            }
        }
    }
}
