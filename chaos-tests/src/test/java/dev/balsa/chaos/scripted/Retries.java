package dev.balsa.chaos.scripted;

import dev.balsa.broker.grpc.protocol.GrpcErrors;
import dev.balsa.chaos.simulated.ScriptedCluster;
import dev.balsa.common.error.ErrorReason;
import io.grpc.StatusRuntimeException;
import java.util.function.Supplier;

/** Retries as a client does, so that a scenario can assert the errors that a client would report. */
final class Retries {
    private Retries() {}

    /** Unlike {@link ScriptedCluster#retry}, throws an error that is not retriable at once. */
    static <T> T whileRetriable(ScriptedCluster cluster, Supplier<T> request) {
        Supplier<T> outcome = cluster.retry(() -> {
            try {
                T response = request.get();
                return () -> response;
            } catch (StatusRuntimeException error) {
                if (isRetriable(error)) {
                    throw error;
                }
                return () -> {
                    throw error;
                };
            }
        });
        return outcome.get();
    }

    /** A broker may not know a topic that another one has just created. */
    static boolean isRetriable(Throwable error) {
        ErrorReason reason = GrpcErrors.ofForwarded(error, 0).reason();
        return reason.isRetriable() || reason == ErrorReason.UNKNOWN_TOPIC;
    }
}
