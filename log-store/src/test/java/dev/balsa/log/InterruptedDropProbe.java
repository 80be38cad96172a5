package dev.balsa.log;

import static dev.balsa.log.StoreFixture.DIRECTORY;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.balsa.log.crash.CrashFs;
import dev.balsa.log.crash.PowerCutException;
import dev.balsa.log.schedule.BackgroundScheduler;
import dev.balsa.log.store.DirectoryStore;
import dev.balsa.log.store.JournaledLogStore;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.runtime.LogWriter;
import java.io.IOException;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.LongFunction;

/**
 * Kills the process early in a drop in the second journal, and cuts the power at each operation of the next start. The
 * group must then exist with its files, or not at all. Random histories rarely hit both moments. Returns the failure,
 * or an empty string.
 */
public final class InterruptedDropProbe implements LongFunction<String> {
    /** The write of the drop record, its fsync, and the operation after it. */
    private static final int KILL_POINTS = 3;

    private static final RaftGroupId GROUP = new RaftGroupId(1);
    private static final LogStoreSettings SETTINGS =
            StoreFixture.SMALL.withJournalCount(new JournalCount(2, /* isAutomatic= */ false, /* loops= */ 2));

    private long nowNanos;

    @Override
    public String apply(long seed) {
        try {
            SplittableRandom random = new SplittableRandom(seed);
            CrashFs killed = killDuringDrop(seed);
            boolean isCut = true;
            for (int operation = 1; isCut; operation++) {
                CrashFs disk = killed.afterKill();
                disk.cutAtOperation(disk.operations() + operation);
                isCut = isCutWhileOpening(disk);
                CrashFs after = disk.afterPowerCut(random);
                boolean exists = open(after).log(GROUP) != null;
                assertEquals(exists, after.exists(StoreFixture.topic(GROUP.value())), "cut at " + operation);
            }
            return "";
        } catch (AssertionError | RuntimeException | IOException failure) {
            return failure.toString();
        }
    }

    private CrashFs killDuringDrop(long seed) throws IOException {
        StoreFixture fixture = new StoreFixture(StoreFixture.SMALL, new CrashFs(seed));
        CrashFs disk = fixture.disk.afterKill();
        DirectoryStore store = open(disk);
        PartitionLog log = (PartitionLog)
                store.create(List.of(StoreFixture.descriptor(GROUP.value()))).getFirst();
        log.recovered();
        JournaledLogStore journal = store.stores().getLast();
        LogWriter writer = journal.openWriter(fixture.listener);
        writer.append(log, fixture.write(fixture.data(1, 100)));
        log.onCommitted(1);
        for (int i = 0; i < 30; i++) {
            nowNanos += 1_000_000_000;
            journal.stepJournal();
            journal.stepBackground();
            if (i == 10) {
                journal.requestCheckpoints();
            }
        }
        disk.cutAtOperation(disk.operations() + 1 + seed % KILL_POINTS);
        assertThrows(IOException.class, () -> store.drop(GROUP));
        return disk.afterKill();
    }

    private boolean isCutWhileOpening(CrashFs disk) throws IOException {
        try {
            open(disk);
            return false;
        } catch (PowerCutException e) {
            return true;
        }
    }

    private DirectoryStore open(CrashFs disk) throws IOException {
        return DirectoryStore.openManual(
                disk, DIRECTORY, SETTINGS, () -> nowNanos, new BackgroundScheduler(() -> nowNanos));
    }
}
