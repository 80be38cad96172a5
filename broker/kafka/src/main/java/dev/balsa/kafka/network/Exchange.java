package dev.balsa.kafka.network;

import dev.balsa.broker.api.memory.MemoryAccount;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.frontend.BrokerApi;
import dev.balsa.broker.http.listener.ListenerDependencies;
import dev.balsa.broker.limit.Limit;
import dev.balsa.broker.metadata.BatchLimit;
import dev.balsa.broker.security.access.Principal;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.kafka.protocol.ApiHandler;
import dev.balsa.kafka.protocol.ApiTable;
import dev.balsa.kafka.protocol.BoundedReader;
import dev.balsa.kafka.protocol.ClientSoftware;
import dev.balsa.kafka.protocol.KafkaConnection;
import dev.balsa.kafka.protocol.KafkaRequest;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.ByteBufAllocator;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.errors.BrokerNotAvailableException;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.ApiVersionsRequest;
import org.apache.kafka.common.requests.ProduceRequest;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.SaslAuthenticateRequest;
import org.jspecify.annotations.Nullable;

/** One request, from its frame to its encoded response. Only the {@code RequestContext} methods are thread-safe. */
final class Exchange implements KafkaRequest {
    /** Smaller responses are not charged: a connection has few at a time. */
    private static final int UNCHARGED_RESPONSE_BYTES = 16 << 10;
    /** Each element of a request starts an operation and gets a result, which are larger than itself. */
    private static final int WORK_PER_OBJECT_BYTE = 4;

    private final KafkaConnection connection;
    private final ListenerDependencies dependencies;
    private final ApiHandler<?> handler;
    private final RequestHeader header;
    private final AbstractRequest request;
    private final MemoryAccount memory;
    private final boolean isRawToken;
    private final boolean hasMemory;
    private final long objectBytes;
    private final int sizeBytes;
    private final int oversizedBytes;
    private final int sequence;
    private final String software;
    private final Cancellation cancellation = new Cancellation();
    private final long receivedNanos = System.nanoTime();
    private Errors outcome = Errors.NONE;
    private @Nullable ApiMessage response;
    private List<Runnable> releases = List.of();
    private List<FileTransfer.Part> fileParts = List.of();
    private boolean completed;

    /**
     * @param isRawToken whether the frame is a bare SASL token, which is served as version 0 of SaslAuthenticate
     * @throws RuntimeException if the frame is malformed, or its API or version is not served
     */
    Exchange(
            KafkaConnection connection,
            ListenerDependencies dependencies,
            ApiTable apis,
            FrameReader.Frame frame,
            boolean isRawToken) {
        this.isRawToken = isRawToken;
        this.connection = connection;
        this.dependencies = dependencies;
        memory = frame.memory();
        ByteBuffer bytes = frame.bytes();
        sizeBytes = bytes.remaining();
        short key = isRawToken ? ApiKeys.SASL_AUTHENTICATE.id : bytes.getShort(0);
        short version = isRawToken ? 0 : bytes.getShort(Short.BYTES);
        ApiHandler<?> found = apis.find(key);
        if (found == null || (!found.supports(version) && found.key() != ApiKeys.API_VERSIONS)) {
            throw new InvalidRequestException(
                    "version " + version + " of API " + key + " is not supported; see the Kafka compatibility page");
        }
        handler = found;
        if (found.key() != ApiKeys.PRODUCE && dependencies.memory().requests().isLarge(sizeBytes)) {
            throw new InvalidRequestException("a " + found.key().name + " request of " + sizeBytes
                    + " bytes is too large; divide it into several");
        }
        oversizedBytes = frame.oversizedBytes();
        BoundedReader reader = new BoundedReader(bytes, oversizedBytes > 0 ? _ -> {} : null);
        if (isRawToken) {
            header = new RequestHeader(found.key(), version, "", 0);
            request = new SaslAuthenticateRequest(
                    new SaslAuthenticateRequestData().setAuthBytes(reader.readArray(sizeBytes)), version);
        } else if (found.supports(version)) {
            short headerVersion = found.key().requestHeaderVersion(version);
            header = new RequestHeader(new RequestHeaderData(reader, headerVersion), headerVersion);
            if (found.key() == ApiKeys.LIST_TRANSACTIONS) {
                // Flink filters by every producer of its topics.
                reader.allowLongArrays();
            }
            // Trailing bytes are ignored, because librdkafka sends some.
            request = AbstractRequest.parseRequest(found.key(), version, reader).request;
        } else {
            // A newer client learns the supported versions from an error in the format of version 0 (KIP-511).
            header = new RequestHeader(ApiKeys.API_VERSIONS, (short) 0, "", bytes.getInt(2 * Short.BYTES));
            request = new ApiVersionsRequest(new ApiVersionsRequestData(), (short) 0, version);
        }
        objectBytes = reader.objectBytes();
        hasMemory = memory.reserve(objectBytes);
        ClientSoftware client = ClientSoftware.of(connection);
        software = client.name();
        sequence = client.ordersRequests() ? header.correlationId() & Integer.MAX_VALUE : UNORDERED;
    }

    ApiKeys key() {
        return handler.key();
    }

    int sizeBytes() {
        return sizeBytes;
    }

    boolean isCompleted() {
        return completed;
    }

