package dev.balsa.chaos.workload;

import dev.balsa.chaos.history.Request;
import dev.balsa.chaos.history.Response;
import dev.balsa.proto.v1.TopicServiceGrpc;
import java.util.List;

/**
 * Writes and reads the configs of one topic, concurrently with other such clients. Each config is a numeric register.
 */
final class RegisterClient extends TopicClient {
    private static final List<String> OPTIONS = List.of("retention.ms", "retention.bytes", "segment.ms");
    /** Large enough that no value triggers retention or a segment roll. */
    private static final long BASE = 1_000_000_000_000L;

    private int iteration;

    RegisterClient(ClientProcess process, WorkloadContext context) {
        super(process, context);
        this.iteration = process.number();
    }

    @Override
    public void act() {
        int what = iteration++;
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
        change(
                new Request.Write(register(option), value),
                TopicServiceGrpc.getAlterTopicMethod(),
                setConfig(context.registerTopic(), option, value),
                () -> {});
    }

    private void read(String option) {
        PendingOperation operation = invoke(new Request.Read(register(option)));
        describe(
                context.registerTopic(),
                topic -> {
                    String text = topic.getConfigsMap().get(option);
                    operation.succeeded(new Response.Value(text == null ? null : Long.valueOf(text)));
                },
                operation::rejected);
    }
}
