package dev.balsa.broker.server;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.google.protobuf.Message;
import com.google.protobuf.util.JsonFormat;
import dev.balsa.broker.grpc.protocol.GrpcErrors;
import dev.balsa.broker.security.WrongPortLog.Listener;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.Base64;
import java.util.Iterator;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** Sends gRPC calls as JSON over HTTP, so that the same assertions serve both transports. */
final class JsonChannel extends Channel {
    private final HttpClient client;
    private final URI base;

    JsonChannel(HttpClient client, URI base) {
        this.client = client;
        this.base = base;
    }

    @Override
    public String authority() {
        return base.getAuthority();
    }

    @Override
    public <Q, R> ClientCall<Q, R> newCall(MethodDescriptor<Q, R> method, CallOptions options) {
        return new Call<>(method, options);
    }

    private final class Call<Q, R> extends ClientCall<Q, R> {
        private final MethodDescriptor.PrototypeMarshaller<R> responses;
        private final HttpRequest.Builder request;
        private Listener<R> listener;

        Call(MethodDescriptor<Q, R> method, CallOptions options) {
            responses = (MethodDescriptor.PrototypeMarshaller<R>) method.getResponseMarshaller();
            request = HttpRequest.newBuilder(base.resolve("/" + method.getFullMethodName()))
                    .header("Content-Type", "application/json")
                    .header(
                            "Connect-Timeout-Ms",
                            Long.toString(options.getDeadline().timeRemaining(TimeUnit.MILLISECONDS)));
        }

        @Override
        public void start(Listener<R> listener, Metadata headers) {
            this.listener = listener;
            for (String name : headers.keys()) {
                request.header(
                        name,
                        name.endsWith(Metadata.BINARY_HEADER_SUFFIX)
                                ? Base64.getEncoder()
                                        .encodeToString(
                                                headers.get(Metadata.Key.of(name, Metadata.BINARY_BYTE_MARSHALLER)))
                                : headers.get(Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER)));
            }
        }

        @Override
        public void sendMessage(Q message) {
            Thread.startVirtualThread(() -> {
                Metadata trailers = new Metadata();
                try {
                    listener.onClose(exchange((Message) message, trailers), trailers);
                } catch (IOException | InterruptedException | RuntimeException e) {
                    listener.onClose(Status.fromThrowable(e), trailers);
                }
            });
        }

        private Status exchange(Message message, Metadata trailers) throws IOException, InterruptedException {
            request.POST(
                    HttpRequest.BodyPublishers.ofString(JsonFormat.printer().print(message)));
            HttpResponse<Stream<String>> response = client.send(request.build(), HttpResponse.BodyHandlers.ofLines());
            Status status = Status.OK;
            for (Iterator<String> lines = response.body().iterator(); lines.hasNext(); ) {
                String line = lines.next();
                JsonObject json = JsonParser.parseString(line).getAsJsonObject();
                JsonObject error = response.statusCode() == 200 ? json.getAsJsonObject("error") : json;
                if (error == null) {
                    Message.Builder builder = ((Message) responses.getMessagePrototype()).newBuilderForType();
                    JsonFormat.parser().merge(line, builder);
                    listener.onMessage(responses.getMessageClass().cast(builder.build()));
                } else {
                    trailers.put(GrpcErrors.REASON_TRAILER, error.get("reason").getAsString());
                    status = Status.UNKNOWN.withDescription(line);
                }
            }
            return status;
        }

        @Override
        public void request(int messages) {}

        @Override
        public void halfClose() {}

        @Override
        public void cancel(String message, Throwable cause) {
            throw new UnsupportedOperationException();
        }
    }
}
