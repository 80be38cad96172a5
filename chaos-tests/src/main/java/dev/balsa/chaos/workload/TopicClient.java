package dev.balsa.chaos.workload;

import dev.balsa.chaos.history.Request;
import dev.balsa.chaos.history.Response;
import dev.balsa.proto.v1.AlterTopicRequest;
import dev.balsa.proto.v1.GetTopicRequest;
import dev.balsa.proto.v1.GetTopicResponse;
import dev.balsa.proto.v1.TopicServiceGrpc;
import io.grpc.MethodDescriptor;
import java.util.function.Consumer;

/**
 * Sends topic requests, each to a different broker and without retries. A retried change could take effect twice,
 * around another client's change, and would no longer be a single operation.
 */
abstract class TopicClient extends RawClient {
    TopicClient(ClientProcess process, WorkloadContext context) {
        super(process, context);
    }

    @Override
    protected final long timeoutMs() {
        return MAX_TIMEOUT_MS;
    }

    /** Records a change and ends the iteration. */
    final <Q, S> void change(Request change, MethodDescriptor<Q, S> method, Q request, Runnable onSuccess) {
        PendingOperation operation = invoke(change);
        switchBroker();
        call(
                method,
                request,
                response -> {
                    operation.succeeded(new Response.Done());
                    onSuccess.run();
                    endIteration();
                },
                failure -> {
                    operation.failed(failure);
                    endIteration();
                });
    }

    /** Describes a topic and ends the iteration. */
    final void describe(String topic, Consumer<GetTopicResponse> done, Consumer<FailedCall> failed) {
        switchBroker();
        call(
                TopicServiceGrpc.getGetTopicMethod(),
                GetTopicRequest.newBuilder().setName(topic).build(),
                done.andThen(_ -> endIteration()),
                failed.andThen(_ -> endIteration()));
    }

    static AlterTopicRequest setConfig(String topic, String option, long value) {
        return AlterTopicRequest.newBuilder()
                .setName(topic)
                .putSetConfigs(option, Long.toString(value))
                .build();
    }
}
