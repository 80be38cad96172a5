package dev.balsa.broker.grpc.limits;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Message;
import com.google.protobuf.UnsafeByteOperations;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.grpc.protocol.CallOrigin;
import dev.balsa.broker.grpc.protocol.CallPrincipal;
import dev.balsa.broker.metadata.BatchLimit;
import dev.balsa.broker.peer.transport.DataPathMethod;
import dev.balsa.proto.v1.FetchServiceGrpc;
import dev.balsa.proto.v1.ProduceServiceGrpc;
import dev.balsa.proto.v1.QueueServiceGrpc;
import dev.balsa.proto.v1.TransactionServiceGrpc;
import io.grpc.KnownLength;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServiceDescriptor;
import io.grpc.StatusRuntimeException;
import io.grpc.health.v1.HealthGrpc;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * Parses the requests of one method, but only after {@link RequestScanner} has accepted them and their decoded size
 * has been charged. It replaces gRPC's own parsing, which has no such limit and reports bad input as {@code UNKNOWN}.
 *
 * @param <Q> the request type
 * @param <R> the response type
 */
public final class RequestDecoder<Q, R> implements ServerCallHandler<InputStream, R> {
    /** For requests that carry neither batches nor a list of all partitions of a broker. */
    private static final int MAX_REQUEST_BYTES = 1 << 20;

    /** For all requests but those with large batches. */
    private static final int MAX_REGULAR_BYTES = (8 << 20) + (64 << 10);

    /** A request up to this multiple of the batch limit is parsed, so that each of its writes gets its own result. */
    private static final int MAX_PARSED_BATCHES = 4;

    private static final Set<String> RETURNING_RECORDS = Set.of(
            FetchServiceGrpc.getFetchMethod().getFullMethodName(),
            QueueServiceGrpc.getReceiveMethod().getFullMethodName());

    /** gRPC keeps the stream open until the listener returns. */
    private static final MethodDescriptor.Marshaller<InputStream> UNPARSED = new MethodDescriptor.Marshaller<>() {
        @Override
        public InputStream stream(InputStream value) {
            return value;
        }

        @Override
        public InputStream parse(InputStream stream) {
            return stream;
        }
    };

    private final MethodDescriptor<Q, R> method;
    private final ServerCallHandler<Q, R> handler;
    private final Message prototype;
    private final boolean isProduce;
    private final boolean hasBatches;
    private final boolean isFetch;

    private RequestDecoder(ServerMethodDefinition<Q, R> definition) {
        method = definition.getMethodDescriptor();
        handler = definition.getServerCallHandler();
        if (!(method.getRequestMarshaller() instanceof MethodDescriptor.PrototypeMarshaller<Q> marshaller
                && marshaller.getMessagePrototype() instanceof Message message)) {
            throw new IllegalArgumentException(method.getFullMethodName() + " does not take protobuf messages");
        }
        prototype = message;
        isProduce = ProduceServiceGrpc.SERVICE_NAME.equals(method.getServiceName());
        isFetch = FetchServiceGrpc.SERVICE_NAME.equals(method.getServiceName());
        hasBatches = isProduce
                || DataPathMethod.isMarked(method)
                || method.getFullMethodName()
                        .equals(TransactionServiceGrpc.getWriteTransactionMethod()
                                .getFullMethodName());
    }

    /** Returns a copy of the service whose requests are checked and charged before they are parsed. */
    public static ServerServiceDefinition bind(ServerServiceDefinition service) {
        List<ServerMethodDefinition<?, ?>> methods = new ArrayList<>();
        service.getMethods().forEach(method -> methods.add(bind(method)));
        ServiceDescriptor original = service.getServiceDescriptor();
        ServiceDescriptor.Builder descriptor =
                ServiceDescriptor.newBuilder(original.getName()).setSchemaDescriptor(original.getSchemaDescriptor());
        methods.forEach(method -> descriptor.addMethod(method.getMethodDescriptor()));
        ServerServiceDefinition.Builder bound = ServerServiceDefinition.builder(descriptor.build());
        methods.forEach(bound::addMethod);
        return bound.build();
    }

    private static <Q, R> ServerMethodDefinition<InputStream, R> bind(ServerMethodDefinition<Q, R> definition) {
        MethodDescriptor<Q, R> method = definition.getMethodDescriptor();
        return ServerMethodDefinition.create(
                method.toBuilder(UNPARSED, method.getResponseMarshaller()).build(), new RequestDecoder<>(definition));
    }

    @Override
    public ServerCall.Listener<InputStream> startCall(ServerCall<InputStream, R> unparsed, Metadata headers) {
        CallTracer tracer = CallTracer.current();
        // Records are charged as they are read, and streams apply backpressure.
        boolean chargesResponse = method.getType() == MethodDescriptor.MethodType.UNARY
                && !RETURNING_RECORDS.contains(method.getFullMethodName())
                && !DataPathMethod.returnsRecords(method);
        LimitedCall<Q, R> call = new LimitedCall<>(unparsed, method, tracer, chargesResponse);
        if (!tracer.isIdentified() && !HealthGrpc.SERVICE_NAME.equals(method.getServiceName())) {
            CallOrigin origin = CallOrigin.current();
            tracer.identify(CallPrincipal.current(), origin.host(), origin.listener(), method);
        }
        Failure rejection = tracer.rejection();
        if (rejection != null) {
            call.fail(rejection);
            return new ServerCall.Listener<>() {};
        }
        if (tracer.isEvictedHere()) {
            tracer.memory().onEviction(call::evict);
        }
        return new Requests(call, handler.startCall(call, headers), tracer);
    }

