package dev.balsa.chaos.simulated;

import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.TopicImage;
import dev.balsa.chaos.workload.ClientProcess;
import dev.balsa.chaos.workload.ScriptedClient;
import dev.balsa.chaos.workload.WorkloadContext;
import dev.balsa.proto.v1.AlterConfigsRequest;
import dev.balsa.proto.v1.ConfigResourceType;
import dev.balsa.proto.v1.ConfigServiceGrpc;
import dev.balsa.proto.v1.FetchServiceGrpc;
import dev.balsa.proto.v1.ListOffsetsRequest;
import dev.balsa.proto.v1.ListedOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Waits until the bucket holds only what topics and backups need, and the disks hold no closed tiered segment. */
final class BucketAudit extends ScriptedClient {
    private static final Pattern SEGMENT = Pattern.compile("clusters/[^/]+/topics/([^/]+)/(\\d+)/\\d+-(\\d+)-.*");

    private final Bucket bucket;
    private final List<SimulatedMachine> machines;
    private String surplus = "";
    private boolean isDone;

    BucketAudit(ClientProcess process, WorkloadContext context, Bucket bucket, List<SimulatedMachine> machines) {
        super(process, context);
        this.bucket = bucket;
        this.machines = machines;
        pause(1, this::audit);
    }

    /** Begins as an operator must after the metadata has lost its latest claim to the store. */
    void takeOverFirst() {
        var request = AlterConfigsRequest.newBuilder().setType(ConfigResourceType.CONFIG_RESOURCE_TYPE_BROKER);
        request.addChangesBuilder().setName("object.store.takeover").setValue("1000");
        ask(ConfigServiceGrpc.getAlterConfigsMethod(), request.build(), _ -> audit());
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
                if (deletesLocally(topic.configs())) {
                    problems.addAll(closedSegments(topic.name() + "-" + partition));
                }
            }
        }
        ask(FetchServiceGrpc.getListOffsetsMethod(), request.build(), response -> {
            if (response.getOffsetsList().stream().allMatch(ListedOffset::hasOffset)) {
                bucket.objects().contents("").keySet().stream()
                        .filter(key -> !key.contains("/markers/") && !bucket.isInBackup(key))
                        .filter(key -> !isInLog(key, image, response.getOffsetsList()))
                        .forEach(key -> problems.add("nothing needs " + key));
                isDone = problems.isEmpty();
                surplus = String.join(", ", problems.stream().limit(4).toList());
                pause(500, isDone ? this::rest : this::audit);
            }
        });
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
        Matcher parts = SEGMENT.matcher(key);
        TopicImage topic = parts.matches() ? image.topic(UUID.fromString(parts.group(1))) : null;
        return topic != null
                && logStarts.stream()
                        .anyMatch(start -> start.getTarget().getTopic().equals(topic.name())
                                && start.getTarget().getPartition() == Integer.parseInt(parts.group(2))
                                && start.getOffset() < Long.parseLong(parts.group(3)));
    }
}
