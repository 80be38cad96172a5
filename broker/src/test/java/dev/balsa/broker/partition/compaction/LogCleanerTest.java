package dev.balsa.broker.partition.compaction;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.limit.HeapAccount;
import dev.balsa.broker.replication.retention.RetentionPolicy;
import dev.balsa.broker.testing.FakeLog;
import dev.balsa.broker.testing.ManualClock;
import dev.balsa.broker.testing.ReplicaFixture;
import dev.balsa.common.record.ProducerStamp;
import dev.balsa.common.record.RecordBatchBuilder;
import dev.balsa.log.CompactedFile;
import dev.balsa.log.compaction.PrefixStore;
import dev.balsa.log.crash.DiskOperation;
import dev.balsa.log.entry.EntryFrame;
import dev.balsa.log.schedule.BackgroundScheduler;
import dev.balsa.log.schedule.BackgroundTask;
import dev.balsa.raft.RaftGroupId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Queue;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** The cleaner's throttle and its handling of disk faults, in simulated time. */
class LogCleanerTest {
    private static final int MIB = 1 << 20;
    private static final Path MANIFEST = FakeLog.DIRECTORY.resolve("compacted");

    private final ManualClock clock = new ManualClock();
    private final ManualExecutor thread = new ManualExecutor();
    private final List<String> fatalErrors = new ArrayList<>();
    private final BackgroundScheduler scheduler = new BackgroundScheduler(clock);
    private final LogCleaner cleaner = new LogCleaner(
            new CleanerSettings(HeapAccount.fixed(1 << 30), 1 << 16, MIB, 0),
            thread,
            scheduler,
            clock,
            clock,
            () -> 1,
            fatalErrors::add);
    private final Replica replica = new Replica(1);
    private final PrefixStore files = replica.log.compacted();

    @Test
    void aPassIsThrottled() {
        // Two reads and one write of 2 MiB.
        replica.write(32, MIB / 16);
        cleaner.submit(replica);
        thread.runFor(5_500);
        assertEquals(0, cleaner.stats().passes());
        thread.runFor(1_000);
        assertEquals(32, files.prefix().cleanOffset());
    }

    @Test
    void aPassYieldsToWritesAndStillEnds() {
        exhaustShare();
        replica.write(4, 10);
        cleaner.submit(replica);
        thread.runFor(400);
        assertEquals(0, cleaner.stats().readBytes());
        thread.runFor(400);
        assertEquals(4, files.prefix().cleanOffset());
    }

    @Test
    void compactionDoesNotYieldWhileItIsBehindTheWrites() {
        exhaustShare();
        replica.write(4, 10);
        cleaner.submit(replica);
        thread.runFor(400);
        replica.write(4, 10);
        exhaustShare();
        thread.runFor(200);
        assertEquals(8, files.prefix().cleanOffset());

        replica.write(4, 10);
        cleaner.submit(replica);
        thread.runFor(200);
        assertEquals(8, files.prefix().cleanOffset());
    }

    /** Pauses compaction for the next 500 ms. */
    private void exhaustShare() {
        scheduler.beginWrite();
        scheduler.onStep(BackgroundTask.COMPACTION, clock.nanos(), 1 << 30, false);
    }

    @Test
    void aFullDiskIsReportedUntilAPassSucceeds() {
        replica.write(4, 1_000);
        replica.log.disk.limitBytes(1_000);
        cleaner.submit(replica);
        thread.runFor(10_000);
        assertEquals(1, cleaner.stats().failures().size());
        assertEquals(List.of(), replica.log.disk.list(FakeLog.DIRECTORY));

        replica.log.disk.limitBytes(Long.MAX_VALUE);
        thread.runFor(31_000);
        assertEquals(List.of(), cleaner.stats().failures());
        assertEquals(4, files.prefix().cleanOffset());
        assertEquals(List.of(), fatalErrors);
    }

    @Test
    void aFailedFsyncIsFatalAndNeverRetried() {
        replica.write(4, 10);
        replica.log.failSyncOnce();
        cleaner.submit(replica);
        thread.runFor(10_000);
        assertEquals(1, fatalErrors.size());
        assertEquals(0, files.endOffset());
    }

    @Test
    void deletingRecordsDropsACorruptFileThatNoPeerHas() throws IOException {
        CompactedFile file = compact(replica);
        replica.log.disk.delete(FakeLog.DIRECTORY.resolve(file.name()));
        assertFalse(files.findDeletedFiles());
        thread.runFor(10_000);
        assertEquals(1, files.corruption().size());

        replica.log.deleteBefore(file.nextOffset());
        thread.runFor(2_000);
        assertEquals(List.of(), files.corruption());
    }

