package dev.balsa.chaos.workload;

import dev.balsa.simulation.engine.Randomness;
import io.grpc.ClientCall;
import io.grpc.MethodDescriptor;

/**
 * The simulated or real process that hosts one {@link RawClient}: its only source of connections, time and randomness.
 * All tasks and call listeners of a process run on one thread, and none runs after the process has crashed.
 */
public interface ClientProcess {
    /** Returns the unique process number in the history. */
    int number();

    Randomness random();

    /** Returns a monotonic time in milliseconds. */
    long nowMs();

    /** Runs a task after at least this many milliseconds. */
    void schedule(long delayMs, Runnable task);

    int brokerCount();

    /**
     * Creates a call, which connects if necessary and is never retried.
     *
     * @param broker an index from 0 to {@link #brokerCount}, exclusive
     */
    <Q, S> ClientCall<Q, S> newCall(int broker, MethodDescriptor<Q, S> method, long timeoutMs);

    /** Reports that the client's iteration is over. The process decides when the next one starts. */
    void onIterationEnded();
}
