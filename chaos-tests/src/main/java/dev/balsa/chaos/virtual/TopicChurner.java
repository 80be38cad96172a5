package dev.balsa.chaos.virtual;

import dev.balsa.chaos.history.Request;
import dev.balsa.chaos.history.Response;
import dev.balsa.chaos.workload.FailedCall;
import dev.balsa.proto.v1.AddPartitionsRequest;
import dev.balsa.proto.v1.AlterTopicRequest;
import dev.balsa.proto.v1.CreateTopicRequest;
import dev.balsa.proto.v1.DeleteTopicRequest;
import dev.balsa.proto.v1.GetTopicRequest;
import dev.balsa.proto.v1.TopicServiceGrpc;
import io.grpc.MethodDescriptor;

/**
 * Repeatedly creates a topic, adds partitions, alters its config and deletes it, describing it after each step. The
 * partition count is checked as a linearizable register.
 */
final class TopicChurner extends VirtualClient {
    static final String TOPIC_PREFIX = "churn-";

    private static final String UNKNOWN_TOPIC = "UNKNOWN_TOPIC";
    private static final long PAUSE_MIN_MS = 20;
    private static final long PAUSE_MAX_MS = 150;
    private static final int MAX_PARTITIONS = 2;
    /** Register value of a deleted topic. A topic that never existed has no value. */
    private static final long DELETED = 0;

    private int topics;
    private int step;
    private boolean isKnownToHaveExisted;
    private boolean isDeleting;

    TopicChurner(VirtualClientContext context, int number) {
        super(context, number);
    }

    @Override
    String load() {
        return "churn";
    }

    @Override
    VirtualClient successor(int other) {
        return new TopicChurner(context, other);
    }

    @Override
    long pauseUs() {
        return VirtualRun.us(random.between(PAUSE_MIN_MS, PAUSE_MAX_MS)) * Math.ceilDiv(context.slowdown(), 2);
    }

    private String topic() {
        return TOPIC_PREFIX + number + "-" + topics;
    }

    private String register() {
        return topic() + "/partitions";
    }

    @Override
    void act() {
        switchBroker();
        switch (step++) {
            case 0 ->
                set(
                        1,
                        TopicServiceGrpc.getCreateTopicMethod(),
                        CreateTopicRequest.newBuilder()
                                .setName(topic())
                                .setPartitions(1)
                                .build());
            case 2 ->
                set(
                        MAX_PARTITIONS,
                        TopicServiceGrpc.getAddPartitionsMethod(),
                        AddPartitionsRequest.newBuilder()
                                .setName(topic())
                                .setPartitions(MAX_PARTITIONS)
                                .build());
            case 4 ->
                change(
                        new Request.Admin("set retention.ms of " + topic()),
                        TopicServiceGrpc.getAlterTopicMethod(),
                        AlterTopicRequest.newBuilder()
                                .setName(topic())
                                .putSetConfigs("retention.ms", "3600000")
                                .build());
            case 6 -> {
                isDeleting = true;
                set(
                        DELETED,
                        TopicServiceGrpc.getDeleteTopicMethod(),
                        DeleteTopicRequest.newBuilder().setName(topic()).build());
            }
            case 8 -> {
                topics++;
                step = 0;
                isKnownToHaveExisted = false;
                isDeleting = false;
                scheduleNext();
            }
            default -> describe();
        }
    }

    private <Q, S> void set(long partitions, MethodDescriptor<Q, S> method, Q change) {
        change(new Request.Write(register(), partitions), method, change);
    }

    private <Q, S> void change(Request request, MethodDescriptor<Q, S> method, Q change) {
        long operation = context.history().invoked(number, request);
        call(
                method,
                change,
                response -> {
                    isKnownToHaveExisted = true;
                    context.history().succeeded(number, operation, request, new Response.Done());
                    scheduleNext();
                },
                failure -> {
                    if (failure.isDefinite()) {
                        context.history().rejected(number, operation, request, failure.reason());
                    } else {
                        context.history().unknown(number, operation, request, failure.reason());
                    }
                    scheduleNext();
                });
    }

    private void describe() {
        Request request = new Request.Read(register());
        long operation = context.history().invoked(number, request);
        call(
                TopicServiceGrpc.getGetTopicMethod(),
                GetTopicRequest.newBuilder().setName(topic()).build(),
                response -> {
                    isKnownToHaveExisted = true;
                    long partitions = response.getTopic().getPartitionsCount();
                    context.history().succeeded(number, operation, request, new Response.Value(partitions));
                    scheduleNext();
                },
                failure -> {
                    notFound(operation, request, failure);
                    scheduleNext();
                });
    }

    private void notFound(long operation, Request request, FailedCall failure) {
        // Unless the topic is known to have existed, it may be either deleted or never created.
        boolean isConclusive = !isDeleting || isKnownToHaveExisted;
        if (failure.reason().equals(UNKNOWN_TOPIC) && isConclusive) {
            context.history().succeeded(number, operation, request, new Response.Value(isDeleting ? DELETED : null));
        } else {
            context.history().rejected(number, operation, request, failure.reason());
        }
    }
}
