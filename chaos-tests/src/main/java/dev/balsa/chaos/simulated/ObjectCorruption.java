package dev.balsa.chaos.simulated;

import dev.balsa.chaos.coverage.Coverage;
import dev.balsa.chaos.coverage.Invariant;
import dev.balsa.chaos.plan.Parameter;
import dev.balsa.chaos.plan.PlannedFault;
import dev.balsa.chaos.workload.ScriptedClient;
import dev.balsa.proto.v1.BackupServiceGrpc;
import dev.balsa.proto.v1.VerifyBackupRequest;
import dev.balsa.simulation.engine.Randomness;
import dev.balsa.simulation.engine.Trace;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;

/**
 * Corrupts objects some time after they were written. In the end the operator verifies a backup, which must name its
 * corrupt objects, and then puts all objects back.
 */
final class ObjectCorruption {
    private static final long INTERVAL_MS = 500;
    /** A verification cannot find the objects that one of these lists. */
    private static final Pattern LISTS = Pattern.compile(".*\\.(manifest|contents|partition)");

    private final SimulatedClientContext context;
    private final SimulatedWorld world;
    private final Bucket bucket;
    private final PlannedFault planned;
    private final Randomness random;
    private final Set<String> seen = new HashSet<>();
    private final Set<String> named = new TreeSet<>();
    private boolean isVerified;

    ObjectCorruption(SimulatedClientContext context, Bucket bucket, PlannedFault planned) {
        this.context = context;
        this.world = context.world();
        this.bucket = bucket;
        this.planned = planned;
        this.random = world.random("object-corruption-" + planned.id());
    }

    void run(Runnable done) {
        for (long ms = 0; ms < planned.durationMs(); ms += INTERVAL_MS) {
            world.queue()
                    .in(SimulatedRun.us(ms), () -> bucket.objects().contents("").forEach(this::corruptByChance));
        }
        world.queue().in(SimulatedRun.us(planned.durationMs()), () -> {
            SimulatedClientProcess process = context.newProcess();
            ScriptedClient operator = new ScriptedClient(process, context.workload());
            verifyAnyBackup(operator);
            process.start(operator, () -> 1);
            new Waiter(world).when(Invariant.VERIFICATION, () -> isVerified, operator::obstacle, () -> {
                process.stop();
                bucket.putBack();
                done.run();
            });
        });
    }

    /** The content of a marker has no meaning. */
    private void corruptByChance(String key, byte[] intact) {
        if (seen.add(key)
                && intact.length > 0
                && !key.contains("/markers/")
                && random.chance(planned.fault().get(Parameter.PERCENT) / 100.0)) {
            int position = random.nextInt(intact.length);
            byte[] flipped = intact.clone();
            flipped[position] ^= (byte) (1 << random.nextInt(Byte.SIZE));
            bucket.corrupt(key, random.chance(0.3) ? Arrays.copyOf(intact, position) : flipped);
            world.coverage().count(Coverage.Event.OBJECTS_CORRUPTED);
            world.trace().record(Trace.NO_NODE, "store", position, "corrupts " + key + " at " + position);
        }
    }

    private void verifyAnyBackup(ScriptedClient operator) {
        List<String> manifests = List.copyOf(bucket.corruptBackups().keySet());
        isVerified = manifests.isEmpty();
        if (isVerified) {
            operator.rest();
        } else {
            named.clear();
            verify(operator, random.pick(manifests), "");
        }
    }

    private void verify(ScriptedClient operator, String manifest, String token) {
        String backupId = manifest.substring(manifest.lastIndexOf('/') + 1, manifest.lastIndexOf('.'));
        operator.ask(
                BackupServiceGrpc.getVerifyBackupMethod(),
                VerifyBackupRequest.newBuilder()
                        .setBackupId(backupId)
                        .setPageToken(token)
                        .build(),
                response -> {
                    response.getProblemsList().forEach(problem -> named.add(problem.getKey()));
                    if (response.getNextPageToken().isEmpty()) {
                        check(manifest);
                        operator.rest();
                    } else {
                        verify(operator, manifest, response.getNextPageToken());
                    }
                },
                // The backup may have been deleted.
                _ -> operator.pause(100, () -> verifyAnyBackup(operator)));
    }

    private void check(String manifest) {
        isVerified = true;
        List<String> corrupt = bucket.corruptBackups().getOrDefault(manifest, List.of());
        world.coverage().count(Invariant.VERIFICATION, corrupt.size());
        if (!named.containsAll(corrupt) && named.stream().noneMatch(LISTS.asMatchPredicate())) {
            throw Invariant.VERIFICATION.violation(
                    "The verification of " + manifest + " names " + named + ", but these are corrupt: " + corrupt);
        }
    }
}
