package dev.balsa.broker.grpc.protocol;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.MethodDescriptor;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Adapts unary gRPC calls to futures. */
public final class UnaryCalls {
    private UnaryCalls() {}

    public static long remainingNanos(@Nullable Deadline deadline) {
        return deadline == null ? Long.MAX_VALUE : deadline.timeRemaining(TimeUnit.NANOSECONDS);
    }

    /** Completes a server call with the outcome of the future. Responding to a cancelled call has no effect. */
    public static <R> void respond(StreamObserver<R> observer, CompletableFuture<R> response) {
        var _ = response.thenAccept(value -> {
                    observer.onNext(value);
                    observer.onCompleted();
                })
                .exceptionally(thrown -> {
                    observer.onError(GrpcErrors.toException(thrown));
                    return null;
                });
    }

    /**
     * Makes a client call. The future fails with its {@code StatusRuntimeException}; cancelling it cancels the call.
     */
    public static <Q, R> CompletableFuture<R> call(
            Channel channel, MethodDescriptor<Q, R> method, CallOptions options, Q request) {
        CompletableFuture<R> response = new CompletableFuture<>();
        // Detached from the inbound call, whose cancellation must not abort a forwarded write.
        Context.CancellableContext context = Context.ROOT.withCancellation();
        context.run(() -> ClientCalls.asyncUnaryCall(channel.newCall(method, options), request, completing(response)));
        var _ = response.whenComplete((_, _) -> {
            if (response.isCancelled()) {
                context.cancel(null);
            }
        });
        return response;
    }

    private static <R> StreamObserver<R> completing(CompletableFuture<R> future) {
        return new StreamObserver<>() {
            private @Nullable R response;

            @Override
            public void onNext(R value) {
                response = value;
            }

            @Override
            public void onError(Throwable thrown) {
                future.completeExceptionally(thrown);
            }

            @Override
            public void onCompleted() {
                if (response == null) {
                    onError(new IllegalStateException("the call completed without a response"));
                } else {
                    future.complete(response);
                }
            }
        };
    }
}
