package dev.balsa.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.log.io.DiskFull;
import dev.balsa.log.store.OrphanInspection;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.log.RecoveredLog;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The disk fills up while a drop copies the uncommitted entries of a marked log to its segments. */
class KeptLogDropTest {
    private static final RaftGroupId GROUP = new RaftGroupId(1);
    private static final int COMMITTED = 2;
    private static final int LAST = 8;

    private final StoreFixture fixture = new StoreFixture(StoreFixture.SMALL);
    private final PartitionLog log = fixture.create(1);

    KeptLogDropTest() throws IOException {}

    @BeforeEach
    void failToDrop() throws IOException {
        fixture.fill(log, 1, COMMITTED, 100);
        for (int index = COMMITTED + 1; index <= LAST; index++) {
            fixture.writer().append(log, fixture.write(fixture.data(index, 4 << 10)));
        }
        fixture.runUntilIdle();
        new KeptLogs(fixture.disk, List.of(), _ -> StoreFixture.topic(1)).markDiverged(log, "a conflict");
        // The first segment takes some of the entries.
        fixture.disk.fail(
                "No space left on device",
                1,
                attempt -> attempt.path().toString().endsWith(".log") && !fixture.disk.exists(attempt.path()));

        assertTrue(DiskFull.isCauseOf(
                assertThrows(IOException.class, () -> fixture.store().drop(GROUP))));
    }

    @Test
    void repeatedDropKeepsEveryEntry() throws IOException {
        fixture.fill(fixture.create(2), 1, 100, 8 << 10);

        assertDropKeepsEveryEntry();
    }

    @Test
    void copiedEntriesDoNotCountAsCommitted() throws IOException {
        assertThrows(IOException.class, log::reopen);
        // Checkpoints reuse every journal file.
        fixture.fill(fixture.create(2), 1, 100, 8 << 10);
        fixture.kill();

        RecoveredLog recovered = fixture.log(1).recovered();
        assertEquals(COMMITTED, recovered.commitHint());
        assertEquals(LAST, recovered.lastIndex());
        assertDropKeepsEveryEntry();
    }

    private void assertDropKeepsEveryEntry() throws IOException {
        fixture.store().drop(GROUP);

        Path orphans = StoreFixture.DIRECTORY.resolve("orphans");
        AtomicInteger batches = new AtomicInteger();
        OrphanInspection.open(
                        fixture.disk, orphans.resolve(fixture.disk.list(orphans).getFirst()))
                .orElseThrow()
                .batches(_ -> batches.incrementAndGet());
        assertEquals(LAST, batches.get());
    }
}
