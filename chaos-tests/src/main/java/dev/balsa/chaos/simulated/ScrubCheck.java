package dev.balsa.chaos.simulated;

import dev.balsa.broker.metadata.BackupState;
import dev.balsa.broker.objectstore.ObjectKeys;
import dev.balsa.chaos.coverage.Allowance;
import dev.balsa.chaos.coverage.Invariant;
import dev.balsa.chaos.workload.ScriptedClient;
import dev.balsa.client.TopicPartition;
import dev.balsa.proto.internal.v1.BackupManifest;
import dev.balsa.proto.internal.v1.ObjectCorruption;
import dev.balsa.proto.v1.BackupServiceGrpc;
import dev.balsa.proto.v1.ClusterProblem;
import dev.balsa.proto.v1.ClusterServiceGrpc;
import dev.balsa.proto.v1.GetBackupStatusRequest;
import dev.balsa.proto.v1.GetClusterRequest;
import dev.balsa.proto.v1.GetClusterResponse;
import dev.balsa.proto.v1.ObjectProblem;
import dev.balsa.proto.v1.ScrubStoreRequest;
import dev.balsa.proto.v1.VerifyBackupRequest;
import dev.balsa.simulation.engine.Randomness;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Checks the cluster's response to corrupt objects, once no more are added. A verification must name them, one scrub
 * must find them all, those with an intact copy must be repaired, and health must report the others.
 */
final class ScrubCheck {
    private static final long PAUSE_MS = 200;

    /** A health check takes up to ten seconds during elections, which the creation of topics keeps causing. */
    private static final long REQUEST_TIMEOUT_MS = 11_000;

    /** A scrub commits each corrupt object as a suspect before it reads the next, and so reads about ten a second. */
    private static final long OBJECTS_PER_TIME_LIMIT = 300;

    /** A verification cannot find the objects that one of these lists. */
    private static final Pattern LISTS = Pattern.compile(".*\\.(manifest|contents|partition)");

    private static final Pattern LAST_OFFSET =
            Pattern.compile("has lost the offsets .* delete-records (\\S+) --partition (\\d+) --before (\\d+)`");

    private final SimulatedCluster cluster;
    private final Bucket bucket;
    private final Randomness random;
    private final SimulatedClientProcess process;
    private final ScriptedClient operator;
    private final Map<String, ObjectProblem> named = new TreeMap<>();

    /** The ids of the backups and the keys of the segments that the scrub has to cover. */
    private final Set<String> covered = new HashSet<>();

    /** The corrupt segments that the scrub has neither repaired nor reported. */
    private final Set<String> overlooked = new HashSet<>();

    private String obstacle = "";
    private boolean isStepDone;
    private long mostCheckedObjects;

    ScrubCheck(SimulatedCluster cluster, Bucket bucket, Randomness random) {
        this.cluster = cluster;
        this.bucket = bucket;
        this.random = random;
        this.process = cluster.context().newProcess();
        this.operator = new ScriptedClient(process, cluster.main()) {
            @Override
            protected long timeoutMs() {
                return REQUEST_TIMEOUT_MS;
            }
        };
    }

    void run(Runnable done) {
        Runnable stop = () -> {
            process.stop();
            done.run();
        };
        step(
                Invariant.VERIFICATION,
                this::verifyAnyBackup,
                () -> step(Invariant.SCRUB, this::scrub, () -> step(Invariant.SCRUB, this::awaitRemedies, stop)));
        process.start(operator, () -> 1);
    }

    private void step(Invariant invariant, Runnable start, Runnable then) {
        isStepDone = false;
        start.run();
        awaitStep(invariant, then);
    }

    /** The time limit starts again whenever the scrub has read many more objects. */
    private void awaitStep(Invariant invariant, Runnable then) {
        long goal = mostCheckedObjects + OBJECTS_PER_TIME_LIMIT;
        cluster.waiter()
                .when(
                        invariant,
                        () -> isStepDone || mostCheckedObjects >= goal,
                        () -> obstacle.isEmpty() ? operator.obstacle() : obstacle,
                        () -> {
                            if (isStepDone) {
                                then.run();
                            } else {
                                awaitStep(invariant, then);
                            }
                        });
    }

