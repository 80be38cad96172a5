package dev.balsa.broker.peer;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import dev.balsa.broker.api.Futures;
import dev.balsa.broker.api.RedirectException;
import io.grpc.MethodDescriptor;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;

/**
 * Forwards a client request that this broker rejected because another broker is the leader or coordinator. The
 * copy has {@code no_forward} set, so a request travels at most one hop. Thread-safe and non-blocking.
 */
public final class Forwarder {

    private final BrokerChannels channels;
    private final Semaphore permits;
    /**
     * @param channels channels to client listeners
     * @param maxInFlight beyond this many forwarded requests, clients get the redirect instead
     */
    public Forwarder(BrokerChannels channels, int maxInFlight) {

        this.channels = channels;
        this.permits = new Semaphore(maxInFlight);
    }
    /**
     * Returns the leader's response if the error is a redirect that may be followed, and otherwise fails with the
     * error.
     *
     * @param request a message with a {@code no_forward} field
     */
    public <Q extends Message, R> CompletableFuture<R> followRedirect(
            Throwable error, MethodDescriptor<Q, R> method, Q request, long timeoutNanos) {
        if (!(Futures.cause(error) instanceof RedirectException redirect)) {
            return CompletableFuture.failedFuture(error);
        }
        FieldDescriptor noForward = request.getDescriptorForType().findFieldByName("no_forward");
        if ((boolean) request.getField(noForward) || !permits.tryAcquire()) {
            return CompletableFuture.failedFuture(error);
        }
        @SuppressWarnings("unchecked") // A message's builder builds the same type.
        Q forwarded = (Q) request.toBuilder().setField(noForward, true).build();
        return channels.call(redirect.brokerId(), method, forwarded, timeoutNanos)
                .whenComplete((_, _) -> permits.release());
    }
}
