package dev.balsa.log.store;

import dev.balsa.log.checkpoint.Checkpointer;
import dev.balsa.log.checkpoint.GroupRemoval;
import dev.balsa.log.directory.SpaceReserve;
import dev.balsa.log.io.DiskFull;
import dev.balsa.log.journal.Journal;
import dev.balsa.log.scrub.Scrubber;
import dev.balsa.log.write.SegmentCopier;
import dev.balsa.log.write.SegmentWriter;
import dev.balsa.log.write.StoreFailure;
import java.io.IOException;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;

/**
 * Runs the work that is off the acknowledgement path, one bounded step at a time: segment writes, checkpoints, journal
 * preallocation, scrubbing and group removal.
 */
final class BackgroundWork {
    private static final long SPACE_RETRY_NANOS = 500_000_000L;

    /**
     * Throttles preallocation of spare journal files, which competes with broker startup for CPU and disk. With 64 MiB
     * files, a new journal has all its spares after 8 seconds. A directory's journals share this rate limit.
     */
    private static final long SPARE_BYTES_PER_SECOND = 25L << 20;

    private static final long FILE_CHECK_NANOS = TimeUnit.SECONDS.toNanos(5);

    private final Journal journal;
    private final SegmentWriter segmentWriter;
    private final Checkpointer checkpointer;
    private final SegmentCopier copier;
    private final GroupRemoval removal;
    private final SpaceReserve reserve;
    private final Scrubber scrubber;
    private final StoreFailure failure;
    private final Runnable wakeJournal;
    private final boolean preallocatesJournal;
    private final long spareBytesPerSecond;
    private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();
    private long nextSpareStepNanos;
    private long nextFileCheckNanos;
    private boolean hasPrepared;
    private boolean diskFull;

    BackgroundWork(
            Journal journal,
            SegmentWriter segmentWriter,
            Checkpointer checkpointer,
            SegmentCopier copier,
            GroupRemoval removal,
            SpaceReserve reserve,
            Scrubber scrubber,
            StoreFailure failure,
            Runnable wakeJournal,
            boolean preallocatesJournal,
            int journals,
            long startedNanos) {
        this.preallocatesJournal = preallocatesJournal;
        this.spareBytesPerSecond = SPARE_BYTES_PER_SECOND / journals;
        this.journal = journal;
        this.segmentWriter = segmentWriter;
        this.checkpointer = checkpointer;
        this.copier = copier;
        this.removal = removal;
        this.reserve = reserve;
        this.scrubber = scrubber;
        this.failure = failure;
        this.wakeJournal = wakeJournal;
        this.nextSpareStepNanos = startedNanos;
        this.nextFileCheckNanos = startedNanos + FILE_CHECK_NANOS;
    }

    /** Queues a task for the background thread. Thread-safe; the caller must wake the thread. */
    void execute(Runnable task) {
        tasks.add(task);
    }

    /** Runs one bounded step; returns nanoseconds until the next is due, 0 for immediately. */
    long runOnce(long nowNanos) {
        if (failure.hasFailed()) {
            failPendingWork();
            // The failure may be that of another journal, while this one's thread waits for a free file.
            wakeJournal.run();
            return SegmentWriter.ROUND_NANOS;
        }
        try {
            for (Runnable task = tasks.poll(); task != null; task = tasks.poll()) {
                task.run();
            }
            return work(nowNanos);
        } catch (IOException | RuntimeException | Error e) {
            return fail(e);
        }
    }

    /** Runs the steps independently, so that one that hits a full disk does not block those that free space. */
    private long work(long nowNanos) throws IOException {
        diskFull = false;
        checkForDeletedFiles(nowNanos);
        // First, because the other steps depend on the free space that it finds.
        long wait = attempt(() -> reserve.step(nowNanos));
        wait = Math.min(wait, attempt(() -> removal.step() ? 0 : Long.MAX_VALUE));
        wait = Math.min(wait, attempt(() -> store(nowNanos)));
        wait = Math.min(wait, attempt(checkpointer::step));
        wait = Math.min(wait, attempt(copier::step));
        wait = Math.min(wait, attempt(() -> scrubber.step(nowNanos)));
        wait = Math.min(wait, attempt(() -> prepareFiles(nowNanos)));
        if (segmentWriter.hasBacklog()) {
            // A checkpoint queues groups without waking this thread.
            wait = Math.min(wait, SegmentWriter.ROUND_NANOS);
        }
        if (hasPrepared) {
            hasPrepared = false;
            wakeJournal.run();
        }
        if (diskFull) {
            reserve.onDiskFull(nowNanos);
            return Math.min(Math.max(wait, SegmentWriter.ROUND_NANOS), SPACE_RETRY_NANOS);
        }
        return wait;
    }

    /** Needs no timer of its own, because the free space check runs more often. */
    private void checkForDeletedFiles(long nowNanos) throws IOException {
        if (nowNanos - nextFileCheckNanos >= 0) {
            nextFileCheckNanos = nowNanos + FILE_CHECK_NANOS;
            journal.requireFiles();
            scrubber.findDeletedSegments();
        }
    }

    private interface Step {
        /** @return nanoseconds until the next step is due */
        long run() throws IOException;
    }

    /** Runs a step and schedules a retry if the disk is full; such writes are safe to repeat. */
    private long attempt(Step step) throws IOException {
        try {
            return step.run();
        } catch (IOException e) {
            DiskFull.rethrowUnlessFull(e);
            diskFull = true;
            return SPACE_RETRY_NANOS;
        }
    }

    /** Wakes the journal thread right away: it may be waiting for memory, and the checkpoint step can be slow. */
    private long store(long nowNanos) throws IOException {
        long before = segmentWriter.rounds();
        try {
            return segmentWriter.runOnce(nowNanos);
        } finally {
            if (segmentWriter.rounds() > before) {
                wakeJournal.run();
            }
        }
    }

    private long prepareFiles(long nowNanos) throws IOException {
        hasPrepared |= journal.recycleFreed();
        if (reserve.isReadOnly() && !(journal.isSpareAwaited() && reserve.hasHeadroom())) {
            // Free space goes to the reserve first, since only the reserve ends read-only mode.
            hasPrepared |= journal.abortPreallocation();
            return SPACE_RETRY_NANOS;
        }
        if (!journal.lacksSpare() || !(preallocatesJournal || journal.hasDemandForSpare())) {
            return Long.MAX_VALUE;
        }
        if (journal.needsSpareSoon() || nowNanos - nextSpareStepNanos >= 0) {
            long bytes = journal.preallocateSpare();
            hasPrepared = true;
            nextSpareStepNanos = nowNanos + bytes * TimeUnit.SECONDS.toNanos(1) / spareBytesPerSecond;
        }
        return journal.isSpareAwaited() ? 0 : Math.max(0, nextSpareStepNanos - nowNanos);
    }

    private long fail(Throwable reason) {
        failure.fail("failed to write segments or journal files", reason);
        failPendingWork();
        // The journal thread may be waiting for a file that will never be freed.
        wakeJournal.run();
        return SegmentWriter.ROUND_NANOS;
    }

    private void failPendingWork() {
        for (Runnable task = tasks.poll(); task != null; task = tasks.poll()) {
            task.run();
        }
        removal.fail(new IOException(String.valueOf(failure.cause())));
    }
}