    @Test
    void theScrubberRestoresALostManifest() throws IOException {
        compact(replica);
        replica.log.disk.delete(MANIFEST);
        assertTrue(files.findDeletedFiles());
        assertScrubRestoresManifest();
        replica.log.disk.flipBit(MANIFEST, 40, 1);
        assertScrubRestoresManifest();
    }

    private void assertScrubRestoresManifest() throws IOException {
        assertTrue(files.scrub(MIB) > 0);
        assertEquals(0, files.scrub(MIB));
        assertEquals(
                files.prefix(),
                PrefixStore.open(replica.log.disk, FakeLog.DIRECTORY, new RaftGroupId(1))
                        .prefix());
    }

    @Test
    void aFailingTransferLeavesNoFilesBehind() {
        Replica peer = new Replica(2);
        long endOffset = compact(peer).nextOffset();
        cleaner.copyFrom((_, _, fromOffset, toOffset) -> {
            try {
                return CompletableFuture.completedFuture(
                        PrefixChunk.read(peer.log.compacted(), 0, fromOffset, toOffset, MIB));
            } catch (IOException e) {
                return CompletableFuture.failedFuture(e);
            }
        });
        replica.peers = List.of(2);
        replica.snapshotOffset = endOffset;
        replica.log.disk.fail(
                "Input/output error",
                3,
                attempt -> attempt.operation() == DiskOperation.CREATE
                        && attempt.path().endsWith("compacted.next"));
        cleaner.submit(replica);
        thread.runFor(2_500);
        assertEquals(1, cleaner.stats().failures().size());
        assertEquals(List.of(), replica.log.disk.list(FakeLog.DIRECTORY));

        thread.runFor(31_000);
        assertEquals(endOffset, files.endOffset());
        assertEquals(List.of(), cleaner.stats().failures());
    }

    private CompactedFile compact(Replica dirty) {
        dirty.write(4, 10);
        cleaner.submit(dirty);
        thread.runFor(1_000);
        return dirty.log.compacted().prefix().files().getFirst();
    }

    /** All of its records have distinct keys and are to be compacted. */
    private static final class Replica implements CleanableReplica {
        final FakeLog log;
        List<Integer> peers = List.of();
        long snapshotOffset;

        Replica(int group) {
            log = new FakeLog(ReplicaFixture.descriptor(new RaftGroupId(group), "keys", group));
        }

        void write(int records, int valueBytes) {
            long endOffset = log.storedOffset() + records;
            for (long offset = log.storedOffset(); offset < endOffset; offset++) {
                RecordBatchBuilder batch = new RecordBatchBuilder(valueBytes + 256);
                batch.append(0, UTF_8.encode("k" + offset), ByteBuffer.allocate(valueBytes), List.of());
                log.store(List.of(EntryFrame.data(offset + 1, 1, offset, 1, 0, 0, batch.build(ProducerStamp.NONE))));
            }
        }

        @Override
        public FakeLog log() {
            return log;
        }

        @Override
        public Target target() {
            return new Target(log.storedOffset(), 0, log.storedOffset(), (_, _) -> _ -> false);
        }

        @Override
        public Optional<RetentionPolicy> policy() {
            return Optional.empty();
        }

        @Override
        public long snapshotOffset() {
            return snapshotOffset;
        }

        @Override
        public List<Integer> peers() {
            return peers;
        }

        @Override
        public void onPrefixChanged() {}
    }

    /** Runs the cleaner's tasks on the test's thread. */
    private final class ManualExecutor extends ScheduledThreadPoolExecutor {
        private final NavigableMap<Long, Queue<Runnable>> tasks = new TreeMap<>();

        ManualExecutor() {
            super(0);
        }

        @Override
        public ScheduledFuture<?> schedule(Runnable task, long delay, TimeUnit unit) {
            tasks.computeIfAbsent(clock.nanos() + unit.toNanos(delay), _ -> new ArrayDeque<>())
                    .add(task);
            return null;
        }

        void runFor(long ms) {
            for (long i = 0; i < ms; i++) {
                clock.advanceMs(1);
                while (!tasks.isEmpty() && tasks.firstKey() <= clock.nanos()) {
                    tasks.pollFirstEntry().getValue().forEach(Runnable::run);
                }
            }
        }
    }
}
