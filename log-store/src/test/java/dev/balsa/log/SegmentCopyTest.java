package dev.balsa.log;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.log.schedule.BackgroundTask;
import dev.balsa.raft.log.Entry;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** Copies that bypass the journal. {@link StoreModelTest} crashes them at every step. */
class SegmentCopyTest {
    private static final LogStoreSettings SETTINGS = StoreFixture.settings(128 << 10);

    private final StoreFixture fixture = new StoreFixture(SETTINGS);
    private final PartitionLog log = fixture.create(1);
    private final List<Entry> entries = LongStream.rangeClosed(1, 40)
            .mapToObj(index -> fixture.data(index, 3_000))
            .toList();

    SegmentCopyTest() throws IOException {
        fixture.runUntilIdle();
    }

    private boolean copy(List<Entry> copied) {
        return fixture.writer().tryCopy(log, copied, Long.MAX_VALUE, /* mayYield= */ false);
    }

    private void appendAll(StoreFixture store, PartitionLog target) {
        entries.forEach(entry -> store.writer().append(target, store.write(entry)));
        target.onCommitted(entries.size());
        store.runUntilIdle();
    }

    private static List<Path> segments(StoreFixture store) {
        return store.disk.list(StoreFixture.topic(1)).stream()
                .filter(name -> name.endsWith(".log"))
                .sorted()
                .map(StoreFixture.topic(1)::resolve)
                .toList();
    }

    private void assertSameSegmentsAsLeader() throws IOException {
        StoreFixture leader = new StoreFixture(SETTINGS);
        appendAll(leader, leader.create(1));
        assertTrue(segments(leader).size() > 5);
        assertEquals(segments(leader), segments(fixture));
        for (Path segment : segments(leader)) {
            assertArrayEquals(leader.disk.content(segment), fixture.disk.content(segment), segment.toString());
        }
    }

    @Test
    void writesIdenticalSegmentsAndOnlyACheckpointToTheJournal() throws IOException {
        assertTrue(copy(entries));
        fixture.runUntilIdle();
        assertEquals(40, fixture.listener.copiedIndex);
        assertEquals(40, fixture.listener.stored.get(log));
        assertTrue(fixture.store().stats().bodyBytes() < entries.getFirst().sizeBytes());
        fixture.disk = fixture.disk.afterPowerCut(fixture.random);
        fixture.open();
        assertSameSegmentsAsLeader();
    }

    @Test
    void reportsNothingBeforeTheCheckpointIsDurable() {
        assertTrue(copy(entries));
        for (int i = 0; i < 10; i++) {
            fixture.store().stepBackground();
        }
        assertEquals(40, log.storedIndex());
        assertEquals(0, fixture.listener.copiedIndex);
        assertNull(fixture.listener.stored.get(log));
    }

    @Test
    void journalTakesOverWhenTheDiskFillsDuringACopy() throws IOException {
        assertTrue(copy(entries));
        fixture.disk.limitByQuota(50_000
                + fixture.disk.contents().values().stream()
                        .mapToLong(content -> content.length)
                        .sum());
        fixture.step();
        assertTrue(log.storedIndex() > 0 && log.storedIndex() < 40, "partly written");
        assertEquals(List.of(log), fixture.listener.failedCopies);
        appendAll(fixture, log);
        assertFalse(copy(List.of(fixture.data(41, 10))), "a copy must not use the reserve");
        fixture.disk.limitByQuota(Long.MAX_VALUE);
        // After a quota error, the store probes for space only every few seconds.
        for (int i = 0; i < 100; i++) {
            fixture.step();
        }
        fixture.runUntilIdle();
        assertEquals(40, fixture.listener.durableTicket);
        assertSameSegmentsAsLeader();
    }

    @Test
    void declinesASmallLagAndInternalLogs() {
        assertFalse(fixture.writer().tryCopy(log, entries, SETTINGS.copyMinLagBytes() - 1, false));
        log.setSpacePriority(SpacePriority.HIGH);
        assertFalse(copy(entries));
    }

    @Test
    void boundsTheUnfinishedCopies() {
        int bytes = (int) SETTINGS.maxCopyBytes() / 2;
        assertTrue(copy(List.of(fixture.data(1, bytes))));
        assertFalse(copy(List.of(fixture.data(2, bytes))));
        fixture.runUntilIdle();
        assertTrue(copy(List.of(fixture.data(2, bytes))));
    }

    @Test
    void yieldsToJournalWritesUnlessUrgent() throws IOException {
        PartitionLog moving = fixture.create(2);
        fixture.scheduler.beginWrite();
        fixture.scheduler.onStep(BackgroundTask.CATCH_UP, fixture.scheduler.nanos(), 1 << 30, false);
        assertTrue(fixture.writer().tryCopy(moving, entries, Long.MAX_VALUE, /* mayYield= */ true));
        assertTrue(copy(entries));
        fixture.step();
        fixture.step();
        assertEquals(40, log.storedIndex());
        assertEquals(0, moving.storedIndex());
        assertTrue(moving.shouldCatchUpYield());
        fixture.runUntilIdle();
        assertEquals(40, moving.storedIndex());
    }

    @Test
    void journalIsFreedWhileSeveralLogsKeepCopying() throws IOException {
        List<PartitionLog> lagging = List.of(fixture.create(2), fixture.create(3), fixture.create(4));
        for (int index = 1; index <= 100; index++) {
            Entry entry = fixture.data(index, 100);
            lagging.forEach(target -> assertTrue(
                    fixture.writer().tryCopy(target, List.of(entry), Long.MAX_VALUE, /* mayYield= */ false),
                    () -> "congested: " + fixture.store().stats()));
            fixture.writer().append(log, fixture.write(entry));
            log.onCommitted(index);
            fixture.step();
        }
        assertTrue(fixture.store().stats().checkpoints() > 0);
        assertEquals(0, fixture.store().stats().journalWaits());
    }

    @Test
    void outgoingMovesDoNotStarveACopy() {
        assertTrue(fixture.writer().tryCopy(log, entries, Long.MAX_VALUE, /* mayYield= */ true));
        for (int tick = 0; tick < 40; tick++) {
            fixture.scheduler.beginWrite();
            fixture.scheduler.endWrite();
            if (!log.shouldCatchUpYield()) {
                // The reads of all moves start on the same tick.
                fixture.scheduler.onStep(BackgroundTask.CATCH_UP, fixture.scheduler.nanos(), 16 << 20, false);
            }
            fixture.step();
        }
        assertEquals(40, log.storedIndex());
    }
}
