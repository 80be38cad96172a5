package dev.balsa.broker.api.group;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.balsa.broker.coordinator.group.state.CommittedOffset;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.metadata.PartitionId;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class OffsetResetTest {
    @ParameterizedTest
    @CsvSource({
        "EARLIEST,0,10",
        "LATEST,0,90",
        "OFFSET,20,20",
        "OFFSET,5,10",
        "TIMESTAMP,1,70",
        "CURRENT,0,50",
        "SHIFT,-7,43",
        "SHIFT,9223372036854775807,90",
        "SHIFT,-9223372036854775808,10"
    })
    void newOffsetIsClampedToTheLog(OffsetReset.Strategy strategy, long value, long expected) throws FailureException {
        OffsetReset reset = new OffsetReset("group", List.of(), List.of(), strategy, value, true);
        GroupOffset before =
                new GroupOffset(new PartitionId("orders", 0), new UUID(1, 1), new CommittedOffset(50, 0, "", 0, 0, 0));
        assertEquals(
                expected,
                reset.apply(before, new PartitionPositions.Position(10, 90, 0, 70))
                        .orThrow()
                        .offset());
    }
}