    private final class Requests extends ServerCall.Listener<InputStream> {
        private final LimitedCall<Q, R> call;
        private final ServerCall.Listener<Q> listener;
        private final CallTracer tracer;
        private long chargedBytes;
        private boolean hasRequest;
        private boolean isRejected;

        Requests(LimitedCall<Q, R> call, ServerCall.Listener<Q> listener, CallTracer tracer) {
            this.call = call;
            this.listener = listener;
            this.tracer = tracer;
        }

        @Override
        public void onMessage(InputStream stream) {
            tracer.parsed();
            if (isRejected || call.isEvicted()) {
                return;
            }
            Q request;
            try {
                request = decode(stream);
            } catch (FailureException e) {
                reject(e);
                return;
            }
            hasRequest = true;
            listener.onMessage(request);
        }

        private Q decode(InputStream stream) throws FailureException {
            if (hasRequest && method.getType().clientSendsOneMessage()) {
                throw RequestScanner.invalid("the call has several requests; send exactly one");
            }
            try {
                byte[] bytes = read(stream);
                // A large batch must get past this limit, so that it is rejected with the limit that applies to it.
                long regularBytes =
                        hasBatches ? Math.min(MAX_REGULAR_BYTES, tracer.maxDecodedBytes() / 2) : MAX_REGULAR_BYTES;
                long maxBytes = tracer.maxDecodedBytes() + Math.max(0, bytes.length - regularBytes);
                charge(RequestScanner.decodedBytes(prototype.getDescriptorForType(), bytes, maxBytes));
                CodedInputStream input = UnsafeByteOperations.unsafeWrap(bytes).newCodedInput();
                // Saves a copy of each batch. A field then retains the whole request, until its write completes.
                input.enableAliasing(isProduce);
                @SuppressWarnings("unchecked") // The prototype is the method's own.
                Q request = (Q) prototype.getParserForType().parseFrom(input);
                return request;
            } catch (IOException e) {
                throw RequestScanner.invalid("the request is not a valid "
                        + prototype.getDescriptorForType().getFullName() + "; check it against the .proto files");
            } catch (StatusRuntimeException e) {
                // gRPC enforces its message limit on a compressed message while it is being read.
                throw RequestScanner.invalid("the request is too large once decompressed; divide it into several");
            }
        }

        private byte[] read(InputStream stream) throws FailureException, IOException {
            if (!(stream instanceof KnownLength)) {
                // A few compressed bytes must not take the memory of a large batch.
                byte[] bytes = stream.readNBytes(MAX_REGULAR_BYTES + 1);
                if (bytes.length > MAX_REGULAR_BYTES) {
                    throw RequestScanner.invalid(
                            "the request is too large once decompressed; divide it into several, or send it without gRPC's compression");
                }
                checkSize(bytes.length);
                return bytes;
            }
            checkSize(stream.available());
            byte[] bytes = new byte[stream.available()];
            if (stream.readNBytes(bytes, 0, bytes.length) < bytes.length) {
                throw new IOException("the message is shorter than its length");
            }
            return bytes;
        }

        private void checkSize(int sizeBytes) throws FailureException {
            if (hasBatches && sizeBytes / MAX_PARSED_BATCHES > tracer.maxBatchBytes()) {
                throw BatchLimit.ofMemory(-1, tracer.maxBatchBytes())
                        .exceededBy(sizeBytes)
                        .toException();
            }
            int maxBytes = isFetch ? MAX_REGULAR_BYTES : MAX_REQUEST_BYTES;
            if (!hasBatches && sizeBytes > maxBytes) {
                throw RequestScanner.invalid(
                        "a request of " + sizeBytes + " bytes is larger than " + maxBytes + "; divide it into several");
            }
        }

        private void charge(long decodedBytes) throws FailureException {
            tracer.decoded(decodedBytes);
            if (isProduce) {
                // The handler charges the produce budget on this thread, and needs the writes to report that it is
                // exhausted. So at most one request per network thread is parsed but not charged.
                return;
            }
            // A streaming call is charged for its latest message only.
            tracer.memory().release(chargedBytes);
            chargedBytes = 0;
            if (!tracer.memory().reserve(decodedBytes)) {
                throw CallLimiter.throttled("in-flight requests on this broker or connection use too much memory")
                        .toException();
            }
            chargedBytes = decodedBytes;
        }

        private void reject(FailureException error) {
            isRejected = true;
            // The error of a stream is also the response to its requests in flight.
            boolean othersInFlight = hasRequest && !method.getType().clientSendsOneMessage();
            call.fail(othersInFlight ? error.failure().withOutcomeUnknown() : error.failure());
        }

        @Override
        public void onHalfClose() {
            if (!isRejected && !hasRequest && method.getType().clientSendsOneMessage()) {
                reject(RequestScanner.invalid("the call has no request; send exactly one"));
            }
            if (!isRejected && !call.isEvicted()) {
                listener.onHalfClose();
            }
        }

        @Override
        public void onCancel() {
            listener.onCancel();
        }

        @Override
        public void onComplete() {
            if (isRejected || call.isEvicted()) {
                // The handler did not close the call, so this is how it learns of the end.
                listener.onCancel();
            } else {
                listener.onComplete();
            }
        }

        @Override
        public void onReady() {
            listener.onReady();
        }
    }
}
