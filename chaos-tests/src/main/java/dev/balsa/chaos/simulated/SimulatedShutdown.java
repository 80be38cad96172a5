package dev.balsa.chaos.simulated;

import dev.balsa.broker.server.ShutdownWaits;
import dev.balsa.chaos.coverage.Invariant;
import dev.balsa.log.crash.CrashFs;
import dev.balsa.raft.core.Role;
import dev.balsa.raft.runtime.RaftGroup;
import dev.balsa.simulation.engine.Randomness;
import io.grpc.Server;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.function.BooleanSupplier;

/** Lets the simulated time pass in each wait of a broker's shutdown, and checks that the shutdown is clean. */
final class SimulatedShutdown implements ShutdownWaits {
    /** The default of {@code shutdown.timeout.ms}, and a second for all other steps. */
    private static final long MAX_US = 2_000_000;

    private final SimulatedProcess process;
    private final Randomness random;
    private final Runnable beforeStep;
    private final List<String> problems = new ArrayList<>();
    /** Excludes pauses of the process. */
    private long elapsedUs;

    /** @param beforeStep runs after each wait, and may end the process */
    SimulatedShutdown(SimulatedProcess process, Randomness random, Runnable beforeStep) {
        this.process = process;
        this.random = random;
        this.beforeStep = beforeStep;
    }

    @Override
    public CompletableFuture<Boolean> await(ExecutorService executor, Duration timeout) {
        return await(executor::isTerminated, timeout);
    }

    @Override
    public CompletableFuture<Boolean> await(Server server, Duration timeout) {
        return await(server::isTerminated, timeout);
    }

    private CompletableFuture<Boolean> await(BooleanSupplier isTerminated, Duration timeout) {
        CompletableFuture<Boolean> result = new CompletableFuture<>();
        poll(isTerminated, elapsedUs + SimulatedRun.us(timeout.toMillis()), result);
        return result;
    }

    private void poll(BooleanSupplier isTerminated, long deadlineUs, CompletableFuture<Boolean> result) {
        long pauseUs = random.between(1_000, 5_000);
        elapsedUs += pauseUs;
        process.in(pauseUs, () -> {
            if (!isTerminated.getAsBoolean() && elapsedUs < deadlineUs) {
                poll(isTerminated, deadlineUs, result);
                return;
            }
            beforeStep.run();
            if (!process.isDead()) {
                result.complete(isTerminated.getAsBoolean());
            }
        });
    }

    @Override
    public void onFailure(String resource, Throwable cause) {
        problems.add("failed to close " + resource + ": " + cause);
    }

    /** Fails the run unless the broker has left nothing behind. Call it when the shutdown is complete. */
    void check(List<RaftGroup> replicas, CrashFs disk) {
        if (elapsedUs > MAX_US) {
            problems.add("took " + elapsedUs / 1_000 + " ms");
        }
        replicas.stream()
                .filter(replica -> replica.status().role() == Role.LEADER)
                .forEach(replica -> problems.add("still leads " + replica.id()));
        if (disk.openHandles() > 0) {
            problems.add("left " + disk.openHandles() + " files open");
        }
        if (!problems.isEmpty()) {
            throw Invariant.SHUTDOWN.violation(
                    "In its shutdown, broker " + process.host() + " " + String.join(", ", problems));
        }
    }
}
