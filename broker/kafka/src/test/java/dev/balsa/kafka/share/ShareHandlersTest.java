package dev.balsa.kafka.share;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.balsa.broker.error.Failure;
import dev.balsa.broker.queue.api.ShareFetchApi;
import dev.balsa.common.error.ErrorReason;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The pacing of failed fetches. */
class ShareHandlersTest {
    @ParameterizedTest
    @CsvSource({"TOPIC_AUTHORIZATION_FAILED, 500", "OBJECT_CORRUPT, 500", "UNKNOWN_GROUP, 20"})
    void errorsThatTheConsumerThrowsAreDelayedLonger(ErrorReason reason, long delayMs) {
        var response = new ShareFetchApi.Response(List.of(failed(0, reason), failed(1, ErrorReason.NO_LEADER)), 1);
        assertEquals(delayMs, ShareHandlers.delayMs(response, 1_000));
    }

    private static ShareFetchApi.Outcome failed(int index, ErrorReason reason) {
        var partition = new ShareFetchApi.Partition(new UUID(1, 1), index);
        return new ShareFetchApi.Outcome(partition, null, Failure.of(reason, "failed"), List.of(), List.of());
    }
}
