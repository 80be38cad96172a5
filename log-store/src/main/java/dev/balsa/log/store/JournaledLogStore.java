package dev.balsa.log.store;

import dev.balsa.log.CorruptRange;
import dev.balsa.log.JournalStatus;
import dev.balsa.log.LogStoreSettings;
import dev.balsa.log.PartitionLog;
import dev.balsa.log.RecoveryReport;
import dev.balsa.log.SpacePriority;
import dev.balsa.log.StoreHealth;
import dev.balsa.log.StoreStats;
import dev.balsa.log.SyncTimes;
import dev.balsa.log.checkpoint.Checkpointer;
import dev.balsa.log.checkpoint.GroupRemoval;
import dev.balsa.log.compaction.PrefixStore;
import dev.balsa.log.directory.SpaceReserve;
import dev.balsa.log.directory.StoreLayout;
import dev.balsa.log.io.DiskFull;
import dev.balsa.log.io.FileIo;
import dev.balsa.log.io.ParallelIo;
import dev.balsa.log.io.StorageThread;
import dev.balsa.log.journal.Journal;
import dev.balsa.log.journal.JournalCounters;
import dev.balsa.log.recovery.GroupReplay;
import dev.balsa.log.recovery.RecoveredStore;
import dev.balsa.log.replica.ReplicaLog;
import dev.balsa.log.replica.ReplicaRegistry;
import dev.balsa.log.schedule.BackgroundScheduler;
import dev.balsa.log.scrub.Scrubber;
import dev.balsa.log.segment.LogPrefix;
import dev.balsa.log.segment.SegmentPool;
import dev.balsa.log.write.ControlRequest;
import dev.balsa.log.write.DirectSegmentWrites;
import dev.balsa.log.write.DirectWriteSyncer;
import dev.balsa.log.write.GroupCommit;
import dev.balsa.log.write.SegmentCopier;
import dev.balsa.log.write.SegmentWriter;
import dev.balsa.log.write.StoreFailure;
import dev.balsa.log.write.StoreWriter;
import dev.balsa.log.write.SyncGauge;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.core.RaftSettings;
import dev.balsa.raft.log.DiskState;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.runtime.GroupDescriptor;
import dev.balsa.raft.runtime.GroupLog;
import dev.balsa.raft.runtime.LogJournal;
import dev.balsa.raft.runtime.LogWriter;
import dev.balsa.raft.runtime.MonotonicClock;
import dev.balsa.raft.runtime.WriterListener;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * One write-ahead journal of a {@link DirectoryStore}, the Raft groups that share it, and their segments.
 *
 * <p>The journal thread writes and acknowledges. The background thread moves ("stores") committed entries to segments,
 * checkpoints and deletes. {@link #openManual} starts no threads: the owner calls {@link #stepJournal} and {@link
 * #stepBackground}, so that tests control the schedule.
 */
public final class JournaledLogStore implements JournalStatus, LogJournal, AutoCloseable {
    private static final int MAX_BLOCKING_BYTES = RaftSettings.DEFAULT.maxUncommittedBytes();

    /** A manually stepped store is considered stuck after this many steps without progress. */
    private static final int MAX_IDLE_STEPS = 1000;

    /** Total step limit, which detects livelock. */
    private static final int MAX_STEPS = 100_000;

    /** Threads for checkpoint fsyncs, which the file system merges into one commit. */
    private static final int IO_PARALLELISM = 8;

    /** The time that a working disk may need for the large entries in its queue. */
    private static final long LARGE_WRITE_NANOS = 10_000_000_000L;

    private final DirectoryResources shared;
    private final int number;
    private final StoreLayout layout;
    private final SegmentPool pool;
    private final Journal journal;
    private final long recoveredPosition;
    private final MonotonicClock clock;
    private final BackgroundScheduler scheduler;
    private final RecoveryReport report;

    private final StoreFailure failure;
    private final ReplicaRegistry replicas;
    private final List<GroupLog> recoveredGroups;
    private final Set<List<ReplicaId>> recoveredVoters;
    private final Set<List<ReplicaId>> recoveredControllerVoters;
    private final LongAdder tailBytes;
    private final GroupCommit commit;
    private final SegmentWriter segmentWriter;
    private final Checkpointer checkpointer;
    private final SegmentCopier copier;
    private final AtomicLong copyBytes;
    private final GroupRemoval removal;
    private final SpaceReserve reserve;
    private final SyncGauge syncs;
    private final Scrubber scrubber;
    private final GroupHost host = new GroupHost();
    private final BackgroundWork background;
    private final Object adminLock = new Object();

    private @Nullable StorageThread journalThread;
    private @Nullable StorageThread backgroundThread;
    private boolean closed;
    private boolean filesClosed;
    private volatile boolean isBrokerSlow;

    /** @param threads creates a pool with the given parallelism */
    JournaledLogStore(DirectoryResources shared, RecoveredStore opened, IntFunction<ParallelIo> threads)
            throws IOException {
        FileIo io = shared.io;
        LogStoreSettings settings = shared.settings;
        ParallelIo checkpoints = threads.apply(IO_PARALLELISM);
        ParallelIo directSyncs = threads.apply(DirectWriteSyncer.PARALLELISM);
        this.shared = shared;
        this.number = opened.number();
        this.clock = shared.clock;
        this.scheduler = shared.scheduler;
        this.layout = shared.layout;
        this.failure = shared.failure;
        this.copyBytes = shared.copyBytes;
        this.pool = opened.pool();
        this.journal = opened.journal();
        this.recoveredPosition = journal.position();
        this.report = opened.report();
        this.tailBytes = shared.tailBytes;
        this.recoveredVoters = opened.voters(_ -> true);
        this.recoveredControllerVoters = opened.voters(RaftGroupId.METADATA::equals);
        this.replicas = new ReplicaRegistry(io, layout, pool, tailBytes, host);
        this.reserve = shared.reserve;
        this.segmentWriter = new SegmentWriter(
                new SegmentCallbacks(checkpoints),
                reserve::isReadOnly,
                tailBytes::sum,
                () -> hasBacklog(settings),
                settings.maxDirtyBytes() / shared.journals,
                settings.maxDirectBytes());
        this.syncs = new SyncGauge(clock);
        this.commit = new GroupCommit(
                journal,
                settings.queueBytes(),
                settings.memoryBytes(),
                syncs,
                clock,
                scheduler,
                new DirectSegmentWrites(
                        settings.minDirectFrameBytes(),
                        settings.minDirectGroupBytes(),
                        new DirectWriteSyncer(directSyncs, clock)),
                failure,
                new BackgroundCallbacks(),
                shared.queuedBytes,
                tailBytes,
                this::wakeJournal);
        this.checkpointer = new Checkpointer(journal, segmentWriter, commit, replicas, checkpoints, scheduler);
        this.copier = new SegmentCopier(
                segmentWriter,
                scheduler,
                new CopyHost(),
                settings.copyMinLagBytes(),
                () -> Math.min(settings.maxCopyBytes(), commit.heapLimitBytes() / 4),
                copyBytes);
        this.removal = new GroupRemoval(replicas, commit, segmentWriter);
        this.scrubber = new Scrubber(replicas::groups, scheduler, shared.scrubPace);
        this.background = new BackgroundWork(
                journal,
                segmentWriter,
                checkpointer,
                copier,
                removal,
                reserve,
                scrubber,
                failure,
                this::wakeJournal,
                settings.preallocatesJournal(),
                shared.journals,
                clock.nanos());
        for (RecoveredStore.Group recovered : opened.groups()) {
            GroupReplay replay = recovered.replay();
            ReplicaLog group = new ReplicaLog(
                    replay.descriptor(),
                    replay.segments(),
                    PrefixStore.open(
                            io,
                            layout.group(replay.descriptor()),
                            replay.descriptor().group()),
                    replay.tail(),
                    recovered.log(),
                    replay.sinceLsn(),
                    replay.checkpointed(),
                    host);
            replicas.add(group);
            scrubber.trackCorruption(group);
            if (replay.isReset()) {
                checkpointer.request(group);
            }
        }
        this.recoveredGroups = List.copyOf(replicas.groups());
    }

    private final class CopyHost implements SegmentCopier.Host {
        @Override
        public boolean isOpen() {
            return health() == StoreHealth.OPEN;
        }

        @Override
        public void requestCheckpoint(ReplicaLog group) {
            checkpointer.request(group);
        }

        @Override
        public void wake() {
            wakeBackground();
        }
    }

    private final class BackgroundCallbacks implements GroupCommit.Background {
        @Override
        public boolean hasBacklog() {
            return segmentWriter.hasBacklog();
        }

        @Override
        public boolean isDiskFull() {
            return reserve.isReadOnly();
        }

        @Override
        public void expedite() {
            segmentWriter.expedite();
            wakeBackground();
        }

        @Override
        public void wake() {
            wakeBackground();
        }
    }

    /** Background thread only. */
    private final class SegmentCallbacks implements SegmentWriter.Callbacks {
        private final ParallelIo threads;

        SegmentCallbacks(ParallelIo threads) {
            this.threads = threads;
        }

        @Override
        public void createDirectory(ReplicaLog group) throws IOException {
            replicas.createDirectory(group);
        }

        @Override
        public void afterStore(ReplicaLog group) throws IOException {
            replicas.sizes().onChanged(group);
            pool.forceExcess(threads);
        }

        @Override
        public void resetSegments(ReplicaLog group, LogPrefix prefix) throws IOException {
            replicas.resetSegments(group, prefix);
            checkpointer.request(group);
        }

        @Override
        public void requestCheckpoint(ReplicaLog group) {
            checkpointer.request(group);
        }
    }

    /** Opens a directory that has one journal, as {@link DirectoryStore#open} does. For tests and benchmarks. */
    public static JournaledLogStore open(FileIo io, Path directory, LogStoreSettings settings) throws IOException {
        return only(DirectoryStore.open(io, directory, settings, new BackgroundScheduler(System::nanoTime)));
    }

    /**
     * As {@link #open}, but without threads; work runs only in {@link #stepJournal}, {@link #stepBackground} and
     * blocking calls.
     */
    public static JournaledLogStore openManual(
            FileIo io, Path directory, LogStoreSettings settings, MonotonicClock clock) throws IOException {
        return openManual(io, directory, settings, clock, new BackgroundScheduler(clock));
    }

    /** As {@link #openManual(FileIo, Path, LogStoreSettings, MonotonicClock)}, with the caller's scheduler. */
    public static JournaledLogStore openManual(
            FileIo io, Path directory, LogStoreSettings settings, MonotonicClock clock, BackgroundScheduler scheduler)
            throws IOException {
        return only(DirectoryStore.openManual(io, directory, settings, clock, scheduler));
    }

    private static JournaledLogStore only(DirectoryStore directory) throws IOException {
        if (directory.stores().size() == 1) {
            return directory.stores().getFirst();
        }
        for (JournaledLogStore store : directory.stores()) {
            store.close();
        }
        throw new IOException(directory.directory() + " has several journals; open it as a DirectoryStore");
    }

    void startThreads() {
        String name = layout.root().getFileName() + (number == 0 ? "" : " " + number);
        StorageThread journalWork =
                new StorageThread("balsa-journal " + name, () -> commit.runOnce() ? 0 : commit.idleNanos());
        StorageThread backgroundWork =
                new StorageThread("balsa-segments " + name, () -> background.runOnce(clock.nanos()));
        journalThread = journalWork;
        backgroundThread = backgroundWork;
        journalWork.start();
        backgroundWork.start();
    }

    /** Whether the directory's unstored entries approach the limit at which its journals wait for the segments. */
    private boolean hasBacklog(LogStoreSettings limits) {
        long stallBytes = Math.min(limits.memoryBytes(), commit.heapLimitBytes() / 2);
        return tailBytes.sum() > Math.min(limits.maxDirtyBytes(), stallBytes / 2);
    }

    private void wakeJournal() {
        StorageThread thread = journalThread;
        if (thread != null) {
            thread.wake();
        }
    }

    private void wakeBackground() {
        StorageThread thread = backgroundThread;
        if (thread != null) {
            thread.wake();
        }
    }

    private final class GroupHost implements ReplicaLog.Host {
        @Override
        public void onCommitAdvanced(ReplicaLog group) {
            commit.scheduleHint(group);
            if (segmentWriter.add(group)) {
                wakeBackground();
            }
        }

        @Override
        public void requestScrub(ReplicaLog group) {
            scrubber.requestScrub(group);
            wakeBackground();
        }

        @Override
        public boolean isDiskBusy() {
            return reserve.hadLargeEntry(LARGE_WRITE_NANOS, clock) && syncs.nanos() < LARGE_WRITE_NANOS;
        }

        @Override
        public void expectLargeEntry(int sizeBytes) {
            reserve.expectLargeEntry(sizeBytes, clock.nanos());
        }

        @Override
        public LogJournal journal() {
            return JournaledLogStore.this;
        }

        @Override
        public BackgroundScheduler scheduler() {
            return scheduler;
        }

        @Override
        public DiskState disk(SpacePriority priority) {
            DiskState.Capacity capacity = switch (health()) {
                case OPEN -> DiskState.Capacity.AVAILABLE;
                case CONGESTED -> DiskState.Capacity.CONGESTED;
                case READ_ONLY -> capacityWhenFull(priority);
                case FAILED -> DiskState.Capacity.FULL;
            };
            boolean isSlow = isBrokerSlow;
            return capacity == DiskState.Capacity.AVAILABLE && !isSlow
                    ? DiskState.HEALTHY
                    : new DiskState(
                            capacity, false, isSlow, capacity == DiskState.Capacity.RESERVE && hasProgressReserve());
        }

        private boolean hasProgressReserve() {
            return !journal.lacksSpare() && reserve.hasSpaceForProgressEntries(commit.queuedBytes());
        }

        private DiskState.Capacity capacityWhenFull(SpacePriority priority) {
            if (hasReserveFor(priority)) {
                return DiskState.Capacity.AVAILABLE;
            }
            // A write that waits for a new journal file would block the commands that free space.
            boolean fitsJournal = !commit.isCongested(copyBytes.get())
                    && (!journal.lacksSpare() || journal.freeDataBytes() >= MAX_BLOCKING_BYTES);
            return fitsJournal
                            && hasReserveFor(SpacePriority.HIGH)
                            && reserve.hasSpaceForBlockingEntries(commit.queuedBytes())
                    ? DiskState.Capacity.RESERVE
                    : DiskState.Capacity.FULL;
        }

        /** A quarter of a journal file is kept for checkpoints, and an eighth each for votes and for essential logs. */
        private boolean hasReserveFor(SpacePriority priority) {
            long eighth = journal.maxBodyBytes() / 8;
            return switch (priority) {
                case NORMAL -> false;
                case HIGH -> reserve.hasSpaceForPriorityWrites() && journal.freeBytes() > 4 * eighth;
                case ESSENTIAL -> journal.freeBytes() > 3 * eighth;
            };
        }

        @Override
        public boolean reopen(ReplicaLog group) throws IOException {
            CompletableFuture<Boolean> done = new CompletableFuture<>();
            background.execute(() -> {
                try {
                    done.complete(group.segmentState().reopen());
                } catch (IOException | RuntimeException e) {
                    done.completeExceptionally(e);
                }
            });
            wakeBackground();
            return await(done);
        }

        @Override
        public List<CorruptRange> repair(ReplicaLog group, List<Entry> entries) throws IOException {
            CompletableFuture<List<CorruptRange>> done = new CompletableFuture<>();
            background.execute(() -> {
                try {
                    done.complete(group.segments().repair(entries));
                } catch (IOException | RuntimeException e) {
                    done.completeExceptionally(e);
                }
            });
            wakeBackground();
            return await(done);
        }
    }

    /** Groups recovered at startup, metadata group first. */
    public List<GroupLog> groups() {
        return recoveredGroups;
    }

    public List<PartitionLog> logs() {
        return List.copyOf(replicas.groups());
    }

    public int groupCount() {
        return replicas.groups().size();
    }

    @Override
    public int number() {
        return number;
    }

    void requireNoConflict(List<GroupDescriptor> descriptors) throws IOException {
        replicas.requireNoConflict(descriptors);
    }

    /** Whether the group must be created in this journal, so that its record follows those of a predecessor. */
    boolean holds(GroupDescriptor descriptor) {
        return replicas.holds(descriptor);
    }

    /** Creates replicas durably. Blocks. Creating a group that exists with the same descriptor returns it. */
    public List<GroupLog> create(List<GroupDescriptor> descriptors) throws IOException {
        synchronized (adminLock) {
            replicas.requireNoConflict(descriptors);
            requireJournalSpace(descriptors.size());
            List<GroupLog> result = new ArrayList<>();
            CompletableFuture<Void> last = CompletableFuture.completedFuture(null);
            try {
                for (GroupDescriptor descriptor : descriptors) {
                    ReplicaLog existing = replicas.get(descriptor.group());
                    if (existing == null) {
                        existing = replicas.createLog(descriptor);
                        replicas.add(existing);
                        last = new CompletableFuture<>();
                        commit.enqueue(new ControlRequest.Create(existing, last));
                    }
                    result.add(existing);
                }
                await(last);
            } catch (IOException | RuntimeException e) {
                await(last);
                throw e;
            }
            return List.copyOf(result);
        }
    }

    /**
     * Creation records bypass backpressure, so on a full disk they could use up the space for votes and checkpoints.
     */
    private void requireJournalSpace(int groups) throws IOException {
        if (reserve.isReadOnly()
                && (long) groups * LogStoreSettings.JOURNAL_BYTES_PER_GROUP > journal.freeBytes() / 2) {
            throw new IOException(layout.journal(number) + " cannot grow: No space left on device");
        }
    }

    /**
     * Drops a group durably and deletes its files. Blocks. The group must receive no further writes.
     *
     * @throws IOException also if the log is {@linkplain dev.balsa.log.KeptLogs kept} and the disk is too full to
     *     complete its files; it can then no longer be reopened, and the call has to be repeated
     */
    public void drop(RaftGroupId group) throws IOException {
        synchronized (adminLock) {
            ReplicaLog log = replicas.get(group);
            if (log == null) {
                return;
            }
            CompletableFuture<Void> done = new CompletableFuture<>();
            // Serialized with checkpoints: the drop record must follow any state record of the group.
            background.execute(() -> removal.begin(log, done));
            wakeBackground();
            await(done);
        }
    }

    @Override
    public LogWriter openWriter(WriterListener listener) {
        StoreWriter writer = new StoreWriter(commit, copier, listener);
        failure.add(writer);
        return writer;
    }

    @Override
    public long journalPosition() {
        return journal.position();
    }

    @Override
    public long recoveredJournalPosition() {
        return recoveredPosition;
    }

    public Set<List<ReplicaId>> recoveredVoters() {
        return recoveredVoters;
    }

    public Set<List<ReplicaId>> recoveredControllerVoters() {
        return recoveredControllerVoters;
    }

    public RecoveryReport recoveryReport() {
        return report;
    }

    @Override
    public StoreStats stats() {
        JournalCounters counters = journal.counters();
        return new StoreStats(
                counters.frames(),
                counters.bodyBytes(),
                counters.writtenBytes(),
                journal.fill(),
                journal.fileCount(),
                checkpointer.completed(),
                commit.waits(),
                commit.queuedBytes(),
                tailBytes.sum(),
                scrubber.readBytes(),
                scrubber.passes(),
                copier.copiedBytes(),
                pool.directIoBytes());
    }

    public StoreHealth health() {
        if (failure.hasFailed()) {
            return StoreHealth.FAILED;
        }
        if (reserve.isReadOnly()) {
            return StoreHealth.READ_ONLY;
        }
        return commit.isCongested(copyBytes.get()) ? StoreHealth.CONGESTED : StoreHealth.OPEN;
    }

    /** Applies backpressure earlier than the settings ask for, so that the entries in memory stay near this. */
    public void limitHeap(long bytes) {
        commit.limitHeap(bytes);
    }

    public long syncNanos() {
        return syncs.nanos();
    }

    @Override
    public long latestSyncNanos() {
        return syncs.latestNanos();
    }

    @Override
    public boolean hasSlowSyncs() {
        return syncs.isSlow();
    }

    public void setBrokerSlow(boolean isSlow) {
        isBrokerSlow = isSlow;
    }

    @Override
    public SyncTimes syncTimes() {
        return syncs.times();
    }

    @Override
    public Future<Void> probeSync() {
        return commit.probeSync();
    }

    public @Nullable PartitionLog log(RaftGroupId group) {
        return replicas.get(group);
    }

    public Map<String, Long> bytesByTopic() {
        return replicas.sizes().bytesByTopic();
    }

    /** Logs with known corrupt ranges. Thread-safe. */
    public List<PartitionLog> corruptLogs() {
        return List.copyOf(scrubber.corruptLogs());
    }

    /** The cause of the directory's failure, or null while it is healthy. */
    public @Nullable String failure() {
        return failure.cause();
    }

    // ---- manual stepping ----

    /** Writes at most one frame; returns whether it made progress. Only for a store without threads. */
    public boolean stepJournal() {
        return !filesClosed && commit.runOnce();
    }

    /** As {@link #stepJournal()}, after a simulated disk has delayed this step's fsync by the given time. */
    public boolean stepJournal(long syncDelayNanos) {
        syncs.simulateDelay(syncDelayNanos);
        return stepJournal();
    }

    /** Runs one background step; returns nanoseconds until the next is due. Only for a store without threads. */
    public long stepBackground() {
        return filesClosed ? StorageThread.UNTIL_WOKEN : background.runOnce(clock.nanos());
    }

    /** Schedules a checkpoint of every group, after which the journal no longer restores its segments. */
    public void requestCheckpoints() {
        background.execute(() -> replicas.groups().forEach(checkpointer::request));
        wakeBackground();
    }

    private <T> T await(CompletableFuture<T> done) throws IOException {
        int steps = 0;
        for (int idle = 0; journalThread == null && !done.isDone(); idle++) {
            boolean wrote = stepJournal();
            if (stepBackground() == 0 || wrote) {
                idle = 0;
            }
            if (idle > MAX_IDLE_STEPS || ++steps > MAX_STEPS) {
                throw new IllegalStateException("the store is stuck: " + stats() + ", failure " + failure.cause());
            }
        }
        try {
            return done.join();
        } catch (CompletionException e) {
            if (e.getCause() instanceof IllegalArgumentException rejected) {
                throw rejected;
            }
            throw e.getCause() instanceof IOException cause
                    ? new IOException(cause.getMessage(), cause)
                    : new IOException(e);
        }
    }

    /** Waits until all submitted writes are durable and stops the threads. */
    @Override
    public void close() throws IOException {
        synchronized (adminLock) {
            if (closed) {
                return;
            }
            closed = true;
            // Drain first, with the background thread still running, since the journal may be waiting for it.
            CompletableFuture<Void> drained = new CompletableFuture<>();
            commit.whenDrained(drained);
            await(drained);
            if (journalThread != null) {
                journalThread.stop();
            }
            if (backgroundThread != null) {
                backgroundThread.stop();
            }
            if (failure.hasFailed()) {
                closeFiles();
                return;
            }
            commit.writeHints();
            try {
                segmentWriter.storeAll();
            } catch (IOException failed) {
                // On a full disk the entries stay in the journal, from which the next start replays them.
                var _ = DiskFull.rethrowUnlessFull(failed);
            } finally {
                closeFiles();
            }
            if (failure.hasFailed()) {
                throw new IOException(failure.cause());
            }
        }
    }

    private void closeFiles() throws IOException {
        filesClosed = true;
        try (journal) {
            for (ReplicaLog group : replicas.groups()) {
                group.compacted().close();
                group.segments().close();
            }
        } finally {
            shared.release();
        }
    }
}
