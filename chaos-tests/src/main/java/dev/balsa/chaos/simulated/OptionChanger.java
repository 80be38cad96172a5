package dev.balsa.chaos.simulated;

import dev.balsa.chaos.history.Request;
import dev.balsa.chaos.history.Response;
import dev.balsa.chaos.workload.ClientProcess;
import dev.balsa.chaos.workload.RawClient;
import dev.balsa.chaos.workload.WorkloadContext;
import dev.balsa.proto.v1.AlterTopicRequest;
import dev.balsa.proto.v1.TopicServiceGrpc;
import java.util.function.IntFunction;

/** Replaces the options of a topic of the {@link RetentionWorkload} in each iteration, without retries. */
final class OptionChanger extends RawClient {
    private final RetentionOracle oracle;
    private final IntFunction<RetentionOptions> options;

    /** @param options returns the options that get this version */
    OptionChanger(
            ClientProcess process,
            WorkloadContext context,
            RetentionOracle oracle,
            IntFunction<RetentionOptions> options) {
        super(process, context);
        this.oracle = oracle;
        this.options = options;
    }

    @Override
    public void act() {
        RetentionOptions next = options.apply(oracle.nextVersion());
        Request change = new Request.Admin("set " + oracle.topic() + " to " + next);
        long operation = context.history().invoked(process.number(), change);
        oracle.onChangeInvoked(next);
        call(
                TopicServiceGrpc.getAlterTopicMethod(),
                AlterTopicRequest.newBuilder()
                        .setName(oracle.topic())
                        .putAllSetConfigs(next.configs())
                        .build(),
                _ -> {
                    oracle.onChangeAcknowledged(next.version());
                    context.history().succeeded(process.number(), operation, change, new Response.Done());
                    endIteration();
                },
                failure -> {
                    context.history().unknown(process.number(), operation, change, failure.reason());
                    endIteration();
                });
    }
}
