package dev.balsa.chaos.workload;

import dev.balsa.chaos.history.Request;
import dev.balsa.chaos.history.Response;
import dev.balsa.proto.v1.GetTopicResponse;
import java.util.List;

/**
 * Writes and reads the configs of one topic, concurrently with other such clients. Each config is a numeric register.
 */
final class RegisterClient implements Client {
    private static final List<String> OPTIONS = List.of("retention.ms", "retention.bytes", "segment.ms");
    /** Large enough that no value triggers retention or a segment roll. */
    private static final long BASE = 1_000_000_000_000L;

    private final int process;
    private final WorkloadContext context;
    private final TopicCalls calls;
    private int turn;

    RegisterClient(int process, WorkloadContext context) {
        this.process = process;
        this.context = context;
        this.calls = new TopicCalls(context.bootstrap(), process);
        this.turn = process;
    }

    @Override
    public void act() {
        int what = turn++;
        String option = OPTIONS.get(what / 3 % OPTIONS.size());
        if (what % 3 == 0) {
            write(option);
        } else {
            read(option);
        }
    }

    private String register(String option) {
        return context.registerTopic() + "/" + option;
    }

    private void write(String option) {
        long value = BASE + context.values().getAndIncrement();
        Request request = new Request.Write(register(option), value);
        long operation = context.history().invoked(process, request);
        Changes.record(context, process, operation, request, calls.alter(context.registerTopic(), option, value));
    }

    private void read(String option) {
        Request request = new Request.Read(register(option));
        long operation = context.history().invoked(process, request);
        switch (calls.describe(context.registerTopic())) {
            case RawCalls.Outcome.Done<GetTopicResponse>(GetTopicResponse topic) -> {
                String text = topic.getConfigsMap().get(option);
                context.history()
                        .succeeded(
                                process,
                                operation,
                                request,
                                new Response.Value(text == null ? null : Long.valueOf(text)));
            }
            case RawCalls.Outcome.Failed<GetTopicResponse>(FailedCall failure) ->
                // Reads have no side effects, so the failure is definite.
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
