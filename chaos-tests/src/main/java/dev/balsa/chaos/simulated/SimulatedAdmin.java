package dev.balsa.chaos.simulated;

import dev.balsa.chaos.coverage.Allowance;
import dev.balsa.chaos.coverage.Invariant;
import dev.balsa.chaos.history.HistoryEvent;
import dev.balsa.chaos.workload.ClientProcess;
import dev.balsa.chaos.workload.RawClient;
import dev.balsa.chaos.workload.Relocator;
import dev.balsa.chaos.workload.WorkloadContext;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.proto.v1.ClusterProblem;
import dev.balsa.proto.v1.ClusterServiceGrpc;
import dev.balsa.proto.v1.ConfigServiceGrpc;
import dev.balsa.proto.v1.CreateTopicRequest;
import dev.balsa.proto.v1.DeleteTopicRequest;
import dev.balsa.proto.v1.GetClusterRequest;
import dev.balsa.proto.v1.GetClusterResponse;
import dev.balsa.proto.v1.MaintenanceServiceGrpc;
import dev.balsa.proto.v1.PartitionServiceGrpc;
import dev.balsa.proto.v1.RecoverClusterRequest;
import dev.balsa.proto.v1.TopicPartition;
import dev.balsa.proto.v1.TopicServiceGrpc;
import dev.balsa.proto.v1.TransferLeadershipRequest;
import io.grpc.MethodDescriptor;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The operator's client. It polls cluster health on each broker in turn, records every verdict, and runs recoveries.
 */
final class SimulatedAdmin extends RawClient {
    private static final long REQUEST_TIMEOUT_MS = 5_000;
    private static final long WAIT_TIMEOUT_MS = 60_000;
    private static final long REPEAT_PAUSE_MS = 100;

    private record Waiter(boolean clearsQuarantine, long deadlineMs, Runnable then) {}

    private final List<SimulatedMachine> machines;
    private final List<Waiter> waiters = new ArrayList<>();

    private boolean isRecovering;
    private BooleanSupplier isFaultActive = () -> false;
    private long earliestDeadlineMs;
    private Runnable healthListener = () -> {};
    private Consumer<ClusterProblem> problemListener = _ -> {};

    SimulatedAdmin(ClientProcess process, WorkloadContext context, List<SimulatedMachine> machines) {
        super(process, context);
        this.machines = machines;
    }

    /**
     * Runs {@code then} once a health check sent after this call succeeds; fails the run on a timeout.
     *
     * @param clearsQuarantine whether to resolve a reported divergence by removing that broker's quarantined data
     */
    void whenHealthy(boolean clearsQuarantine, Runnable then) {
        waiters.add(new Waiter(clearsQuarantine, deadlineMs(), then));
    }

    /** Lets the timeout of a wait for health count from the end of a fault that has a timeout of its own. */
    void extendWaitsWhile(BooleanSupplier isFaultActive) {
        this.isFaultActive = isFaultActive;
    }

    /** Whether the operator waits for a healthy cluster, so that the caller should start no throttled move. */
    boolean isWaiting() {
        return context.coverage().allows(Allowance.MOVES_SUSPENDED_FOR_HEALTH, !waiters.isEmpty());
    }

    /** Whether a wait for health has used up half of its time, so that the caller should start no move. */
    boolean hasWaitedLong() {
        return context.coverage()
                .allows(
                        Allowance.MOVES_SUSPENDED_FOR_HEALTH,
                        waiters.stream()
                                .anyMatch(waiter -> waiter.deadlineMs() - process.nowMs() < WAIT_TIMEOUT_MS / 2));
    }

    /** Runs {@code cluster recover} to completion, then {@code then}; fails the run on a timeout. */
    void recover(Runnable then) {
        recover(List.of(), deadlineMs(), then);
    }

    /** As {@link #recover}, but declares all brokers lost except one. */
    void recoverAlone(int survivor, List<Integer> brokers, Runnable then) {
        recover(brokers.stream().filter(id -> id != survivor).toList(), deadlineMs(), then);
    }

    /** Asks once for a transfer, and runs {@code then} whatever the outcome. */
    void transferLeadership(String topic, int partition, int toBroker, Runnable then) {
        call(
                PartitionServiceGrpc.getTransferLeadershipMethod(),
                TransferLeadershipRequest.newBuilder()
                        .setTarget(TopicPartition.newBuilder().setTopic(topic).setPartition(partition))
                        .setToBroker(toBroker)
                        .build(),
                _ -> then.run(),
                _ -> then.run());
    }

    /** Creates a topic, then runs {@code then}; fails the run on a timeout. */
    void createTopic(CreateTopicRequest request, Runnable then) {
        repeat(TopicServiceGrpc.getCreateTopicMethod(), request, ErrorReason.TOPIC_EXISTS, deadlineMs(), then);
    }

    /** Deletes a topic, then runs {@code then}; fails the run on a timeout. */
    void deleteTopic(String topic, Runnable then) {
        var request = DeleteTopicRequest.newBuilder().setName(topic).build();
        repeat(TopicServiceGrpc.getDeleteTopicMethod(), request, ErrorReason.UNKNOWN_TOPIC, deadlineMs(), then);
    }

    /** Removes the rate that {@link Relocator} sets, then runs {@code then}; fails the run on a timeout. */
    void liftThrottle(Runnable then) {
        context.coverage().count(Allowance.THROTTLE_LIFTED_FOR_HEALTH);
        repeat(ConfigServiceGrpc.getAlterConfigsMethod(), Relocator.removalOfRate(), null, deadlineMs(), then);
    }

