package dev.balsa.chaos.simulated;

import dev.balsa.broker.metadata.BackupState;
import dev.balsa.chaos.coverage.Allowance;
import dev.balsa.chaos.coverage.Invariant;
import dev.balsa.simulation.engine.Randomness;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Copies the store without freezing it, and moves the machines to the copy one by one. Meanwhile no segment may be
 * released, and no backup completed, whose object a live node lacks. What only the former store has is lost in the end.
 */
final class StoreFork {
    private static final long POLL_MS = 50;

    /** For so long after a node was stopped or cut off, the others may still take it for dead. */
    private static final long RECONNECT_MS = 2_000;

    private record Route(int from, int to) {}

    private final SimulatedCluster cluster;
    private final SimulatedWorld world;
    private final Bucket bucket;
    private final Randomness random;
    private final Map<Route, Long> brokenMs = new HashMap<>();

    /** The keys that predate the fork. */
    private final Set<String> copied = new HashSet<>();

    /** The keys that a node's store has had while all nodes on the other store were down. */
    private final Set<String> unwitnessed = new HashSet<>();

    private final Set<String> allowed = new HashSet<>();
    private @Nullable Bucket former;
    private boolean isOver;

    /** @param bucket plays the copy, so that the run's other checks keep their bucket */
    StoreFork(SimulatedCluster cluster, Bucket bucket, Randomness random) {
        this.cluster = cluster;
        this.world = cluster.world();
        this.bucket = bucket;
        this.random = random;
    }

    void run(long durationMs, Runnable done) {
        poll();
        world.queue().in(SimulatedRun.us(RECONNECT_MS), () -> fork(durationMs, done));
    }

    private void fork(long durationMs, Runnable done) {
        Bucket old = bucket.copy();
        former = old;
        old.setSuccessor(bucket);
        copied.addAll(bucket.objects().contents("").keySet());
        List<SimulatedMachine> remaining = new ArrayList<>(cluster.machines());
        remaining.remove(random.pick(remaining));
        SimulatedMachine last = random.pick(remaining);
        for (SimulatedMachine machine : remaining) {
            move(machine, old);
            long atMs = machine.equals(last) ? durationMs : random.between(0, durationMs);
            world.queue().in(SimulatedRun.us(atMs), () -> move(machine, bucket));
        }
        world.queue().in(SimulatedRun.us(durationMs + 1), () -> {
            isOver = true;
            old.setSuccessor(null);
            bucket.expectReturnOfBackupsIn(old);
            world.coverage().count(Invariant.ONE_STORE);
            done.run();
        });
    }

    private void move(SimulatedMachine machine, Bucket to) {
        world.trace().record(machine.host(), "store", 0, "uses " + to.url());
        machine.store().use(to);
    }

    private void poll() {
        if (isOver) {
            return;
        }
        for (SimulatedMachine from : cluster.machines()) {
            for (SimulatedMachine to : cluster.machines()) {
                if (to.runningReplicas().isEmpty() || isCut(from, to) || isCut(to, from)) {
                    brokenMs.put(new Route(from.id(), to.id()), world.nowMs());
                }
            }
        }
        if (former != null) {
            cluster.machines().stream()
                    .filter(machine -> machine.isRunning() && !hasWitness(machine))
                    .forEach(machine -> unwitnessed.addAll(
                            machine.store().bucket().objects().contents("").keySet()));
            check(former);
        }
        world.queue().in(SimulatedRun.us(POLL_MS), this::poll);
    }

    private boolean isCut(SimulatedMachine from, SimulatedMachine to) {
        return cluster.context().network().link(from.host(), to.host()).isCut();
    }

    private boolean hasWitness(SimulatedMachine machine) {
        return cluster.machines().stream()
                .filter(other -> !other.store().bucket().equals(machine.store().bucket()))
                .mapToLong(other -> brokenMs.getOrDefault(new Route(machine.id(), other.id()), 0L))
                .anyMatch(ms -> world.nowMs() - ms > RECONNECT_MS);
    }

    private void check(Bucket old) {
        BackupState state = SimulatedMachine.newestImage(cluster.machines()).backups();
        Stream.concat(
                        SegmentObject.listedBy(cluster.machines()).stream()
                                .filter(segment -> segment.isReleased()
                                        && !state.isRestoring(
                                                segment.partition().topic()))
                                .map(SegmentObject::logKey),
                        state.backups().stream()
                                .map(manifest -> manifest.getContents().getKey()))
                .filter(key -> !copied.contains(key) && !bucket.wasDeleted(key) && !old.wasDeleted(key))
                .filter(key -> bucket.shows(key) != old.shows(key) && allowed.add(key))
                .filter(key -> !world.coverage().allows(Allowance.STORE_OF_DEAD_NODE, unwitnessed.contains(key)))
                .findFirst()
                .ifPresent(key -> {
                    throw Invariant.ONE_STORE.violation("The cluster relies on " + key + ", which a live node lacks");
                });
    }
}
