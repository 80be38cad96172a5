package dev.balsa.log.write;

import dev.balsa.log.io.ParallelIo;
import dev.balsa.log.segment.DirectSegmentWriter;
import dev.balsa.raft.runtime.MonotonicClock;
import java.io.IOException;
import java.util.List;

/**
 * Fsyncs the segments that received a frame's direct writes: in parallel on a slow disk, sequentially on a fast one,
 * where waking threads costs more than it saves. Journal thread only.
 */
public final class DirectWriteSyncer {
    /** More threads would cost more CPU time than they save. */
    public static final int PARALLELISM = 3;

    /** Mean fsync latency above which fsyncs run in parallel. Waking a thread takes a tenth of this. */
    private static final long SLOW_NANOS = 1_000_000;

    private final ParallelIo threads;
    private final MonotonicClock clock;
    private boolean isSlow;

    /** @param threads used while fsyncs are slow */
    public DirectWriteSyncer(ParallelIo threads, MonotonicClock clock) {
        this.threads = threads;
        this.clock = clock;
    }

    void force(List<DirectSegmentWriter> writers) throws IOException {
        // Each fsync waits for a file system journal commit; starting writeback first lets one commit cover all.
        writers.forEach(DirectSegmentWriter::startWriteback);
        List<Long> nanos = (isSlow ? threads : ParallelIo.sequential()).map(writers, this::force);
        isSlow = nanos.stream().mapToLong(Long::longValue).sum() > nanos.size() * SLOW_NANOS;
    }

    private long force(DirectSegmentWriter writer) throws IOException {
        long started = clock.nanos();
        writer.force();
        return clock.nanos() - started;
    }
}