    /** @param repeated the error which shows that an earlier attempt has taken effect, if there is one */
    private <Q, S> void repeat(
            MethodDescriptor<Q, S> method, Q request, @Nullable ErrorReason repeated, long deadlineMs, Runnable then) {
        call(method, request, _ -> then.run(), failure -> {
            if (repeated != null && failure.is(repeated)) {
                then.run();
            } else {
                failAfter(deadlineMs, method.getBareMethodName() + " did not succeed", failure);
                process.schedule(REPEAT_PAUSE_MS, () -> repeat(method, request, repeated, deadlineMs, then));
            }
        });
    }

    /** Runs the listener at each verdict that counts as healthy. */
    void onHealthy(Runnable listener) {
        healthListener = listener;
    }

    /** Passes the listener each problem of a verdict that someone waits on, unless the cluster has diverged. */
    void onProblem(Consumer<ClusterProblem> listener) {
        problemListener = listener;
    }

    private void recover(List<Integer> lostBrokers, long deadlineMs, Runnable then) {
        Consumer<Object> retry = outcome -> {
            failAfter(deadlineMs, "cluster recover did not complete", outcome);
            process.schedule(pauseMs(), () -> recover(lostBrokers, deadlineMs, then));
        };
        call(
                MaintenanceServiceGrpc.getRecoverClusterMethod(),
                RecoverClusterRequest.newBuilder()
                        .setExecute(true)
                        .addAllLostBrokers(lostBrokers)
                        .build(),
                response -> {
                    if (response.getComplete()) {
                        then.run();
                    } else {
                        retry.accept(response);
                    }
                },
                failure -> {
                    if (lostBrokers.isEmpty() || !failure.reason().equals("INVALID_REQUEST")) {
                        retry.accept(failure);
                    } else {
                        failAfter(deadlineMs, "cluster recover did not complete", failure);
                        recoverAsPlanned(deadlineMs, then, retry);
                    }
                });
    }

    /** A recovery rejects the id of a decommissioned broker, so the operator takes the lost brokers from a dry run. */
    private void recoverAsPlanned(long deadlineMs, Runnable then, Consumer<Object> retry) {
        call(
                MaintenanceServiceGrpc.getRecoverClusterMethod(),
                RecoverClusterRequest.getDefaultInstance(),
                plan -> recover(plan.getUnreachableBrokersList(), deadlineMs, then),
                retry::accept);
    }

    @Override
    public void act() {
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
                .event(new HistoryEvent.HealthChecked(
                        response.getHealthy(), !diverged.isEmpty(), oracle.atRisk(context.coverage())));
        StoreTakeover.askedFor(response, context)
                .ifPresent(request -> call(ConfigServiceGrpc.getAlterConfigsMethod(), request, _ -> {}, _ -> {}));
        if (response.getHealthy()
                || context.coverage().allows(Allowance.WRONG_CLOCK_IN_HEALTH, reportsOnlyWrongClocks(response))) {
            healthListener.run();
            waiters.removeAll(waiting);
            waiting.forEach(waiter -> waiter.then().run());
            endIteration();
            return;
        }
        if (!waiting.isEmpty() && diverged.isEmpty()) {
            response.getProblemsList().forEach(problemListener);
        }
        if (waiting.stream().anyMatch(Waiter::clearsQuarantine)) {
            diverged.forEach(problem -> machines.get(problem.getBrokerId() - 1).clearQuarantine());
            // A divergence may be found only after the script's recovery, and then take a majority with it.
            if (!isRecovering
                    && machines.size() > 3
                    && response.getProblemsList().stream()
                            .anyMatch(problem -> problem.getMessage().contains("balsa cluster recover"))) {
                isRecovering = true;
                recover(() -> isRecovering = false);
            }
        }
        keepWaiting(
                waiting,
                response.getProblemsList().stream()
                        .map(ClusterProblem::getMessage)
                        .toList());
    }

    /** A clock that is never corrected must not keep the operator waiting. */
    private boolean reportsOnlyWrongClocks(GetClusterResponse response) {
        return response.getProblemsCount() > 0
                && machines.stream().anyMatch(SimulatedMachine::hasWrongClock)
                && response.getProblemsList().stream()
                        .allMatch(problem -> problem.getKind().startsWith("CLOCK"));
    }

    private void keepWaiting(List<Waiter> waiting, Object cause) {
        if (isFaultActive.getAsBoolean()) {
            earliestDeadlineMs = deadlineMs();
        }
        for (Waiter waiter : waiting) {
            boolean isExtended = process.nowMs() > waiter.deadlineMs() && process.nowMs() <= earliestDeadlineMs;
            if (!context.coverage().allows(Allowance.HEALTH_WAIT_AFTER_OBJECT_FAULT, isExtended)) {
                failAfter(waiter.deadlineMs(), "the cluster did not become healthy", cause);
            }
        }
        endIteration();
    }

    private long deadlineMs() {
        return process.nowMs() + WAIT_TIMEOUT_MS;
    }

    private void failAfter(long deadlineMs, String message, Object cause) {
        if (process.nowMs() > deadlineMs) {
            throw Invariant.LIVENESS.violation(message + " within " + WAIT_TIMEOUT_MS + " ms: " + cause);
        }
    }

    /** Returns the pause before the next request, which is shorter while someone waits. */
    long pauseMs() {
        return random.between(10, waiters.isEmpty() ? 1_000 : 200);
    }

    @Override
    protected long timeoutMs() {
        return REQUEST_TIMEOUT_MS;
    }
}
