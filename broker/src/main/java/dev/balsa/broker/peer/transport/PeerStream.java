package dev.balsa.broker.peer.transport;

import dev.balsa.proto.internal.v1.ConnectRequest;
import dev.balsa.proto.internal.v1.ConnectResponse;
import dev.balsa.proto.internal.v1.PeerFrame;
import dev.balsa.proto.internal.v1.PeerHello;
import dev.balsa.proto.internal.v1.PeerServiceGrpc;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import org.jspecify.annotations.Nullable;

/**
 * One connection attempt: a dedicated channel with a single {@code Connect} RPC. A reused channel would apply gRPC's
 * own reconnect backoff of a second or more, whereas a new one connects immediately and reports failure. Not
 * thread-safe; callbacks run on network threads.
 */
final class PeerStream {
    /** Receives stream events, of which {@link #onClosed} is the last. */
    interface Listener {
        void onHello(PeerStream stream, PeerHello hello);

        void onWritable(PeerStream stream);

        void onClosed(PeerStream stream, Status status);
    }

    /** Bytes that gRPC buffers before applying backpressure. A lower value stalls the sender after every frame. */
    private static final int ON_READY_THRESHOLD_BYTES = 512 << 10;

    private final ManagedChannel channel;
    private final Listener listener;
    private @Nullable ClientCallStreamObserver<ConnectRequest> requests;

    PeerStream(ManagedChannel channel, Listener listener) {
        this.channel = channel;
        this.listener = listener;
    }

    void open() {
        Responses responses = new Responses();
        PeerServiceGrpc.newStub(channel)
                .withOnReadyThreshold(ON_READY_THRESHOLD_BYTES)
                .connect(responses);
        requests = responses.requests;
    }

    void send(PeerHello hello) {
        if (requests != null) {
            requests.onNext(ConnectRequest.newBuilder().setHello(hello).build());
        }
    }

    boolean isReady() {
        return requests != null && requests.isReady();
    }

    void send(PeerFrame frame) {
        if (requests != null) {
            requests.onNext(ConnectRequest.newBuilder().setFrame(frame).build());
        }
    }

    void close(String reason) {
        if (requests != null) {
            requests.cancel(reason, null);
        }
        channel.shutdownNow();
    }

    private final class Responses implements ClientResponseObserver<ConnectRequest, ConnectResponse> {
        private @Nullable ClientCallStreamObserver<ConnectRequest> requests;

        @Override
        public void beforeStart(ClientCallStreamObserver<ConnectRequest> stream) {
            requests = stream;
            stream.setOnReadyHandler(() -> listener.onWritable(PeerStream.this));
        }

        @Override
        public void onNext(ConnectResponse response) {
            listener.onHello(PeerStream.this, response.getHello());
        }

        @Override
        public void onError(Throwable error) {
            listener.onClosed(PeerStream.this, Status.fromThrowable(error));
        }

        @Override
        public void onCompleted() {
            listener.onClosed(PeerStream.this, Status.UNAVAILABLE.withDescription("the peer closed the connection"));
        }
    }
}
