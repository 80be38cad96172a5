package dev.balsa.chaos.simulated;

import dev.balsa.chaos.plan.FaultKind;
import dev.balsa.proto.v1.ClusterProblem;
import dev.balsa.simulation.engine.InvariantViolation;

/**
 * The clients and checks of one feature in a simulated run. {@link Workloads} creates them before the brokers start, so
 * a constructor may set broker options. The run calls the methods in the order below, each for all workloads in turn.
 * Unless stated otherwise, they may advance the simulated time, and throw {@link InvariantViolation} to fail the run.
 */
interface Workload {
    /** Creates the topics, while the cluster forms. */
    default void setUp() {}

    /** Starts the clients, shortly before the faults. */
    default void start() {}

    /**
     * Restarts the clients after each fault that {@linkplain FaultKind#rollsBack rolls the cluster back}, as the
     * runbook says. Must not advance the time.
     */
    default void afterRollback() {}

    /** Follows the advice for a problem that keeps the operator waiting for health. Must not advance the time. */
    default void onProblem(ClusterProblem problem) {}

    /** Ends the workload's own disruptions, once the faults are healed. */
    default void settle() {}

    /** Stops the clients that change the cluster, after it has been healthy for a while. */
    default void stop() {}

    /** Checks the final state, and stops the remaining clients. */
    default void check() {}

    /** Checks a second cluster, if the seed restores a backup into one. */
    default void checkRestored(SimulatedClientContext restored) {}

    /** Checks what the clients have seen. Also called after a violation, so it must not use the cluster. */
    default void checkObservations() {}

    /** Ends any threads, also after a violation. */
    default void close() {}
}
