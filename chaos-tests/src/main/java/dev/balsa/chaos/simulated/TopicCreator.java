package dev.balsa.chaos.simulated;

import dev.balsa.chaos.workload.ClientProcess;
import dev.balsa.chaos.workload.RawClient;
import dev.balsa.chaos.workload.WorkloadContext;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.proto.v1.CreateTopicRequest;
import dev.balsa.proto.v1.TopicServiceGrpc;
import java.util.Map;

/** Creates a topic, retrying until the cluster is available. */
final class TopicCreator extends RawClient {
    private static final String EXISTS = ErrorReason.TOPIC_EXISTS.name();

    private final CreateTopicRequest request;
    private boolean isCreated;

    TopicCreator(ClientProcess process, WorkloadContext context, int replicas) {
        this(process, context, replicas, Map.of());
    }

    TopicCreator(ClientProcess process, WorkloadContext context, int replicas, Map<String, String> configs) {
        super(process, context);
        this.request = CreateTopicRequest.newBuilder()
                .setName(context.topic())
                .setPartitions(context.partitions().size())
                .setReplicationFactor(replicas)
                .putAllConfigs(configs)
                .build();
    }

    boolean isCreated() {
        return isCreated;
    }

    @Override
    public void act() {
        call(
                TopicServiceGrpc.getCreateTopicMethod(),
                request,
                response -> {
                    isCreated = true;
                    endIteration();
                },
                failure -> {
                    isCreated |= failure.reason().equals(EXISTS);
                    endIteration();
                });
    }
}
