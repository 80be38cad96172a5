package dev.balsa.chaos.simulated;

import dev.balsa.chaos.coverage.Coverage;
import dev.balsa.simulation.engine.EventQueue;
import dev.balsa.simulation.engine.Randomness;
import dev.balsa.simulation.engine.Trace;
import io.grpc.Deadline;
import java.util.concurrent.TimeUnit;

/**
 * The clock, trace, coverage and random seed shared by all parts of a run.
 *
 * @param ticker simulated time source for gRPC deadlines
 */
record SimulatedWorld(
        long seed, EventQueue queue, Trace trace, Coverage coverage, WorkerPauses pauses, Deadline.Ticker ticker) {
    static SimulatedWorld of(long seed, EventQueue queue, Trace trace) {
        return new SimulatedWorld(seed, queue, trace, new Coverage(), new WorkerPauses(), new Deadline.Ticker() {
            @Override
            public long nanoTime() {
                return TimeUnit.MICROSECONDS.toNanos(queue.nowUs());
            }
        });
    }

    long nowMs() {
        return TimeUnit.MICROSECONDS.toMillis(queue.nowUs());
    }

    long nowNanos() {
        return TimeUnit.MICROSECONDS.toNanos(queue.nowUs());
    }

    /** Returns an independent random stream for the given purpose. */
    Randomness random(String purpose) {
        return Randomness.stream(seed, purpose);
    }
}
