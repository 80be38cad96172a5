package dev.balsa.log.write;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.balsa.log.SegmentSettings;
import dev.balsa.log.crash.CrashFs;
import dev.balsa.log.entry.TestEntries;
import dev.balsa.log.io.FileHandle;
import dev.balsa.log.io.ForwardingFileHandle;
import dev.balsa.log.io.ForwardingFileIo;
import dev.balsa.log.io.ParallelIo;
import dev.balsa.log.segment.DirectSegmentWriter;
import dev.balsa.log.segment.SegmentPool;
import dev.balsa.log.segment.SegmentPosition;
import dev.balsa.log.segment.SegmentedLog;
import dev.balsa.raft.RaftGroupId;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.BrokenBarrierException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Syncs two files on a disk with configurable fsync latency. */
class DirectWriteSyncerTest {
    private final AtomicLong nanos = new AtomicLong();
    private final DirectWriteSyncer syncs = new DirectWriteSyncer(new ParallelIo(2), nanos::get);
    private final List<SegmentedLog> logs = new ArrayList<>();
    private final List<DirectSegmentWriter> writers = new ArrayList<>();

    private final Set<Thread> syncing = ConcurrentHashMap.newKeySet();
    private long syncNanos;
    /** If set, each fsync waits here for the other. */
    private volatile @Nullable CyclicBarrier barrier;

    DirectWriteSyncerTest() throws IOException {
        TimedDisk disk = new TimedDisk();
        SegmentPool pool = new SegmentPool(disk, SegmentSettings.DEFAULT);
        for (int group = 1; group <= 2; group++) {
            Path directory = Path.of("/data/logs-" + group);
            disk.createDirectories(directory);
            SegmentedLog log = SegmentedLog.open(pool, new RaftGroupId(group), directory, SegmentPosition.EMPTY);
            log.append(List.of(TestEntries.data(1, 1, 0, 1, 5, 10, new SplittableRandom(group))));
            writers.add(Objects.requireNonNull(log.openDirectWriter()));
            logs.add(log);
        }
    }

    @Test
    void fastFsyncsRunOnCaller() throws IOException {
        assertEquals(Set.of(Thread.currentThread()), threadsOf(900_000));
        assertEquals(Set.of(Thread.currentThread()), threadsOf(900_000));
    }

    @Test
    void slowFsyncsRunInParallelUntilFastAgain() throws IOException {
        threadsOf(1_100_000);
        barrier = new CyclicBarrier(2);
        assertEquals(2, threadsOf(10_000).size());
        barrier = null;
        assertEquals(Set.of(Thread.currentThread()), threadsOf(10_000));
    }

    @Test
    void aFrameWithDirectIoRunsInParallelOnAFastDisk() throws IOException {
        logs.getFirst().setServesReaders(false);
        List<DirectWriteSyncer.Append> appends = new ArrayList<>();
        for (SegmentedLog log : logs) {
            appends.add(new DirectWriteSyncer.Append(
                    Objects.requireNonNull(log.openDirectWriter()),
                    List.of(TestEntries.data(2, 1, 1, 1, 5, 10_000, new SplittableRandom(1)))));
        }
        barrier = new CyclicBarrier(2);
        assertEquals(
                2,
                syncs.writeDurably(appends).stream().flatMap(Optional::stream).count());
        assertEquals(2, syncing.size());
    }

    private Set<Thread> threadsOf(long eachNanos) throws IOException {
        syncNanos = eachNanos;
        syncing.clear();
        syncs.force(writers);
        return Set.copyOf(syncing);
    }

    private final class TimedDisk extends ForwardingFileIo {
        TimedDisk() {
            super(new CrashFs(1));
        }

        @Override
        protected FileHandle wrap(Path path, FileHandle file) {
            return new ForwardingFileHandle(file) {
                @Override
                public void force() throws IOException {
                    syncing.add(Thread.currentThread());
                    awaitOther();
                    nanos.addAndGet(syncNanos);
                    super.force();
                }
            };
        }
    }

    private void awaitOther() throws IOException {
        CyclicBarrier both = barrier;
        try {
            if (both != null) {
                both.await(60, TimeUnit.SECONDS);
            }
        } catch (InterruptedException | BrokenBarrierException | TimeoutException alone) {
            throw new IOException("the other sync has not begun", alone);
        }
    }
}
