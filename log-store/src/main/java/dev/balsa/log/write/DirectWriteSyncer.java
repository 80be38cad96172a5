package dev.balsa.log.write;

import dev.balsa.log.io.DiskFull;
import dev.balsa.log.io.ParallelIo;
import dev.balsa.log.segment.DirectSegmentWriter;
import dev.balsa.log.segment.EntryRefs;
import dev.balsa.log.segment.SegmentPool;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.runtime.MonotonicClock;
import java.io.IOException;
import java.util.List;
import java.util.Optional;

/**
 * Writes and fsyncs the segments that receive a frame's entries. A write with direct I/O waits for the disk, so a frame
 * that has one gives each segment a thread. Buffered writes run on the caller, as do their fsyncs on a fast disk, where
 * waking threads costs more than it saves. Journal thread only.
 */
public final class DirectWriteSyncer {
    public static final int PARALLELISM = SegmentPool.PARALLEL_WRITES;

    /** For the fsyncs of buffered writes, more threads would cost more CPU time than they save. */
    private static final int SYNC_PARALLELISM = 3;

    /** Mean fsync latency above which fsyncs run in parallel. Waking a thread takes a tenth of this. */
    private static final long SLOW_NANOS = 1_000_000;

    /** The entries that continue a writer's segment. */
    record Append(DirectSegmentWriter writer, List<Entry> entries) {}

    private final ParallelIo threads;
    private final ParallelIo syncThreads;
    private final MonotonicClock clock;
    private boolean isSlow;

    public DirectWriteSyncer(ParallelIo threads, MonotonicClock clock) {
        this.threads = threads;
        this.syncThreads = threads.limitedTo(SYNC_PARALLELISM);
        this.clock = clock;
    }

    /** Returns where each append is durable; empty if it does not fit into its segment, or the disk is full. */
    List<Optional<EntryRefs>> writeDurably(List<Append> appends) throws IOException {
        if (appends.stream().anyMatch(append -> append.writer().prefersDirectIo())) {
            return threads.map(appends, append -> {
                Optional<EntryRefs> written = write(append);
                append.writer().force();
                return written;
            });
        }
        List<Optional<EntryRefs>> written = ParallelIo.sequential().map(appends, DirectWriteSyncer::write);
        force(appends.stream().map(Append::writer).toList());
        return written;
    }

    private static Optional<EntryRefs> write(Append append) throws IOException {
        try {
            return Optional.ofNullable(append.writer().write(append.entries()));
        } catch (IOException failed) {
            // Fall back to the preallocated journal. Nothing references the partly written bytes.
            DiskFull.rethrowUnlessFull(failed);
            return Optional.empty();
        }
    }

    void force(List<DirectSegmentWriter> writers) throws IOException {
        // Each fsync waits for a file system journal commit; starting writeback first lets one commit cover all.
        writers.forEach(DirectSegmentWriter::startWriteback);
        List<Long> nanos = (isSlow ? syncThreads : ParallelIo.sequential()).map(writers, this::force);
        isSlow = nanos.stream().mapToLong(Long::longValue).sum() > nanos.size() * SLOW_NANOS;
    }

    private long force(DirectSegmentWriter writer) throws IOException {
        long started = clock.nanos();
        writer.force();
        return clock.nanos() - started;
    }
}
