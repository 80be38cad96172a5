package dev.balsa.client.producer;

import dev.balsa.client.net.BrokerFailure;
import dev.balsa.client.net.ClientNetwork;
import dev.balsa.client.net.Connection;
import dev.balsa.client.net.Inbox;
import dev.balsa.proto.v1.ProduceServiceGrpc;
import dev.balsa.proto.v1.ProduceStreamRequest;
import dev.balsa.proto.v1.ProduceStreamResponse;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Status;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.ClientResponseObserver;
import org.jspecify.annotations.Nullable;

/** A produce stream to one broker. Confined to the sender thread, which receives events through the inbox. */
final class ProduceStream {
    /** The default of 32 KiB would stop the sender after every frame. */
    private static final int ON_READY_THRESHOLD_BYTES = 512 << 10;

    /** Receives stream events on the sender thread. */
    interface Listener {
        void onResponse(ProduceStream stream, ProduceStreamResponse response);

        /** The final event of a stream. */
        void onClosed(ProduceStream stream, BrokerFailure failure);
    }

    private final ClientNetwork.Route route;
    private final Connection connection;
    private final ClientCall<ProduceStreamRequest, ProduceStreamResponse> call;
    private final Inbox inbox;
    private final Listener listener;
    private @Nullable ClientCallStreamObserver<ProduceStreamRequest> requests;

    private ProduceStream(ClientNetwork.Route route, Connection connection, Inbox inbox, Listener listener) {
        this.route = route;
        this.connection = connection;
        this.call = connection.newStream(
                ProduceServiceGrpc.getProduceStreamMethod(),
                CallOptions.DEFAULT.withOnReadyThreshold(ON_READY_THRESHOLD_BYTES));
        this.inbox = inbox;
        this.listener = listener;
    }

    static ProduceStream open(ClientNetwork.Route route, Connection connection, Inbox inbox, Listener listener) {
        ProduceStream stream = new ProduceStream(route, connection, inbox, listener);
        ClientCalls.asyncBidiStreamingCall(stream.call, stream.new Responses());
        return stream;
    }

    ClientNetwork.Route route() {
        return route;
    }

    boolean isRetired() {
        return Connection.isRetired(call);
    }

    Connection connection() {
        return connection;
    }

    /** Returns whether flow control allows a send. gRPC buffers without limit if this is ignored. */
    boolean isReady() {
        return requests != null && requests.isReady();
    }

    /** Call only if {@link #isReady}. */
    void send(ProduceStreamRequest request) {
        if (requests != null) {
            requests.onNext(request);
        }
    }

    /** Cancels the stream. In-flight batches may still be written. */
    void cancel(String cause) {
        if (requests != null) {
            requests.cancel(cause, null);
        }
    }

    private final class Responses implements ClientResponseObserver<ProduceStreamRequest, ProduceStreamResponse> {
        @Override
        public void beforeStart(ClientCallStreamObserver<ProduceStreamRequest> requestStream) {
            requests = requestStream;
            requestStream.setOnReadyHandler(inbox::wake);
        }

        @Override
        public void onNext(ProduceStreamResponse response) {
            inbox.execute(() -> listener.onResponse(ProduceStream.this, response));
        }

        @Override
        public void onError(Throwable error) {
            BrokerFailure failure = BrokerFailure.of(error);
            inbox.execute(() -> listener.onClosed(ProduceStream.this, failure));
        }

        @Override
        public void onCompleted() {
            onError(Status.UNAVAILABLE
                    .withDescription("the broker ended the stream")
                    .asRuntimeException());
        }
    }
}
