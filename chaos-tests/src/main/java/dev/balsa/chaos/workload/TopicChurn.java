package dev.balsa.chaos.workload;

import dev.balsa.chaos.history.Request;
import dev.balsa.chaos.history.Response;
import dev.balsa.proto.v1.AddPartitionsRequest;
import dev.balsa.proto.v1.CreateTopicRequest;
import dev.balsa.proto.v1.DeleteTopicRequest;
import dev.balsa.proto.v1.TopicServiceGrpc;
import io.grpc.MethodDescriptor;

/**
 * Repeatedly creates a topic, adds partitions, alters its config and deletes it, describing it after each step. The
 * partition count is checked as a linearizable register, which detects both lost and resurrected topics.
 */
public final class TopicChurn extends TopicClient {
    private static final String INFIX = "-churn-";
    private static final int MAX_PARTITIONS = 3;
    private static final int REPLICAS = 3;
    /** Register value of a deleted topic. A topic that never existed has no value. */
    private static final long DELETED = 0;

    private int topics;
    private int step;
    private boolean isKnownToHaveExisted;
    private boolean isDeleting;

    public TopicChurn(ClientProcess process, WorkloadContext context) {
        super(process, context);
    }

    /** Whether this workload created the topic, and so may delete it at any time. */
    public static boolean owns(String topic) {
        return topic.contains(INFIX);
    }

    /** Names another workload's topic that may be deleted at any time. */
    public static String name(String prefix, String suffix) {
        return prefix + INFIX + suffix;
    }

    private String topic() {
        return context.topic() + INFIX + process.number() + "-" + topics;
    }

    private String register() {
        return topic() + "/partitions";
    }

    @Override
    public void act() {
        switch (step++) {
            case 0 -> set(1, TopicServiceGrpc.getCreateTopicMethod(), creation());
            case 2 -> addPartitions(2);
            case 4 ->
                change(
                        new Request.Admin("set retention.ms of " + topic()),
                        TopicServiceGrpc.getAlterTopicMethod(),
                        setConfig(topic(), "retention.ms", 3_600_000),
                        () -> isKnownToHaveExisted = true);
            case 6 -> addPartitions(MAX_PARTITIONS);
            case 8 -> {
                isDeleting = true;
                set(
                        DELETED,
                        TopicServiceGrpc.getDeleteTopicMethod(),
                        DeleteTopicRequest.newBuilder().setName(topic()).build());
            }
            case 10 -> {
                topics++;
                step = 0;
                isKnownToHaveExisted = false;
                isDeleting = false;
                endIteration();
            }
            default -> read();
        }
    }

    /** Every other topic has a manual assignment, which may name brokers that are down or gone. */
    private CreateTopicRequest creation() {
        CreateTopicRequest.Builder request = CreateTopicRequest.newBuilder().setName(topic());
        if (topics % 2 == 0) {
            return request.setPartitions(1).build();
        }
        var assignment = request.addAssignmentsBuilder();
        for (int i = 0; i < Math.min(REPLICAS, process.brokerCount()); i++) {
            assignment.addReplicas((topics + i) % process.brokerCount() + 1);
        }
        return request.build();
    }

    private void addPartitions(int total) {
        set(
                total,
                TopicServiceGrpc.getAddPartitionsMethod(),
                AddPartitionsRequest.newBuilder()
                        .setName(topic())
                        .setPartitions(total)
                        .build());
    }

    private <Q, S> void set(long partitions, MethodDescriptor<Q, S> method, Q request) {
        change(new Request.Write(register(), partitions), method, request, () -> isKnownToHaveExisted = true);
    }

    private void read() {
        PendingOperation operation = invoke(new Request.Read(register()));
        describe(
                topic(),
                found -> {
                    isKnownToHaveExisted = true;
                    operation.succeeded(
                            new Response.Value((long) found.getTopic().getPartitionsCount()));
                },
                failure -> {
                    // Unless the topic is known to have existed, it may be either deleted or never created.
                    boolean isConclusive = !isDeleting || isKnownToHaveExisted;
                    if (failure.reason().equals("UNKNOWN_TOPIC") && isConclusive) {
                        operation.succeeded(new Response.Value(isDeleting ? DELETED : null));
                    } else {
                        operation.rejected(failure);
                    }
                });
    }
}
