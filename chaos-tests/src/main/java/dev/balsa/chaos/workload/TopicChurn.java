package dev.balsa.chaos.workload;

import dev.balsa.chaos.history.Request;
import dev.balsa.chaos.history.Response;
import dev.balsa.proto.v1.GetTopicResponse;

/**
 * Repeatedly creates a topic, adds partitions, alters its config and deletes it, describing it after each step. The
 * partition count is checked as a linearizable register, which detects both lost and resurrected topics.
 */
final class TopicChurn implements Client {
    private static final int MAX_PARTITIONS = 3;
    /** Register value of a deleted topic. A topic that never existed has no value. */
    private static final long DELETED = 0;

    private final int process;
    private final WorkloadContext context;
    private final TopicCalls calls;
    private int topics;
    private int step;
    private boolean isKnownToHaveExisted;
    private boolean isDeleting;

    TopicChurn(int process, WorkloadContext context) {
        this.process = process;
        this.context = context;
        this.calls = new TopicCalls(context.bootstrap(), process);
    }

    private String topic() {
        return context.topic() + "-churn-" + process + "-" + topics;
    }

    private String register() {
        return topic() + "/partitions";
    }

    @Override
    public void act() {
        switch (step++) {
            case 0 -> change(1, calls -> calls.create(topic(), 1));
            case 2 -> change(2, calls -> calls.addPartitions(topic(), 2));
            case 4 -> alter();
            case 5 -> change(MAX_PARTITIONS, calls -> calls.addPartitions(topic(), MAX_PARTITIONS));
            case 7 -> {
                isDeleting = true;
                change(DELETED, calls -> calls.delete(topic()));
            }
            case 9 -> {
                topics++;
                step = 0;
                isKnownToHaveExisted = false;
                isDeleting = false;
            }
            default -> describe();
        }
    }

    private interface Change {
        RawCalls.Outcome<?> at(TopicCalls calls);
    }

    private void change(long partitions, Change change) {
        Request request = new Request.Write(register(), partitions);
        long operation = context.history().invoked(process, request);
        isKnownToHaveExisted |= Changes.record(context, process, operation, request, change.at(calls));
    }

    private void alter() {
        Request request = new Request.Admin("set retention.ms of " + topic());
        long operation = context.history().invoked(process, request);
        Changes.record(context, process, operation, request, calls.alter(topic(), "retention.ms", 3_600_000));
    }

    private void describe() {
        Request request = new Request.Read(register());
        long operation = context.history().invoked(process, request);
        switch (calls.describe(topic())) {
            case RawCalls.Outcome.Done<GetTopicResponse>(GetTopicResponse found) -> {
                isKnownToHaveExisted = true;
                long partitions = found.getTopic().getPartitionsCount();
                context.history().succeeded(process, operation, request, new Response.Value(partitions));
            }
            case RawCalls.Outcome.Failed<GetTopicResponse>(FailedCall failure) -> notFound(operation, request, failure);
        }
    }

    private void notFound(long operation, Request request, FailedCall failure) {
        // Unless the topic is known to have existed, it may be either deleted or never created.
        boolean isConclusive = !isDeleting || isKnownToHaveExisted;
        if (failure.reason().equals(TopicCalls.UNKNOWN_TOPIC) && isConclusive) {
            context.history().succeeded(process, operation, request, new Response.Value(isDeleting ? DELETED : null));
        } else {
            context.history().rejected(process, operation, request, failure.reason());
        }
    }

    @Override
    public void crash() {
        close();
    }

    @Override
    public void close() {
        calls.close();
    }
}
