package dev.balsa.log;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.balsa.testing.Copy;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SegmentRoundsTest {
    @ParameterizedTest
    @CsvSource({"10, 100, 1", "100, 100, 10", "100, 30000, 1"})
    void onlySmallWritesToManyLogsWait(int count, int entryBytes, int expectedSteps) throws IOException {
        var fixture = new StoreFixture(Copy.of(LogStoreSettings.DEFAULT)
                .with(LogStoreSettings::journalFileBytes, 8 << 20)
                .with(LogStoreSettings::reserveBytes, 0L)
                .build());
        List<PartitionLog> logs = new ArrayList<>();
        for (int group = 1; group <= count; group++) {
            logs.add(fixture.create(group));
        }
        stepsUntilStored(fixture, logs, 1, 100);

        assertEquals(expectedSteps, stepsUntilStored(fixture, logs, 2, entryBytes));
    }

    private static int stepsUntilStored(StoreFixture fixture, List<PartitionLog> logs, long index, int entryBytes) {
        for (PartitionLog log : logs) {
            fixture.writer().append(log, fixture.write(fixture.data(index, entryBytes)));
            fixture.store().stepJournal();
            log.onCommitted(index);
        }
        int steps = 0;
        while (steps < 100 && logs.stream().anyMatch(log -> log.storedIndex() < index)) {
            fixture.step();
            steps++;
        }
        return steps;
    }
}
