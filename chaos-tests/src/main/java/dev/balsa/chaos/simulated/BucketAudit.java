package dev.balsa.chaos.simulated;

import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.objectstore.ObjectKeys;
import dev.balsa.chaos.coverage.Allowance;
import dev.balsa.chaos.coverage.Coverage;
import dev.balsa.chaos.coverage.Invariant;
import dev.balsa.chaos.workload.ClientProcess;
import dev.balsa.chaos.workload.ScriptedClient;
import dev.balsa.chaos.workload.WorkloadContext;
import dev.balsa.proto.internal.v1.BackupManifest;
import dev.balsa.proto.v1.BackupServiceGrpc;
import dev.balsa.proto.v1.ClusterServiceGrpc;
import dev.balsa.proto.v1.ConfigServiceGrpc;
import dev.balsa.proto.v1.DeleteBackupRequest;
import dev.balsa.proto.v1.DeleteOrphanedObjectsRequest;
import dev.balsa.proto.v1.GetClusterRequest;
import dev.balsa.proto.v1.GetClusterResponse;
import dev.balsa.proto.v1.ListOrphanedObjectsRequest;
import dev.balsa.proto.v1.OrphanedTopic;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.stream.Stream;

/** Waits until the bucket holds just the listed segments and backups, and no disk holds a closed tiered segment. */
final class BucketAudit extends ScriptedClient {

    private final Bucket bucket;
    private final List<SimulatedMachine> machines;
    private final Set<UUID> rolledBackTopics;
    private final boolean isExpiryPaused;
    private String surplus = "";
    private boolean isDone;

    /** @param isExpiryPaused whether a clock jump delays {@code local.retention.ms} beyond the audit */
    BucketAudit(
            ClientProcess process,
            WorkloadContext context,
            Bucket bucket,
            List<SimulatedMachine> machines,
            Set<UUID> rolledBackTopics,
            boolean isExpiryPaused) {
        super(process, context);
        this.bucket = bucket;
        this.machines = machines;
        this.rolledBackTopics = rolledBackTopics;
        this.isExpiryPaused = isExpiryPaused;
        pause(1, this::audit);
    }

    /** Follows the warnings that health gives after a rollback has lost the latest ownership epoch, or a topic. */
    private void followHealth() {
        ask(
                ClusterServiceGrpc.getGetClusterMethod(),
                GetClusterRequest.getDefaultInstance(),
                health -> StoreTakeover.askedFor(health, context)
                        .ifPresentOrElse(
                                request -> ask(ConfigServiceGrpc.getAlterConfigsMethod(), request, _ -> audit()),
                                () -> deleteOrphansIfAsked(health)));
    }

    private void deleteOrphansIfAsked(GetClusterResponse health) {
        if (health.getWarningsList().stream()
                .noneMatch(warning -> warning.getKind().equals("OBJECTS_ORPHANED"))) {
            audit();
            return;
        }
        ask(
                BackupServiceGrpc.getListOrphanedObjectsMethod(),
                ListOrphanedObjectsRequest.getDefaultInstance(),
                orphans -> {
                    List<String> ids = orphans.getTopicsList().stream()
                            .map(OrphanedTopic::getTopicId)
                            .toList();
                    if (!ids.stream().map(UUID::fromString).allMatch(rolledBackTopics::contains)) {
                        throw Invariant.AT_REST.violation(
                                "Topics " + ids + " are orphaned, but no rollback has lost them all");
                    }
                    ask(
                            BackupServiceGrpc.getDeleteOrphanedObjectsMethod(),
                            DeleteOrphanedObjectsRequest.newBuilder()
                                    .addAllTopicIds(ids)
                                    .build(),
                            _ -> {
                                context.coverage().count(Coverage.Event.ORPHANED_TOPICS_DELETED, ids.size());
                                audit();
                            },
                            _ -> audit());
                });
    }

    boolean isDone() {
        return isDone;
    }

    /** Returns the most closed segments that one replica has yet to delete. Partitions upload in parallel. */
    int backlog() {
        return tiered(SimulatedMachine.newestImage(machines))
                .flatMap(partition -> machines.stream().map(machine -> machine.segments(partition)))
                .mapToInt(segments -> segments.size() - 1)
                .reduce(0, Math::max);
    }

    private Stream<String> tiered(MetadataImage image) {
        return image.topics().values().stream()
                .filter(topic -> !isExpiryPaused && deletesLocally(topic.configs()))
                .flatMap(topic -> topic.partitions().stream().map(one -> topic.name() + "-" + one.partition()));
    }

    String finding() {
        return surplus.isEmpty() ? obstacle() : surplus;
    }

    private void audit() {
        MetadataImage image = SimulatedMachine.newestImage(machines);
        List<String> problems = new ArrayList<>();
        tiered(image).forEach(partition -> problems.addAll(closedSegments(partition)));
        Set<String> needed = new TreeSet<>();
        SegmentObject.listedBy(machines)
                .forEach(segment -> needed.addAll(List.of(segment.logKey(), segment.indexKey())));
        for (BackupManifest manifest : image.backups().backups()) {
            String key = SimulatedMachine.objectKeys(machines)
                    .manifest(manifest.getBackup().getBackupId());
            needed.addAll(List.of(key, ObjectKeys.otherCopy(key).orElseThrow()));
            try {
                bucket.objectsOf(manifest).forEach(object -> needed.add(object.getKey()));
            } catch (IOException e) {
                problems.add(key + " is listed, but " + e.getMessage());
            }
        }
        bucket.objects().contents("").keySet().stream()
                .filter(key -> !needed.remove(key) && !Bucket.isMarker(key))
                .forEach(key -> problems.add("nothing needs " + key));
        needed.forEach(key -> problems.add("the store lacks " + key));
        isDone = problems.isEmpty();
        surplus = String.join(", ", problems.stream().limit(4).toList());
        pause(500, isDone ? this::rest : () -> deleteReturned(image));
    }

    /** A backup that a late write has brought back stays until an operator deletes it. */
    private void deleteReturned(MetadataImage image) {
        ObjectKeys keys = SimulatedMachine.objectKeys(machines);
        bucket.returnedBackups().stream()
                .filter(id -> !image.backups().abandoned().contains(id))
                .filter(id -> image.backups().backup(id).isPresent()
                        || bucket.shows(keys.manifest(id))
                        || bucket.shows(ObjectKeys.otherCopy(keys.manifest(id)).orElseThrow()))
                .findFirst()
                .filter(_ -> context.coverage().allows(Allowance.RETURNED_BACKUP, /* applies= */ true))
                .ifPresentOrElse(
                        id -> ask(
                                BackupServiceGrpc.getDeleteBackupMethod(),
                                DeleteBackupRequest.newBuilder().setBackupId(id).build(),
                                _ -> audit(),
                                _ -> followHealth()),
                        this::followHealth);
    }

    private static boolean deletesLocally(Map<String, String> configs) {
        return "true".equals(configs.get("remote.storage.enable"))
                && !"true".equals(configs.get("remote.log.copy.disable"))
                && !"-2".equals(configs.get("local.retention.ms"));
    }

    private List<String> closedSegments(String partition) {
        return machines.stream()
                .filter(machine -> machine.segments(partition).size() > 1)
                .map(machine -> "broker " + machine.id() + " keeps " + machine.segments(partition) + " of " + partition)
                .toList();
    }
}
