package dev.balsa.log.store;

import dev.balsa.log.LogStoreSettings;
import dev.balsa.log.directory.SpaceReserve;
import dev.balsa.log.directory.StoreLayout;
import dev.balsa.log.io.FileIo;
import dev.balsa.log.recovery.RecoveredDirectory;
import dev.balsa.log.schedule.BackgroundScheduler;
import dev.balsa.log.scrub.ScrubPace;
import dev.balsa.log.segment.SegmentPool;
import dev.balsa.log.write.StoreFailure;
import dev.balsa.raft.runtime.MonotonicClock;
import java.io.IOException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;

/**
 * What the journals of one data directory share. Their bytes in memory count toward common limits, so that one busy
 * journal can use them fully. Thread-safe.
 */
final class DirectoryResources {
    final FileIo io;
    final LogStoreSettings settings;
    final MonotonicClock clock;
    final BackgroundScheduler scheduler;
    final StoreLayout layout;
    final int journals;

    /** Entries that are submitted and not yet durable. */
    final AtomicLong queuedBytes = new AtomicLong();
    /** Entries that lagging replicas are copying to segments. */
    final AtomicLong copyBytes = new AtomicLong();
    /** Durable entries that are not in segments. */
    final LongAdder tailBytes;

    final StoreFailure failure = new StoreFailure();
    final SpaceReserve reserve;
    final ScrubPace scrubPace;

    private final SegmentPool pool;
    private final AtomicInteger openJournals;

    DirectoryResources(
            FileIo io,
            LogStoreSettings settings,
            MonotonicClock clock,
            BackgroundScheduler scheduler,
            RecoveredDirectory recovered) {
        this.io = io;
        this.settings = settings;
        this.clock = clock;
        this.scheduler = scheduler;
        this.layout = recovered.layout();
        this.journals = recovered.journals().size();
        this.tailBytes = recovered.tailBytes();
        this.pool = recovered.pool();
        this.reserve = new SpaceReserve(io, layout.root(), settings.reserveBytes() / 2, this::unstoredBytes);
        this.scrubPace = new ScrubPace(scheduler.nanos());
        this.openJournals = new AtomicInteger(journals);
    }

    long unstoredBytes() {
        return tailBytes.sum() + copyBytes.get();
    }

    /** Called once by each journal, after its threads have ended. The last one closes the shared files. */
    void release() throws IOException {
        if (openJournals.decrementAndGet() == 0) {
            try (pool) {
                reserve.close();
            }
        }
    }
}
