package dev.balsa.mirror;

import dev.balsa.client.net.UnaryCalls;
import io.grpc.MethodDescriptor;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Carries unary calls to the cluster that holds the copy. Every broker forwards them, so routing only saves a hop. */
public interface CopyTransport {
    /**
     * Starts one attempt, without blocking.
     *
     * @param leader the advertised address of the best broker; if empty, any other than one that has just failed
     * @return always completes, and never exceptionally
     */
    <Q, R> CompletableFuture<UnaryCalls.Outcome<R>> call(
            String leader, MethodDescriptor<Q, R> method, Q request, long timeoutMs);

    /** Receives the addresses that the cluster advertises. */
    default void onDiscovered(List<String> brokers) {}
}
