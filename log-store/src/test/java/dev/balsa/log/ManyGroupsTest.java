package dev.balsa.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.log.crash.DiskOperation;
import dev.balsa.log.crash.PowerCut;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** Tests the checkpoint cost of a new topic with many partitions. */
class ManyGroupsTest {
    private static final int GROUPS = 20;
    private static final int ENTRIES = 20;

    @Test
    void oneParentFsyncCoversAllNewDirectories() throws IOException {
        StoreFixture fixture = new StoreFixture(StoreFixture.SMALL);
        List<PartitionLog> logs = new ArrayList<>();
        for (long group = 1; group <= GROUPS; group++) {
            logs.add(fixture.create(group));
        }
        AtomicInteger syncs = new AtomicInteger();
        fixture.disk.fail("never", 1, attempt -> {
            boolean isParentSync = attempt.operation() == DiskOperation.SYNC_DIRECTORY
                    && attempt.path().equals(StoreFixture.topic(1).getParent());
            syncs.addAndGet(isParentSync ? 1 : 0);
            return false;
        });
        // The first entry creates the directory.
        logs.forEach(log -> fixture.writer().append(log, fixture.write(fixture.data(1, 100))));
        logs.forEach(log -> log.onCommitted(1));
        fixture.runUntilIdle();
        for (PartitionLog log : logs) {
            fixture.fill(log, 2, ENTRIES, 1_000);
        }
        assertTrue(fixture.store().stats().checkpoints() > 0, "the writes exceed the journal's capacity");
        assertEquals(1, syncs.get());

        fixture.disk = fixture.disk.afterPowerCut(new PowerCut(4096, PowerCut.Style.NOTHING), fixture.random);
        fixture.open();
        for (long group = 1; group <= GROUPS; group++) {
            assertEquals(ENTRIES, fixture.log(group).recovered().lastIndex());
        }
    }
}
