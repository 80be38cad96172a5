package dev.balsa.chaos.simulated;

import com.google.protobuf.ByteString;
import dev.balsa.chaos.coverage.Coverage;
import dev.balsa.chaos.plan.FaultKind;
import dev.balsa.chaos.plan.Parameter;
import dev.balsa.chaos.plan.PlannedFault;
import dev.balsa.simulation.engine.Randomness;
import dev.balsa.simulation.engine.Trace;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;

/**
 * Runs the faults that affect existing objects, one at a time. Each ends when the operator puts the originals back,
 * which only hidden objects do before the {@link ScrubCheck}.
 */
final class ObjectFaults {
    private static final long INTERVAL_MS = 500;

    private final SimulatedCluster cluster;
    private final SimulatedWorld world;
    private final Randomness random;

    /** The first one is running. */
    private final Deque<Runnable> queue = new ArrayDeque<>();

    ObjectFaults(SimulatedCluster cluster) {
        this.cluster = cluster;
        this.world = cluster.world();
        this.random = world.random("object-faults");
    }

    /** Whether the store has defects, for which the cluster may rightly be unhealthy. */
    boolean isActive() {
        return !queue.isEmpty();
    }

    void run(PlannedFault planned, Runnable done) {
        queue.add(() -> begin(planned, () -> {
            queue.remove();
            done.run();
            if (!queue.isEmpty()) {
                queue.element().run();
            }
        }));
        if (queue.size() == 1) {
            queue.element().run();
        }
    }

    private void begin(PlannedFault planned, Runnable done) {
        Bucket bucket = cluster.machines().getFirst().store().bucket();
        FaultKind kind = planned.fault().kind();
        Runnable putBack = () -> {
            world.trace().record(Trace.NO_NODE, "store", 0, "gets its objects back");
            bucket.putBack();
            done.run();
        };
        Runnable check = () -> new ScrubCheck(cluster, bucket, random).run(putBack);
        if (kind == FaultKind.STORE_FORK) {
            new StoreFork(cluster, bucket, random).run(planned.durationMs(), check);
            return;
        }
        Set<String> seen = new HashSet<>();
        double share = planned.fault().get(Parameter.PERCENT) / 100.0;
        Runnable strike = () -> bucket.objects().contents("").keySet().stream()
                // Only an operator can replace a marker, and its content has no meaning.
                .filter(key -> seen.add(key) && (kind == FaultKind.OBJECT_HIDING || !Bucket.isMarker(key)))
                .filter(_ -> random.chance(share))
                .forEach(key -> addDefect(bucket, key, kind));
        for (long ms = 0; ms < planned.durationMs(); ms += INTERVAL_MS) {
            world.queue().in(SimulatedRun.us(ms), strike);
        }
        world.queue()
                .in(
                        SimulatedRun.us(planned.durationMs()),
                        kind == FaultKind.OBJECT_HIDING
                                ? putBack
                                : () -> {
                                    addDefectToAnyBackup(bucket, kind);
                                    check.run();
                                });
    }

    /** Leaves the verification something to find, even if the scrub has repaired everything else. */
    private void addDefectToAnyBackup(Bucket bucket, FaultKind kind) {
        List<String> keys = SimulatedMachine.newestImage(cluster.machines()).backups().backups().stream()
                .flatMap(manifest -> bucket.keysOf(manifest.getBackup().getBackupId()).stream())
                .filter(bucket::shows)
                .sorted()
                .toList();
        if (!keys.isEmpty()) {
            addDefect(bucket, random.pick(keys), kind);
        }
    }

    private void addDefect(Bucket bucket, String key, FaultKind kind) {
        Bucket.Defect defect = kind == FaultKind.OBJECT_CORRUPTION
                ? corruption(Objects.requireNonNull(bucket.original(key)))
                : new Bucket.Defect.Missing();
        bucket.addDefect(key, defect);
        world.coverage().count(Coverage.Event.OBJECTS_CORRUPTED);
        world.trace()
                .record(
                        Trace.NO_NODE,
                        "store",
                        key.hashCode(),
                        defect.getClass().getSimpleName() + " " + key);
    }

    private Bucket.Defect corruption(byte[] intact) {
        if (intact.length == 0 || random.chance(0.25)) {
            return new Bucket.Defect.Unreadable();
        }
        int position = random.nextInt(intact.length);
        byte[] flipped = intact.clone();
        flipped[position] ^= (byte) (1 << random.nextInt(Byte.SIZE));
        return new Bucket.Defect.Corrupt(
                random.chance(0.3) ? ByteString.copyFrom(intact, 0, position) : ByteString.copyFrom(flipped));
    }
}
