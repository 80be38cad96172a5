package dev.balsa.broker.grpc;

import com.google.protobuf.Message;
import dev.balsa.broker.api.RequestContext;
import dev.balsa.broker.api.ResponseStream;
import dev.balsa.broker.api.memory.MemoryAccount;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.grpc.limits.CallTracer;
import dev.balsa.broker.grpc.protocol.CallOrigin;
import dev.balsa.broker.grpc.protocol.CallPrincipal;
import dev.balsa.broker.grpc.protocol.GrpcErrors;
import dev.balsa.broker.grpc.protocol.UnaryCalls;
import dev.balsa.broker.security.access.Principal;
import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.MethodDescriptor;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Presents one gRPC server call to the application layer. Must be created inside the call's handler. */
final class GrpcCall implements RequestContext, ResponseStream {
    /** Maps a request to an API call, and its result to a response. */
    interface Handler<R> {
        CompletableFuture<R> handle(GrpcCall call) throws FailureException;
    }

    private final ServerCallStreamObserver<?> observer;
    private final CallTracer tracer = CallTracer.current();
    private final MemoryAccount memory = tracer.memory();
    private final Principal principal = CallPrincipal.current();
    private final CallOrigin origin = CallOrigin.current();
    private final @Nullable Deadline deadline = Context.current().getDeadline();
    private volatile Runnable cancelHandler = () -> {};

    GrpcCall(StreamObserver<?> observer) {
        this.observer = (ServerCallStreamObserver<?>) observer;
        // Setting a handler also makes gRPC ignore responses to a cancelled call instead of throwing.
        this.observer.setOnCancelHandler(() -> cancelHandler.run());
    }

    /** Serves a unary call. */
    static <R> void serve(StreamObserver<R> observer, Handler<R> handler) {
        UnaryCalls.respond(observer, new GrpcCall(observer).run(handler));
    }

    /** Serves a unary call, forwarding it if the API redirects it to another broker. */
    static <Q extends Message, R> void serve(
            StreamObserver<R> observer,
            Forwarder forwarder,
            MethodDescriptor<Q, R> method,
            Q request,
            Handler<R> handler) {
        serve(
                observer,
                call -> call.run(handler)
                        .exceptionallyCompose(
                                error -> forwarder.followRedirect(error, method, request, call, call.timeoutNanos())));
    }

    private <R> CompletableFuture<R> run(Handler<R> handler) {
        return Futures.attempt(() -> handler.handle(this));
    }

    /** The heap that the request takes, for a handler that charges it. Only while the request is being delivered. */
    long sizeBytes(Message request) {
        long decodedBytes = tracer.decodedBytes();
        return decodedBytes > 0 ? decodedBytes : request.getSerializedSize();
    }

    @Override
    public Principal principal() {
        return principal;
    }

    @Override
    public String listener() {
        return origin.listener();
    }

    @Override
    public String clientHost() {
        return origin.host();
    }

    @Override
    public String clientId() {
        return origin.clientId();
    }

    @Override
    public long remainingNanos() {
        return UnaryCalls.remainingNanos(deadline);
    }

    @Override
    public boolean isCancelled() {
        return observer.isCancelled();
    }

    @Override
    public void onCancel(Runnable handler) {
        cancelHandler = handler;
        if (isCancelled()) {
            handler.run();
        }
    }

    @Override
    public MemoryAccount memory() {
        return memory;
    }

    @Override
    public boolean isReady() {
        return observer.isReady();
    }

    @Override
    public void onReady(Runnable handler) {
        observer.setOnReadyHandler(handler);
    }

    @Override
    public void setStalled(boolean stalled) {
        tracer.setStalled(stalled);
    }

    @Override
    public void complete() {
        observer.onCompleted();
    }

    @Override
    public void fail(Throwable error) {
        observer.onError(GrpcErrors.toException(error));
    }
}
