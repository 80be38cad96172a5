package dev.balsa.kafka.admin;

import dev.balsa.broker.api.RequestContext;
import dev.balsa.broker.api.memory.MemoryAccount;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.frontend.BrokerApi;
import dev.balsa.broker.security.access.Principal;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.kafka.protocol.ApiHandler;
import dev.balsa.kafka.protocol.ApiTable;
import dev.balsa.kafka.protocol.BoundedReader;
import dev.balsa.kafka.protocol.KafkaConnection;
import dev.balsa.kafka.protocol.KafkaErrors;
import dev.balsa.kafka.protocol.KafkaRequest;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.ObjectSerializationCache;
import org.apache.kafka.common.requests.AbstractRequest;

/**
 * Serves a request on the active controller, which need not have a Kafka listener. A relayed request is its API key,
 * version, client id and body. The reply is the response body.
 */
public final class ControllerRelay {
    public static final String PROTOCOL = "kafka";

    /**
     * The changes that one request may have in flight: half of the controller's queue. A change that finds it full gets
     * NOT_CONTROLLER, after which clients repeat the whole request, and report errors for what the first attempt did.
     */
    static final int MAX_IN_FLIGHT = 1_000;

    private ControllerRelay() {}

    /** Serves a request on the active controller. */
    interface Handler<Q, R> {
        CompletableFuture<R> handle(KafkaRequest request, Q body) throws FailureException;
    }

    /** Returns an API from version 0 on, all of whose requests go through {@link #serve}. */
    static <Q extends ApiMessage, R extends ApiMessage> ApiHandler<Q> api(
            ApiKeys key, int maxVersion, Class<Q> requestType, Class<R> responseType, Handler<Q, R> handler) {
        return ApiHandler.of(
                        key,
                        0,
                        maxVersion,
                        requestType,
                        (request, body) -> serve(request, body, responseType, () -> handler.handle(request, body)))
                .withErrors(KafkaErrors::controller);
    }

    /**
     * Runs {@code local} if this broker is the active controller, and otherwise relays the request. Waits out an
     * election, so {@code local} may run again after an attempt that changed nothing.
     */
    static <R extends ApiMessage> CompletableFuture<R> serve(
            KafkaRequest request, ApiMessage body, Class<R> responseType, Futures.Start<R> local) {
        return request.connection().isEmpty()
                ? Futures.attempt(local)
                : ControllerRetries.run(request, body, () -> send(request, body, responseType, local));
    }

    private static <R extends ApiMessage> CompletableFuture<R> send(
            KafkaRequest request, ApiMessage body, Class<R> responseType, Futures.Start<R> local) {
        BrokerApi api = request.api();
        int controllerId = api.metadata().controllerId();
        if (controllerId < 0 || controllerId == api.identity().brokerId()) {
            return Futures.attempt(local);
        }
        byte[] encoded = encode(body, request.version());
        byte[] clientId = request.clientId().getBytes(StandardCharsets.UTF_8);
        byte[] payload = ByteBuffer.allocate(2 * Short.BYTES + Integer.BYTES + clientId.length + encoded.length)
                .putShort(body.apiKey())
                .putShort(request.version())
                .putInt(clientId.length)
                .put(clientId)
                .put(encoded)
                .array();
        return api.relay()
                .send(request, controllerId, PROTOCOL, payload, request.timeoutNanos())
                .thenApply(reply -> {
                    ApiMessage response =
                            ApiKeys.forId(body.apiKey()).messageType.newResponse();
                    response.read(new ByteBufferAccessor(ByteBuffer.wrap(reply)), request.version());
                    return responseType.cast(response);
                });
    }

    /** Serves a request that another broker has relayed. */
    public static CompletableFuture<byte[]> receive(
            ApiTable apis, BrokerApi api, RequestContext context, byte[] payload) {
        var reader = new BoundedReader(ByteBuffer.wrap(payload));
        ApiHandler<?> handler = apis.find(reader.readShort());
        short version = reader.readShort();
        if (handler == null || !handler.supports(version)) {
            return Futures.failed(
                    ErrorReason.UNSUPPORTED_VERSION,
                    "the active controller does not support this request; upgrade all brokers");
        }
        String clientId = reader.readString(reader.readInt());
        AbstractRequest request = AbstractRequest.parseRequest(handler.key(), version, reader).request;
        return handler.start(new Relayed(api, context, version, clientId), request.data())
                .handle((response, thrown) -> encode(
                        thrown == null
                                ? response
                                : request.getErrorResponse(0, handler.toException(thrown))
                                        .data(),
                        version));
    }

    static byte[] encode(ApiMessage message, short version) {
        var cache = new ObjectSerializationCache();
        ByteBuffer bytes = ByteBuffer.allocate(message.size(cache, version));
        message.write(new ByteBufferAccessor(bytes), cache, version);
        return bytes.array();
    }

    private record Relayed(BrokerApi api, RequestContext context, short version, String clientId)
            implements KafkaRequest {
        @Override
        public Optional<KafkaConnection> connection() {
            return Optional.empty();
        }

        @Override
        public Principal principal() {
            return context.principal();
        }

        @Override
        public String listener() {
            return context.listener();
        }

        @Override
        public String clientHost() {
            return context.clientHost();
        }

        @Override
        public long remainingNanos() {
            return context.remainingNanos();
        }

        @Override
        public boolean isCancelled() {
            return context.isCancelled();
        }

        @Override
        public void onCancel(Runnable handler) {
            context.onCancel(handler);
        }

        @Override
        public MemoryAccount memory() {
            return context.memory();
        }
    }
}
