package dev.balsa.client.consumer;

import dev.balsa.client.TopicPartition;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Receives results of asynchronous commits, in order, during a later {@code poll}, {@code commitSync} or {@code close}.
 */
@FunctionalInterface
public interface OffsetCommitCallback {
    /**
     * Runs on the application thread; exceptions propagate to the enclosing consumer call.
     *
     * @param failure null on success; {@link RetriableCommitFailedException} if a later commit may succeed
     */
    void onComplete(Map<TopicPartition, OffsetAndMetadata> offsets, @Nullable Exception failure);
}
