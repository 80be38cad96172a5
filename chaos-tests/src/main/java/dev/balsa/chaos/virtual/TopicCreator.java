package dev.balsa.chaos.virtual;

import dev.balsa.broker.error.ErrorReason;
import dev.balsa.proto.v1.CreateTopicRequest;
import dev.balsa.proto.v1.TopicServiceGrpc;

/** Creates a topic, retrying until the cluster is available. */
final class TopicCreator extends VirtualClient {
    private static final String EXISTS = ErrorReason.TOPIC_EXISTS.name();
    private static final long PAUSE_MS = 200;

    private final CreateTopicRequest request;
    private boolean isCreated;

    TopicCreator(VirtualClientContext context, int number, String topic, int partitions, int replicas) {
        super(context, number);
        this.request = CreateTopicRequest.newBuilder()
                .setName(topic)
                .setPartitions(partitions)
                .setReplicationFactor(replicas)
                .build();
    }

    boolean isCreated() {
        return isCreated;
    }

    @Override
    String load() {
        throw new IllegalStateException("this client is not part of a workload");
    }

    @Override
    VirtualClient successor(int other) {
        throw new IllegalStateException("this client never crashes");
    }

    @Override
    void start() {
        scheduleNext();
    }

    @Override
    long pauseUs() {
        return VirtualRun.us(PAUSE_MS);
    }

    @Override
    void act() {
        call(TopicServiceGrpc.getCreateTopicMethod(), request, response -> isCreated = true, failure -> {
            if (failure.reason().equals(EXISTS)) {
                isCreated = true;
            } else {
                scheduleNext();
            }
        });
    }
}
