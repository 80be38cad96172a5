package dev.balsa.chaos.workload;

import com.google.protobuf.ByteString;
import com.google.protobuf.BytesValue;
import dev.balsa.chaos.coverage.Invariant;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.protobuf.ProtoUtils;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.function.Consumer;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.RequestUtils;

/** The client's end of a simulated Kafka connection. A gRPC stream stands in for the socket, and carries its bytes. */
public final class WireConnection extends ClientCall.Listener<BytesValue> {
    public static final String SERVICE = "kafka";
    public static final MethodDescriptor<BytesValue, BytesValue> BYTES = MethodDescriptor.newBuilder(
                    ProtoUtils.marshaller(BytesValue.getDefaultInstance()),
                    ProtoUtils.marshaller(BytesValue.getDefaultInstance()))
            .setType(MethodDescriptor.MethodType.BIDI_STREAMING)
            .setFullMethodName(SERVICE + "/Bytes")
            .build();

    private static final double SPLIT_CHANCE = 0.1;

    private record Pending(RequestHeader header, Consumer<AbstractResponse> done, Runnable lost) {}

    private final ClientProcess process;
    private final ManagedChannel channel;
    private final ClientCall<BytesValue, BytesValue> call;
    private final Queue<Pending> pending = new ArrayDeque<>();
    private ByteString received = ByteString.EMPTY;
    private boolean isOpen = true;

    private WireConnection(ClientProcess process, ManagedChannel channel) {
        this.process = process;
        this.channel = channel;
        this.call = channel.newCall(BYTES, CallOptions.DEFAULT);
    }

    static WireConnection open(ClientProcess process, ManagedChannel channel) {
        WireConnection connection = new WireConnection(process, channel);
        connection.call.start(connection, new Metadata());
        connection.call.request(Integer.MAX_VALUE);
        return connection;
    }

    boolean isOpen() {
        return isOpen;
    }

    /** Invokes one of the callbacks. A timeout closes the connection, but its requests may still arrive. */
    void send(RequestHeader header, ApiMessage body, Consumer<AbstractResponse> done, Runnable lost) {
        ByteBuffer bytes = RequestUtils.serialize(header.data(), header.headerVersion(), body, header.apiVersion());
        ByteString frame = ByteString.copyFrom(
                        ByteBuffer.allocate(Integer.BYTES).putInt(0, bytes.remaining()))
                .concat(ByteString.copyFrom(bytes));
        int split = process.random().chance(SPLIT_CHANCE) ? process.random().between(1, frame.size() - 1) : 0;
        if (split > 0) {
            call.sendMessage(BytesValue.of(frame.substring(0, split)));
        }
        call.sendMessage(BytesValue.of(frame.substring(split)));
        Pending request = new Pending(header, done, lost);
        pending.add(request);
        process.schedule(RawClient.TIMEOUT_MS, () -> {
            if (pending.contains(request)) {
                call.halfClose();
                failPending();
            }
        });
    }

    @Override
    public void onMessage(BytesValue bytes) {
        received = received.concat(bytes.getValue());
        while (isOpen && received.size() >= Integer.BYTES) {
            int end = Integer.BYTES
                    + received.substring(0, Integer.BYTES)
                            .asReadOnlyByteBuffer()
                            .getInt();
            if (received.size() < end) {
                return;
            }
            ByteBuffer frame =
                    ByteBuffer.wrap(received.substring(Integer.BYTES, end).toByteArray());
            received = received.substring(end);
            Pending request = pending.remove();
            request.done().accept(parse(frame, request.header()));
        }
    }

    private static AbstractResponse parse(ByteBuffer frame, RequestHeader header) {
        try {
            return AbstractResponse.parseResponse(frame, header);
        } catch (RuntimeException e) {
            throw Invariant.KAFKA_ERRORS.violation("the response to " + header + " is malformed or out of order", e);
        }
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
        channel.shutdownNow();
        failPending();
    }

    private void failPending() {
        isOpen = false;
        while (!pending.isEmpty()) {
            pending.remove().lost().run();
        }
    }
}
