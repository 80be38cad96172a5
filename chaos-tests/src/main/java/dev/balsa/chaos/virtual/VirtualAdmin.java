package dev.balsa.chaos.virtual;

import dev.balsa.chaos.history.HistoryEvent;
import dev.balsa.proto.v1.ClusterProblem;
import dev.balsa.proto.v1.ClusterServiceGrpc;
import dev.balsa.proto.v1.GetClusterRequest;
import dev.balsa.proto.v1.GetClusterResponse;
import dev.balsa.proto.v1.MaintenanceServiceGrpc;
import dev.balsa.proto.v1.RecoverClusterRequest;
import dev.balsa.simulation.engine.InvariantViolation;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/** The operator's client. It polls cluster health on each broker in turn, records every verdict, and runs recoveries. */
final class VirtualAdmin extends VirtualClient {
    private static final long REQUEST_TIMEOUT_MS = 5_000;
    private static final long WAIT_TIMEOUT_MS = 60_000;

    private record Waiter(boolean clearsQuarantine, long deadlineUs, Runnable then) {}

    private final List<VirtualMachine> machines;
    private final List<Waiter> waiters = new ArrayList<>();

    VirtualAdmin(VirtualClientContext context, List<VirtualMachine> machines) {
        super(context, 0);
        this.machines = machines;
    }

    /**
     * Runs {@code then} once a health check sent after this call succeeds; fails the run on a timeout.
     *
     * @param clearsQuarantine whether to resolve a reported divergence by removing that broker's quarantined data
     */
    void whenHealthy(boolean clearsQuarantine, Runnable then) {
        waiters.add(new Waiter(clearsQuarantine, deadlineUs(), then));
    }

    /** Runs {@code cluster recover} to completion, then {@code then}; fails the run on a timeout. */
    void recover(Runnable then) {
        recover(deadlineUs(), then);
    }

    private void recover(long deadlineUs, Runnable then) {
        Consumer<Object> retry = outcome -> {
            failAfter(deadlineUs, "cluster recover did not complete", outcome);
            process.in(pauseUs(), () -> recover(deadlineUs, then));
        };
        call(
                MaintenanceServiceGrpc.getRecoverClusterMethod(),
                RecoverClusterRequest.newBuilder().setExecute(true).build(),
                response -> {
                    if (response.getComplete()) {
                        then.run();
                    } else {
                        retry.accept(response);
                    }
                },
                retry::accept);
    }

    @Override
    void act() {
        List<Waiter> waiting = List.copyOf(waiters);
        RedundancyOracle oracle = new RedundancyOracle(machines);
        call(
                ClusterServiceGrpc.getGetClusterMethod(),
                GetClusterRequest.getDefaultInstance(),
                response -> {
                    switchBroker();
                    onVerdict(response, oracle, waiting);
                },
                error -> keepWaiting(waiting, error));
    }

    private void onVerdict(GetClusterResponse response, RedundancyOracle oracle, List<Waiter> waiting) {
        List<ClusterProblem> diverged = response.getProblemsList().stream()
                .filter(problem -> problem.getKind().equals("DIVERGED"))
                .toList();
        context.history()
                .event(new HistoryEvent.HealthChecked(response.getHealthy(), !diverged.isEmpty(), oracle.atRisk()));
        if (response.getHealthy()) {
            waiters.removeAll(waiting);
            waiting.forEach(waiter -> waiter.then().run());
            scheduleNext();
            return;
        }
        if (waiting.stream().anyMatch(Waiter::clearsQuarantine)) {
            diverged.forEach(problem -> machines.get(problem.getBrokerId() - 1).clearQuarantine());
        }
        keepWaiting(
                waiting,
                response.getProblemsList().stream()
                        .map(ClusterProblem::getMessage)
                        .toList());
    }

    private void keepWaiting(List<Waiter> waiting, Object cause) {
        waiting.forEach(waiter -> failAfter(waiter.deadlineUs(), "the cluster did not become healthy", cause));
        scheduleNext();
    }

    private long deadlineUs() {
        return context.world().queue().nowUs() + VirtualRun.us(WAIT_TIMEOUT_MS);
    }

    private void failAfter(long deadlineUs, String message, Object cause) {
        if (context.world().queue().nowUs() > deadlineUs) {
            throw new InvariantViolation("liveness", message + " within " + WAIT_TIMEOUT_MS + " ms: " + cause);
        }
    }

    @Override
    void start() {
        scheduleNext();
    }

    @Override
    long pauseUs() {
        return VirtualRun.us(random.between(10, waiters.isEmpty() ? 1_000 : 200));
    }

    @Override
    long timeoutMs() {
        return REQUEST_TIMEOUT_MS;
    }

    @Override
    String load() {
        throw new IllegalStateException("the operator is not part of a workload");
    }

    @Override
    VirtualClient successor(int other) {
        throw new IllegalStateException("the operator's client never crashes");
    }
}
