package dev.balsa.broker.backup.partition;

import dev.balsa.log.schedule.BackgroundScheduler;
import dev.balsa.log.schedule.BackgroundTask;
import java.io.IOException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/** Reads the chunks of all uploads of a broker one at a time, when the background scheduler allows. Thread-safe. */
final class ChunkReader {
    /** A byte is read, checksummed and sent. */
    private static final int COST_PER_BYTE = 3;

    private final BackgroundScheduler scheduler;
    private final int chunkBytes;
    private final AtomicBoolean isReading = new AtomicBoolean();

    ChunkReader(BackgroundScheduler scheduler, int chunkBytes) {
        this.scheduler = scheduler;
        this.chunkBytes = chunkBytes;
    }

    int smallChunkBytes() {
        return chunkBytes / 8;
    }

    /** Returns null if the caller has to ask again later. Otherwise {@link #release} must follow. */
    ChunkSource.@Nullable Frames tryRead(ChunkSource source, long start) throws IOException {
        if (scheduler.delayNanos(BackgroundTask.BACKUP) > 0 || !isReading.compareAndSet(false, true)) {
            return null;
        }
        boolean keepsPermit = false;
        try {
            long startNanos = scheduler.nanos();
            ChunkSource.Frames frames = source.read(start, chunkBytes);
            scheduler.onStep(
                    BackgroundTask.BACKUP,
                    startNanos,
                    (long) COST_PER_BYTE * frames.bytes().length,
                    /* isUrgent= */ false);
            keepsPermit = isLarge(frames);
            return frames;
        } finally {
            isReading.set(keepsPermit);
        }
    }

    void release(ChunkSource.Frames frames) {
        if (isLarge(frames)) {
            isReading.set(false);
        }
    }

    /** A batch can take a sixteenth of the heap, so only one such chunk is in memory at a time. */
    private boolean isLarge(ChunkSource.Frames frames) {
        return frames.bytes().length > 2L * chunkBytes;
    }
}
