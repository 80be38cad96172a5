package dev.balsa.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.log.crash.CrashFs;
import dev.balsa.log.crash.PowerCutException;
import dev.balsa.log.segment.ControlState;
import dev.balsa.log.segment.LogPrefix;
import dev.balsa.log.store.JournaledLogStore;
import dev.balsa.raft.core.Persist;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.EntryId;
import dev.balsa.raft.log.RecoveredLog;
import dev.balsa.raft.membership.Configuration;
import java.io.IOException;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.LongFunction;

/**
 * Crashes during a log reset and again during recovery, once per seed. Recovery must yield the complete old log or the
 * new one. Returns the failure, or an empty string.
 */
public final class LogResetProbe implements LongFunction<String> {
    static final long OLD_LAST = 30;
    static final LogPrefix PREFIX =
            new LogPrefix(new EntryId(100, 3), 500, 1_100, 0, Configuration.EMPTY, new ControlState(400, 0));

    /** Number of runs that recovered each log. */
    int foundOld;

    int foundNew;

    @Override
    public String apply(long seed) {
        try {
            run(seed);
            return "";
        } catch (AssertionError | RuntimeException | IOException failure) {
            return failure.toString();
        }
    }

    void run(long seed) throws IOException {
        SplittableRandom random = new SplittableRandom(seed);
        StoreFixture fixture = new StoreFixture(StoreFixture.SMALL, new CrashFs(seed));
        PartitionLog log = fixture.create(1);
        fixture.fill(log, 1, OLD_LAST, 6_000);
        assertTrue(fixture.store().stats().checkpoints() > 0, "old segments that recovery would rely on");
        // Usually crash before the reset record is synced. A kill leaves it in the page cache until the next power cut.
        fixture.disk.cutAtOperation(fixture.disk.operations() + 1 + random.nextInt(random.nextInt(4) > 0 ? 3 : 25));
        boolean isDurable = reset(fixture, log);
        CrashFs disk = random.nextInt(8) > 0 ? fixture.disk.afterKill() : fixture.disk.afterPowerCut(random);
        for (int start = 0; start < 2; start++) {
            disk.cutAtOperation(disk.operations() + 1 + random.nextInt(30));
            try {
                open(disk);
            } catch (PowerCutException cut) {
                assertTrue(disk.isCut());
            }
            disk = random.nextInt(4) == 0 ? disk.afterKill() : disk.afterPowerCut(random);
        }
        check(open(disk), isDurable);
    }

    static Persist reset(long truncateFrom, List<Entry> first) {
        return new Persist(1_000, PREFIX.toSnapshotMetadata(Configuration.EMPTY), truncateFrom, null, first, List.of());
    }

    /** Returns whether the store acknowledged the reset. */
    private static boolean reset(StoreFixture fixture, PartitionLog log) {
        try {
            List<Entry> first = List.of(fixture.data(101, 3, 500, 200), fixture.data(102, 3, 501, 200));
            fixture.writer().append(log, reset(0, first));
            fixture.runUntilIdle();
        } catch (PowerCutException cut) {
            assertTrue(fixture.disk.isCut());
        }
        return fixture.listener.durableTicket > OLD_LAST;
    }

    private static JournaledLogStore open(CrashFs disk) throws IOException {
        return JournaledLogStore.openManual(disk, StoreFixture.DIRECTORY, StoreFixture.SMALL, () -> 0);
    }

    private void check(JournaledLogStore store, boolean mustBeNew) throws IOException {
        PartitionLog log = (PartitionLog) store.groups().getFirst();
        RecoveredLog recovered = log.recovered();
        long base = recovered.baseId().index();
        if (base == 0) {
            foundOld++;
            assertTrue(!mustBeNew, "the new log was durable and is gone");
            assertEquals(OLD_LAST, recovered.lastIndex());
        } else {
            foundNew++;
            assertEquals(PREFIX, LogPrefix.of(log.snapshotMetadata()));
            assertEquals(102, recovered.lastIndex());
        }
        long index = base + 1;
        while (index <= recovered.storedIndex()) {
            index = log.read(index, 100_000).getLast().index() + 1;
        }
    }
}