    private void endStep() {
        isStepDone = true;
        operator.rest();
    }

    private BackupState state() {
        return SimulatedMachine.newestImage(cluster.machines()).backups();
    }

    private static String id(BackupManifest manifest) {
        return manifest.getBackup().getBackupId();
    }

    private List<String> corruptObjects(String backupId) {
        return bucket.keysOf(backupId).stream()
                .filter(bucket::hasDefect)
                .sorted()
                .toList();
    }

    // ---- the verification ----

    private void verifyAnyBackup() {
        List<String> corrupt = state().backups().stream()
                .map(ScrubCheck::id)
                .filter(id -> !corruptObjects(id).isEmpty())
                .toList();
        if (corrupt.isEmpty()) {
            endStep();
        } else {
            named.clear();
            verify(random.pick(corrupt), "");
        }
    }

    private void verify(String backupId, String token) {
        operator.ask(
                BackupServiceGrpc.getVerifyBackupMethod(),
                VerifyBackupRequest.newBuilder()
                        .setBackupId(backupId)
                        .setPageToken(token)
                        .build(),
                response -> {
                    response.getProblemsList().forEach(problem -> named.put(problem.getKey(), problem));
                    if (response.getNextPageToken().isEmpty()) {
                        checkVerification(backupId);
                        endStep();
                    } else {
                        verify(backupId, response.getNextPageToken());
                    }
                },
                // The backup may have been deleted.
                _ -> operator.pause(PAUSE_MS, this::verifyAnyBackup));
    }

    private void checkVerification(String backupId) {
        List<String> corrupt = corruptObjects(backupId);
        cluster.world().coverage().count(Invariant.VERIFICATION, corrupt.size());
        boolean namesAll = corrupt.stream()
                .allMatch(key -> named.containsKey(key)
                        || named.containsKey(ObjectKeys.otherCopy(key).orElse(key)));
        boolean isCutShort = named.values().stream()
                .anyMatch(problem -> !problem.getRecoverable()
                        && LISTS.matcher(problem.getKey()).matches());
        if (!namesAll && !isCutShort) {
            throw Invariant.VERIFICATION.violation("The verification of " + backupId + " names " + named.keySet()
                    + ", but these are corrupt: " + corrupt);
        }
    }

    // ---- the scrub ----

    private void scrub() {
        state().backups().forEach(manifest -> covered.add(id(manifest)));
        SegmentObject.listedBy(cluster.machines()).stream()
                .filter(segment -> !cluster.world()
                        .coverage()
                        .allows(
                                Allowance.NO_SCRUB_DURING_RESTORE,
                                state().isRestoring(segment.partition().topic())))
                .forEach(segment -> covered.add(segment.logKey()));
        operator.ask(
                BackupServiceGrpc.getScrubStoreMethod(),
                ScrubStoreRequest.getDefaultInstance(),
                response -> awaitScrub(response.getNumber()));
    }

    private void awaitScrub(long number) {
        operator.ask(
                BackupServiceGrpc.getGetBackupStatusMethod(), GetBackupStatusRequest.getDefaultInstance(), status -> {
                    mostCheckedObjects =
                            Math.max(mostCheckedObjects, status.getScrub().getCheckedObjects());
                    BackupState state = state();
                    if (state.scrub().getCompleted() >= number) {
                        checkFindings(state);
                        endStep();
                    }
                });
    }

    private void checkFindings(BackupState state) {
        Predicate<String> isReported = key -> state.scrub().hasOverflow()
                || state.scrub().getFindingsList().stream().anyMatch(finding -> covers(finding, key));
        covered.stream().filter(bucket::hasDefect).filter(isReported.negate()).forEach(overlooked::add);
        for (BackupManifest manifest : state.backups()) {
            if (covered.contains(id(manifest)) && !state.isCorrupt(manifest)) {
                for (String key : corruptObjects(id(manifest))) {
                    // The scrub can also rebuild a chunk from other objects, and then fail to upload it.
                    boolean isChunk = ObjectKeys.otherCopy(key).isEmpty()
                            && ObjectKeys.SegmentKey.parse(key).isEmpty();
                    if (!isReported.test(key) || (bucket.isLost(key) && !isChunk)) {
                        throw Invariant.SCRUB.violation(
                                "After a scrub, backup " + id(manifest) + " is intact although " + key + " is corrupt");
                    }
                }
            }
        }
    }

