package dev.balsa.broker.peer;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import org.jspecify.annotations.Nullable;

/**
 * The headers that ask a broker to pass a call on to another one. The call keeps its messages and its other headers.
 *
 * @param endpoint the host:port of the target's peer listener. An id would not do, since probes verify addresses.
 * @param method the full name of the method to call there
 */
public record Detour(String endpoint, String method, Traffic traffic) {
    public static final String SERVICE_NAME = "balsa.internal.v1.DetourService";

    /** Has no {@code .proto} file, since its messages are those of any method. Without the headers, it is a ping. */
    public static final MethodDescriptor<byte[], byte[]> METHOD = MethodDescriptor.newBuilder(
                    new Unparsed(), new Unparsed())
            .setFullMethodName(SERVICE_NAME + "/Forward")
            .setType(MethodDescriptor.MethodType.BIDI_STREAMING)
            .build();

    private static final Metadata.Key<String> HEADER =
            Metadata.Key.of("balsa-detour", Metadata.ASCII_STRING_MARSHALLER);

    /**
     * Removes the detour from the headers of a call. Returns null if they have none.
     *
     * @throws IllegalArgumentException if it is malformed
     */
    public static @Nullable Detour removeFrom(Metadata headers) {
        String value = headers.get(HEADER);
        if (value == null) {
            return null;
        }
        headers.discardAll(HEADER);
        String[] parts = value.split(" ", -1);
        if (parts.length != 3) {
            throw new IllegalArgumentException("malformed detour: " + value);
        }
        return new Detour(parts[0], parts[1], Traffic.valueOf(parts[2]));
    }

    /** Creates the call on a channel to the broker that passes it on. */
    <Q, R> ClientCall<Q, R> newCall(Channel via, MethodDescriptor<Q, R> original, CallOptions options) {
        MethodDescriptor<Q, R> renamed = original.toBuilder()
                .setFullMethodName(METHOD.getFullMethodName())
                .build();
        return new SimpleForwardingClientCall<>(via.newCall(renamed, options)) {
            @Override
            public void start(Listener<R> listener, Metadata headers) {
                headers.put(HEADER, endpoint + " " + method + " " + traffic);
                super.start(new Responses<>(listener), headers);
            }
        };
    }

    /** Hides why a connection was lost. A reset would pass for a crash of the target, which starts elections. */
    private static final class Responses<R> extends SimpleForwardingClientCallListener<R> {
        Responses(ClientCall.Listener<R> listener) {
            super(listener);
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            super.onClose(
                    status.getCode() == Status.Code.UNAVAILABLE
                            ? Status.UNAVAILABLE.withDescription("on a detour: " + status.getDescription())
                            : status,
                    trailers);
        }
    }

    private record Unparsed() implements MethodDescriptor.Marshaller<byte[]> {
        @Override
        public InputStream stream(byte[] message) {
            return new ByteArrayInputStream(message);
        }

        @Override
        public byte[] parse(InputStream message) {
            try {
                return message.readAllBytes();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }
}
