package dev.balsa.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.error.Failure;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.kafka.protocol.KafkaErrors;
import java.util.List;
import java.util.Set;
import java.util.stream.LongStream;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The translations in which a wrong code would stop a consumer or move it. */
class ErrorCodesTest {
    @ParameterizedTest
    @EnumSource(
            names = {
                "NOT_COORDINATOR",
                "NOT_LEADER",
                "NO_LEADER",
                "SHUTTING_DOWN",
                "QUORUM_LOST",
                "COMMIT_TIMEOUT",
                "LEADERSHIP_LOST",
                "THROTTLED",
                "DISK_FULL"
            })
    void aMemberCanRetryEveryTransientFailureOfItsCoordinator(ErrorReason reason) {
        for (ApiKeys key : List.of(ApiKeys.SYNC_GROUP, ApiKeys.HEARTBEAT)) {
            Errors error = Apis.table().find(key.id).errors().apply(Failure.of(reason, "transient"));
            assertTrue(
                    Set.of(Errors.NOT_COORDINATOR, Errors.COORDINATOR_NOT_AVAILABLE)
                            .contains(error),
                    key + ": " + error);
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"JOIN_GROUP", "SYNC_GROUP", "HEARTBEAT"})
    void aMemberLooksForACoordinatorThatIsMoving(ApiKeys key) {
        assertEquals(
                Errors.NOT_COORDINATOR,
                Apis.table().find(key.id).errors().apply(Failure.of(ErrorReason.NO_LEADER, "moving")));
    }

    @Test
    void anOffsetThatIsNotCommittedYetIsNotOutOfRange() {
        Failure outside = Failure.of(ErrorReason.OFFSET_OUT_OF_RANGE, "outside")
                .with("log_start_offset", "2")
                .with("high_watermark", "5")
                .with("log_end_offset", "8");
        assertEquals(
                List.of(
                        Errors.OFFSET_OUT_OF_RANGE,
                        Errors.NOT_LEADER_OR_FOLLOWER,
                        Errors.NOT_LEADER_OR_FOLLOWER,
                        Errors.OFFSET_OUT_OF_RANGE),
                LongStream.of(1, 6, 8, 9)
                        .mapToObj(offset -> KafkaErrors.fetch(outside, offset))
                        .toList());
    }
}
