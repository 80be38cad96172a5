package dev.balsa.broker.grpc;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import com.google.protobuf.UnsafeByteOperations;
import dev.balsa.broker.api.memory.MemoryAccount;
import dev.balsa.broker.grpc.limits.CallTracer;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerMethodDefinition;
import io.grpc.Status;
import java.io.InputStream;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;

/**
 * One call to a {@link LocalServer}. Its methods must be called one at a time, and the service reports its events on
 * any thread. A stream is ready only while all its responses have been written.
 */
public final class LocalCall {
    /** An output of the service. */
    public sealed interface Event {}

    /** A serialized response. Call {@link #written} once it has been sent. */
    public record Reply(ByteString message) implements Event {}

    /** The last event. */
    public record End(Status status, Metadata trailers) implements Event {}

    private final ServerMethodDefinition<InputStream, Object> method;
    private final CallTracer tracer;
    private final Consumer<Status> onClose;
    private final Consumer<Event> events;
    private final AtomicInteger unwritten = new AtomicInteger();
    private Context context = Context.ROOT;
    private ServerCall.Listener<InputStream> listener = new ServerCall.Listener<>() {};
    private volatile boolean hasEnded;
    private volatile boolean isCancelled;

    @SuppressWarnings("unchecked") // RequestDecoder binds methods with these types.
    LocalCall(
            ServerMethodDefinition<?, ?> method, CallTracer tracer, Consumer<Event> events, Consumer<Status> onClose) {
        this.events = events;
        this.method = (ServerMethodDefinition<InputStream, Object>) method;
        this.tracer = tracer;
        this.onClose = onClose;
        tracer.setStalled(true);
    }

    /** The call's account, which {@link #close} releases. */
    public MemoryAccount memory() {
        return tracer.memory();
    }

    /** Declares that the request has arrived, so that a wait for its decoding does not count as a stalled client. */
    public void received() {
        tracer.setStalled(false);
    }

    /** @param caller carries the principal, the origin and the deadline; to be cancelled after {@link #close} */
    public void start(Context caller, ByteString request) {
        context = tracer.filterContext(caller);
        context.run(() -> {
            listener = method.getServerCallHandler().startCall(new Responder(), new Metadata());
            listener.onMessage(request.newInput());
            listener.onHalfClose();
        });
    }

    public void written() {
        if (unwritten.decrementAndGet() == 0) {
            context.run(listener::onReady);
        }
    }

    /** Cancels the call unless it has ended. Its memory stays charged. Idempotent. */
    public void cancel() {
        if (!hasEnded && !isCancelled) {
            isCancelled = true;
            context.run(listener::onCancel);
        }
    }

    /** Cancels the call unless it has ended, and releases its memory. Call it once, with the outcome for metrics. */
    public void close(Status outcome) {
        cancel();
        onClose.accept(outcome);
        if (!isCancelled) {
            context.run(listener::onComplete);
        }
    }

    private final class Responder extends ServerCall<InputStream, Object> {
        @Override
        public void request(int messages) {}

        @Override
        public void sendHeaders(Metadata headers) {}

        /** Serializes at once, since the message may refer to buffers that the service then reuses. */
        @Override
        public void sendMessage(Object message) {
            unwritten.incrementAndGet();
            events.accept(new Reply(
                    message instanceof SplicedMessage spliced
                            ? UnsafeByteOperations.unsafeWrap(spliced.toByteArray())
                            : ((MessageLite) message).toByteString()));
        }

        @Override
        public void close(Status status, Metadata trailers) {
            hasEnded = true;
            events.accept(new End(status, trailers));
        }

        @Override
        public boolean isReady() {
            return unwritten.get() == 0;
        }

        @Override
        public boolean isCancelled() {
            return isCancelled;
        }

        @Override
        public MethodDescriptor<InputStream, Object> getMethodDescriptor() {
            return method.getMethodDescriptor();
        }
    }
}