    /** Runs the handler, and then {@code onCompleted} on the event loop. */
    void start(Runnable onCompleted) {
        var _ = handle().whenCompleteAsync(
                        (message, thrown) -> {
                            try {
                                response = thrown == null ? message : errorResponse(thrown);
                            } catch (RuntimeException e) {
                                connection.close("no error response fits a " + key().name + " request: " + e);
                            }
                            completed = true;
                            onCompleted.run();
                        },
                        connection.loop());
    }

    private CompletableFuture<? extends ApiMessage> handle() {
        if (request instanceof ApiVersionsRequest versions && versions.hasUnsupportedRequestVersion()) {
            return CompletableFuture.failedFuture(Errors.UNSUPPORTED_VERSION.exception());
        }
        if (oversizedBytes > 0) {
            return Futures.failed(BatchLimit.ofMemory(
                            api().identity().brokerId(), dependencies.memory().maxBatchBytes())
                    .exceededBy(oversizedBytes));
        }
        if (!hasMemory) {
            return Futures.failed(
                    Limit.REQUEST_MEMORY.failure(ErrorReason.THROTTLED, "this broker has too many requests in flight"));
        }
        try {
            if (!handler.carriesRecords()) {
                memory.reserveListing(WORK_PER_OBJECT_BYTE * objectBytes);
            }
        } catch (FailureException e) {
            return CompletableFuture.failedFuture(e);
        }
        return handler.start(this, request.data());
    }

    private @Nullable ApiMessage errorResponse(Throwable thrown) {
        ApiException error = handler.toException(thrown);
        outcome = Errors.forException(error);
        if (!expectsResponse()) {
            // As in Kafka, this is the only way to make the producer refresh its metadata.
            connection.close("a write with acks=0 failed: " + error.getMessage());
            return null;
        }
        if (key() == ApiKeys.METADATA) {
            // Clients would take the error response for a cluster without brokers or topics.
            connection.close("cannot serve a Metadata request: " + error.getMessage());
            return null;
        }
        if (key() == ApiKeys.OFFSET_FETCH
                && error instanceof RetriableException
                && ClientSoftware.of(connection).repeatsOffsetFetchByDisconnect()) {
            connection.close("the client must repeat an OffsetFetch request: " + error.getMessage());
            return null;
        }
        return request.getErrorResponse(0, error).data();
    }

    boolean expectsResponse() {
        return !(request instanceof ProduceRequest produce && produce.acks() == 0);
    }

    /** Returns the buffers of the response, or none if the client expects none. */
    List<ByteBuf> encode(ByteBufAllocator allocator) {
        if (response == null || !expectsResponse()) {
            return List.of();
        }
        if (isRawToken && response instanceof SaslAuthenticateResponseData sasl) {
            byte[] token = sasl.authBytes();
            return sasl.errorCode() == Errors.NONE.code()
                    ? List.of(allocator.buffer().writeInt(token.length).writeBytes(token))
                    : List.of();
        }
        var writer = new ResponseWriter(allocator, header.correlationId(), response, version());
        response = null;
        int unreservedBytes = writer.sizeExcludingRecords();
        if (unreservedBytes > UNCHARGED_RESPONSE_BYTES && !memory.reserve(unreservedBytes)) {
            throw new BrokerNotAvailableException(
                    "this broker has no memory for a response of " + unreservedBytes + " bytes");
        }
        List<ByteBuf> frame = writer.encode();
        releases = writer.releases();
        fileParts = writer.fileParts();
        memory.releaseListing(Long.MAX_VALUE);
        return frame;
    }

    /** The batches that belong between the buffers from {@link #encode}. */
    List<FileTransfer.Part> fileParts() {
        return fileParts;
    }

    void cancel() {
        cancellation.cancel();
    }

    /** Releases the request's memory, once its response is written or will never be. */
    void finish() {
        releases.forEach(Runnable::run);
        memory.close();
        String code = outcome == Errors.NONE ? "OK" : outcome.name();
        dependencies.observer().onRequest("kafka/" + key().name, code, System.nanoTime() - receivedNanos);
    }

    @Override
    public short version() {
        return header.apiVersion();
    }

    @Override
    public String clientId() {
        return Objects.requireNonNullElse(header.clientId(), "");
    }

    @Override
    public BrokerApi api() {
        return dependencies.api();
    }

    @Override
    public Optional<KafkaConnection> connection() {
        return Optional.of(connection);
    }

    @Override
    public Principal principal() {
        return connection.principal();
    }

    @Override
    public boolean speaksKafka() {
        return true;
    }

    @Override
    public boolean sendsFiles() {
        return key() == ApiKeys.FETCH && connection.sendsFiles();
    }

    @Override
    public String clientSoftware() {
        return software;
    }

    @Override
    public String listener() {
        return connection.listener();
    }

    @Override
    public String clientHost() {
        return connection.clientHost();
    }

    @Override
    public int sequence() {
        return sequence;
    }

    @Override
    public long remainingNanos() {
        return Long.MAX_VALUE;
    }

    @Override
    public boolean isCancelled() {
        return cancellation.isCancelled();
    }

    @Override
    public void disconnect(String reason) {
        connection.close(reason);
    }

    @Override
    public void onCancel(Runnable next) {
        cancellation.setHandler(next);
    }

    @Override
    public MemoryAccount memory() {
        return memory;
    }
}
