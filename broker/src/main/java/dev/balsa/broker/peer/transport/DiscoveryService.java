package dev.balsa.broker.peer.transport;

import dev.balsa.broker.config.ControllerVoter;
import dev.balsa.common.net.Endpoint;
import dev.balsa.proto.internal.v1.DirectoryLineage;
import dev.balsa.proto.internal.v1.DirectoryStart;
import dev.balsa.proto.internal.v1.DiscoveryServiceGrpc;
import dev.balsa.proto.internal.v1.NodeState;
import dev.balsa.proto.internal.v1.ProbeRequest;
import dev.balsa.proto.internal.v1.ProbeResponse;
import io.grpc.Channel;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.net.URI;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.function.BiConsumer;
import java.util.function.UnaryOperator;

/** Both ends of the discovery RPC. Rejects malformed states and other protocol versions. Thread-safe; never blocks. */
public final class DiscoveryService extends DiscoveryServiceGrpc.DiscoveryServiceImplBase {
    private static final int MAX_QUEUED = 1_024;

    private final Executor thread;
    private final UnaryOperator<NodeState> handler;
    private final Semaphore capacity = new Semaphore(MAX_QUEUED);

    /** @param handler maps a request to its response, on {@code thread} */
    public DiscoveryService(Executor thread, UnaryOperator<NodeState> handler) {
        this.thread = thread;
        this.handler = handler;
    }

    @Override
    public void probe(ProbeRequest request, StreamObserver<ProbeResponse> responses) {
        Status status = validate(request.getProtocolVersion(), request.getMaxProtocolVersion(), request.getState());
        if (!status.isOk()) {
            responses.onError(status.asRuntimeException());
        } else if (!capacity.tryAcquire()) {
            responses.onError(Status.RESOURCE_EXHAUSTED
                    .withDescription("too many queued probes")
                    .asRuntimeException());
        } else {
            // Without a handler, responding to a cancelled call throws.
            ((ServerCallStreamObserver<ProbeResponse>) responses).setOnCancelHandler(() -> {});
            thread.execute(() -> {
                capacity.release();
                responses.onNext(ProbeResponse.newBuilder()
                        .setProtocolVersion(ProtocolVersions.SUPPORTED.min())
                        .setMaxProtocolVersion(ProtocolVersions.SUPPORTED.max())
                        .setState(handler.apply(request.getState()))
                        .build());
                responses.onCompleted();
            });
        }
    }

    /**
     * Sends a probe without a deadline; closing the channel cancels it.
     *
     * @param callback called once on a network thread; the state is meaningful only if the status is OK
     */
    public static void probe(Channel channel, NodeState request, BiConsumer<NodeState, Status> callback) {
        DiscoveryServiceGrpc.newStub(channel)
                .probe(
                        ProbeRequest.newBuilder()
                                .setProtocolVersion(ProtocolVersions.SUPPORTED.min())
                                .setMaxProtocolVersion(ProtocolVersions.SUPPORTED.max())
                                .setState(request)
                                .build(),
                        new StreamObserver<>() {
                            private ProbeResponse last = ProbeResponse.getDefaultInstance();

                            @Override
                            public void onNext(ProbeResponse response) {
                                last = response;
                            }

                            @Override
                            public void onError(Throwable error) {
                                callback.accept(last.getState(), Status.fromThrowable(error));
                            }

                            @Override
                            public void onCompleted() {
                                callback.accept(
                                        last.getState(),
                                        validate(
                                                last.getProtocolVersion(),
                                                last.getMaxProtocolVersion(),
                                                last.getState()));
                            }
                        });
    }

    private static Status validate(int minVersion, int maxVersion, NodeState state) {
        Status versions = new ProtocolVersions(minVersion, maxVersion).check();
        if (!versions.isOk()) {
            return versions;
        }
        try {
            var _ = UUID.fromString(state.getIncarnation());
            var _ = URI.create("dns://" + Endpoint.parse(state.getEndpoint()));
            if (!state.getClusterId().isEmpty()) {
                ControllerVoter.parseAll(state.getInitialControllersList());
                validate(state.getLineage());
                state.getKnownList().forEach(DiscoveryService::validate);
            }
            return Status.OK;
        } catch (IllegalArgumentException e) {
            return Status.INVALID_ARGUMENT.withDescription("malformed node state: " + e.getMessage());
        }
    }

    private static void validate(DirectoryLineage lineage) {
        List<DirectoryStart> starts = lineage.getStartsList();
        if (starts.isEmpty() || starts.getLast().getNumber() - starts.getFirst().getNumber() != starts.size() - 1) {
            throw new IllegalArgumentException("the starts of node " + lineage.getNodeId() + " are not consecutive");
        }
    }
}
