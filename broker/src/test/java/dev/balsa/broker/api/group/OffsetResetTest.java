package dev.balsa.broker.api.group;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.TextFormat;
import dev.balsa.broker.api.Result;
import dev.balsa.broker.coordinator.group.state.CommittedOffset;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.proto.v1.ResetOffsetsRequest;
import java.util.UUID;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class OffsetResetTest {
    @ParameterizedTest
    @CsvSource({
        "earliest,true,10",
        "latest,true,90",
        "offset,20,20",
        "offset,5,10",
        "timestamp_ms,1,70",
        "current,true,50",
        "shift_by,-7,43",
        "shift_by,9223372036854775807,90",
        "shift_by,-9223372036854775808,10"
    })
    void newOffsetIsClampedToTheLog(String field, String value, long expected) throws Exception {
        OffsetReset reset = new OffsetReset(TextFormat.parse(field + ": " + value, ResetOffsetsRequest.class));
        GroupOffset before =
                new GroupOffset(new PartitionId("orders", 0), new UUID(1, 1), new CommittedOffset(50, 0, "", 0, 0, 0));
        assertEquals(
                expected,
                reset.apply(before, new Result.Ok<>(new PartitionPositions.Position(10, 90, 0, 70)))
                        .getNewOffset());
    }
}
