package dev.balsa.chaos.simulated;

import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.TopicImage;
import dev.balsa.chaos.coverage.Allowance;
import dev.balsa.chaos.workload.ClientProcess;
import dev.balsa.chaos.workload.ScriptedClient;
import dev.balsa.chaos.workload.WorkloadContext;
import dev.balsa.proto.v1.ClusterServiceGrpc;
import dev.balsa.proto.v1.ConfigServiceGrpc;
import dev.balsa.proto.v1.FetchServiceGrpc;
import dev.balsa.proto.v1.GetClusterRequest;
import dev.balsa.proto.v1.ListOffsetsRequest;
import dev.balsa.proto.v1.ListedOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;

/** Waits until the bucket holds only what topics and backups need, and the disks hold no closed tiered segment. */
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

    /** Follows the warning that health gives after a rollback has lost the latest ownership epoch. */
    private void takeOverIfAsked() {
        ask(
                ClusterServiceGrpc.getGetClusterMethod(),
                GetClusterRequest.getDefaultInstance(),
                health -> StoreTakeover.askedFor(health, context)
                        .ifPresentOrElse(
                                request -> ask(ConfigServiceGrpc.getAlterConfigsMethod(), request, _ -> audit()),
                                this::audit));
    }

    boolean isDone() {
        return isDone;
    }

    String finding() {
        return surplus.isEmpty() ? obstacle() : surplus;
    }

    private void audit() {
        MetadataImage image = machines.getFirst().image();
        ListOffsetsRequest.Builder request = ListOffsetsRequest.newBuilder();
        List<String> problems = new ArrayList<>();
        for (TopicImage topic : image.topics().values()) {
            for (int partition = 0;
                    partition < topic.partitions().size() && !topic.name().startsWith("__");
                    partition++) {
                request.addPartitionsBuilder()
                        .setEarliest(true)
                        .getTargetBuilder()
                        .setTopic(topic.name())
                        .setPartition(partition);
                if (!isExpiryPaused && deletesLocally(topic.configs())) {
                    problems.addAll(closedSegments(topic.name() + "-" + partition));
                }
            }
        }
        ask(FetchServiceGrpc.getListOffsetsMethod(), request.build(), response -> {
            if (response.getOffsetsList().stream().allMatch(ListedOffset::hasOffset)) {
                bucket.objects().contents("").keySet().stream()
                        .filter(key -> !key.contains("/markers/") && !bucket.isInBackup(key))
                        .filter(key -> !isInLog(key, image, response.getOffsetsList()))
                        .filter(key ->
                                !context.coverage().allows(Allowance.ORPHANED_OBJECTS, isOfLostTopic(key, image)))
                        .forEach(key -> problems.add("nothing needs " + key));
                isDone = problems.isEmpty();
                surplus = String.join(", ", problems.stream().limit(4).toList());
                pause(500, isDone ? this::rest : this::takeOverIfAsked);
            }
        });
    }

    private boolean isOfLostTopic(String key, MetadataImage image) {
        return rolledBackTopics.stream()
                .anyMatch(id -> key.contains(id.toString())
                        && image.topic(id) == null
                        && !image.tieredTopics().contains(id));
    }

    private static boolean deletesLocally(Map<String, String> configs) {
        return "true".equals(configs.get("remote.storage.enable"))
                && !"true".equals(configs.get("remote.log.copy.disable"));
    }

    private List<String> closedSegments(String partition) {
        return machines.stream()
                .filter(machine -> machine.segments(partition).size() > 1)
                .map(machine -> "broker " + machine.id() + " keeps " + machine.segments(partition) + " of " + partition)
                .toList();
    }

    private static boolean isInLog(String key, MetadataImage image, List<ListedOffset> logStarts) {
        return SegmentObject.of(key, image).stream()
                .anyMatch(object -> logStarts.stream()
                        .anyMatch(start -> start.getTarget()
                                        .getTopic()
                                        .equals(object.partition().topic())
                                && start.getTarget().getPartition()
                                        == object.partition().partition()
                                && start.getOffset() < object.nextOffset()));
    }
}