    /** With many findings, the scrub joins the missing segments of adjacent offsets under the first one's key. */
    private static boolean covers(ObjectCorruption finding, String key) {
        return finding.getKey().equals(key)
                || ObjectKeys.SegmentKey.parse(key)
                        .filter(segment -> ObjectKeys.partitionOf(key).equals(ObjectKeys.partitionOf(finding.getKey()))
                                && finding.getStartOffset() <= segment.baseOffset()
                                && segment.nextOffset() <= finding.getEndOffset())
                        .isPresent();
    }

    // ---- repairs and health ----

    private void awaitRemedies() {
        operator.ask(ClusterServiceGrpc.getGetClusterMethod(), GetClusterRequest.getDefaultInstance(), health -> {
            BackupState state = state();
            obstacle = Stream.concat(
                            SegmentObject.listedBy(cluster.machines()).stream()
                                    .filter(segment -> covered.contains(segment.logKey()))
                                    .map(segment -> obstacle(segment, health)),
                            state.backups().stream()
                                    .filter(manifest -> covered.contains(id(manifest)))
                                    .map(manifest -> obstacle(id(manifest), state.isCorrupt(manifest), health)))
                    .filter(found -> !found.isEmpty())
                    .findFirst()
                    .orElse("");
            if (obstacle.isEmpty()
                    && cluster.machines().stream()
                            .noneMatch(machine -> machine.partitions().isEmpty())) {
                cluster.world().coverage().count(Invariant.SCRUB, covered.size());
                endStep();
            } else {
                operator.pause(PAUSE_MS, this::awaitRemedies);
            }
        });
    }

    private String obstacle(SegmentObject segment, GetClusterResponse health) {
        if (!bucket.hasDefect(segment.logKey())) {
            return isRepairable(segment.indexKey()) ? segment.indexKey() + " has not been rebuilt" : "";
        } else if (overlooked.contains(segment.logKey())) {
            return "a scrub has overlooked " + segment.logKey();
        } else if (!segment.isReleased()) {
            return segment.logKey() + " has not been repaired, although its records are local";
        }
        return health.getProblemsList().stream().anyMatch(problem -> reports(problem, segment))
                ? ""
                : "health does not report the loss of " + segment.logKey() + ": " + health.getProblemsList();
    }

    private static boolean reports(ClusterProblem problem, SegmentObject segment) {
        Matcher loss = LAST_OFFSET.matcher(problem.getMessage());
        return loss.find()
                ? new TopicPartition(loss.group(1), Integer.parseInt(loss.group(2))).equals(segment.partition())
                        && Long.parseLong(loss.group(3)) >= segment.nextOffset()
                : problem.getMessage().startsWith("more tiered records were lost");
    }

    private String obstacle(String backupId, boolean isCorrupt, GetClusterResponse health) {
        if (isCorrupt
                && health.getWarningsList().stream()
                        .noneMatch(one -> one.getKind().equals("BACKUP_CORRUPT"))) {
            return "health does not report the corruption of backup " + backupId;
        }
        List<String> corrupt = corruptObjects(backupId);
        if (corrupt.stream().filter(LISTS.asMatchPredicate()).anyMatch(bucket::isLost)) {
            return "";
        }
        ObjectKeys keys = SimulatedMachine.objectKeys(cluster.machines());
        String manifest = keys.manifest(backupId);
        return Stream.concat(
                        corrupt.stream(),
                        Stream.of(manifest, ObjectKeys.otherCopy(manifest).orElseThrow()))
                .filter(key -> isRepairable(key) || (!isCorrupt && bucket.hasDefect(key)))
                .findFirst()
                .map(key -> key + " of backup " + backupId + " has not been repaired from its intact copy")
                .orElse("");
    }

    private boolean isRepairable(String key) {
        return bucket.hasDefect(key) && !bucket.isLost(key);
    }
}
