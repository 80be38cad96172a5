package dev.balsa.log;

import dev.balsa.log.directory.StoreLayout;
import dev.balsa.log.io.FileIo;
import dev.balsa.log.replica.ReplicaLog;
import dev.balsa.log.schedule.BackgroundScheduler;
import dev.balsa.log.segment.SegmentInspection;
import dev.balsa.log.store.JournaledLogStore;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.runtime.GroupDescriptor;
import dev.balsa.raft.runtime.GroupLog;
import dev.balsa.raft.runtime.LogJournal;
import dev.balsa.raft.runtime.LogStore;
import dev.balsa.raft.runtime.MonotonicClock;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

/**
 * A broker's logs across all its data directories. A new replica goes to the directory with the fewest, as in Kafka,
 * and stays there. Each directory has its own journal and threads; they share the background scheduler and the memory
 * and open-file limits.
 */
public final class LogDirectories implements LogStore {
    private final List<JournaledLogStore> stores;
    private final BackgroundScheduler scheduler;
    private final KeptLogs keptLogs;
    private final RebuildMarks rebuildMarks;
    private final Object placementLock = new Object();

    /** @param stores the one with the metadata group first */
    LogDirectories(FileIo io, List<JournaledLogStore> stores, BackgroundScheduler scheduler) throws IOException {
        this.scheduler = scheduler;
        this.stores = List.copyOf(stores);
        this.keptLogs = new KeptLogs(
                io,
                stores.stream().map(store -> layoutOf(store).orphans()).toList(),
                log -> layoutOf(Objects.requireNonNull(storeOf(log.descriptor().group()), "the log has been dropped"))
                        .group(log.descriptor()));
        this.rebuildMarks = new RebuildMarks(io, stores.getFirst().directory());
        requireDistinct(this.stores);
    }

    private static StoreLayout layoutOf(JournaledLogStore store) {
        return new StoreLayout(store.directory());
    }

    /**
     * Recovers all directories in parallel. The caller holds their locks ({@link DirectorySet}).
     *
     * @param directories the one with the metadata group first
     * @param settings per directory, except that memory and open-file limits are totals
     * @throws dev.balsa.log.journal.CorruptJournalException if possibly acknowledged data is missing
     * @throws IOException if a directory cannot be used
     */
    public static LogDirectories open(FileIo io, List<Path> directories, LogStoreSettings settings) throws IOException {
        LogStoreSettings share = settings.shareOf(directories.size());
        share.requireFileDescriptors(io, directories.size());
        List<JournaledLogStore> stores = new ArrayList<>();
        BackgroundScheduler scheduler = new BackgroundScheduler(System::nanoTime);
        List<Throwable> failures = recover(io, directories, share, scheduler, stores);
        try {
            if (!failures.isEmpty()) {
                throw failures.getFirst() instanceof IOException ioFailure
                        ? ioFailure
                        : new IOException(failures.getFirst());
            }
            io.manageColdReads();
            return new LogDirectories(io, stores, scheduler);
        } catch (IOException e) {
            closeAfter(e, stores);
            throw e;
        }
    }

    /**
     * Like {@link #open}, but without threads and on the caller's clock, so that a whole cluster can run in one thread.
     * Work runs only in {@link JournaledLogStore#stepJournal}, {@link JournaledLogStore#stepBackground} and blocking
     * calls.
     */
    public static LogDirectories stepped(
            FileIo io, List<Path> directories, LogStoreSettings settings, MonotonicClock clock) throws IOException {
        LogStoreSettings share = settings.shareOf(directories.size());
        List<JournaledLogStore> stores = new ArrayList<>();
        BackgroundScheduler scheduler = new BackgroundScheduler(clock);
        for (Path directory : directories) {
            stores.add(JournaledLogStore.openManual(io, directory, share, clock, scheduler));
        }
        return new LogDirectories(io, stores, scheduler);
    }

    private static void closeAfter(IOException failure, List<JournaledLogStore> stores) {
        try {
            closeAll(stores);
        } catch (IOException e) {
            failure.addSuppressed(e);
        }
    }

    /** @return the failures, in directory order */
    private static List<Throwable> recover(
            FileIo io,
            List<Path> directories,
            LogStoreSettings settings,
            BackgroundScheduler scheduler,
            List<JournaledLogStore> opened) {
        List<Future<JournaledLogStore>> recoveries;
        // Closing the executor waits for all recoveries, so none outlives its directory lock.
        try (ExecutorService threads = Executors.newThreadPerTaskExecutor(
                Thread.ofPlatform().name("balsa-recover-", 0).factory())) {
            recoveries = directories.stream()
                    .map(directory -> threads.submit(() -> JournaledLogStore.open(io, directory, settings, scheduler)))
                    .toList();
        }
        List<Throwable> failures = new ArrayList<>();
        for (Future<JournaledLogStore> recovery : recoveries) {
            switch (recovery.state()) {
                case SUCCESS -> opened.add(recovery.resultNow());
                case FAILED -> failures.add(recovery.exceptionNow());
                case CANCELLED, RUNNING -> failures.add(new IOException("startup was interrupted"));
            }
        }
        return failures;
    }

    /** Rejects duplicate replicas: the stale copy lacks later votes and entries, and cannot be identified. */
    private static void requireDistinct(List<JournaledLogStore> stores) throws IOException {
        Map<RaftGroupId, JournaledLogStore> owners = new TreeMap<>();
        for (JournaledLogStore store : stores) {
            for (GroupLog log : store.groups()) {
                GroupDescriptor descriptor = log.descriptor();
                JournaledLogStore other = owners.put(descriptor.group(), store);
                if (other != null) {
                    throw new IOException(
                            "the replica of " + descriptor.topic() + "-" + descriptor.partition() + " ("
                                    + descriptor.group() + ") exists both in " + other.directory() + " and in "
                                    + store.directory()
                                    + ": one is a stale copy that may lack votes and acknowledged entries. Restore the files as the"
                                    + " broker left them; otherwise start with empty directories and let it join as a new replica.");
                }
            }
        }
    }

    /** One for each directory, the one with the metadata group first. */
    public List<LogDirectory> directories() {
        return List.copyOf(stores);
    }

    /** The entries that are queued, or not in a segment yet. */
    public long heapBytes() {
        return stores.stream().mapToLong(JournaledLogStore::heapBytes).sum();
    }

    /** Applies backpressure so that {@link #heapBytes} stays near this. The settings still bound it. */
    public void limitHeap(long bytes) {
        stores.forEach(store -> store.limitHeap(bytes / stores.size()));
    }

    public KeptLogs keptLogs() {
        return keptLogs;
    }

    public RebuildMarks rebuildMarks() {
        return rebuildMarks;
    }

    /** The scheduler for all background work of this broker. */
    public BackgroundScheduler scheduler() {
        return scheduler;
    }

    List<JournaledLogStore> stores() {
        return stores;
    }

    @Override
    public List<GroupLog> groups() {
        return stores.stream()
                .flatMap(store -> store.groups().stream())
                .sorted(Comparator.comparing(log -> log.descriptor().group()))
                .toList();
    }

    @Override
    public List<GroupLog> create(List<GroupDescriptor> descriptors) throws IOException {
        synchronized (placementLock) {
            Map<JournaledLogStore, List<GroupDescriptor>> assignments = new LinkedHashMap<>();
            stores.forEach(store -> assignments.put(store, new ArrayList<>()));
            for (GroupDescriptor descriptor : descriptors) {
                // A retry after a partial failure must reuse the existing replica, not create a second one.
                JournaledLogStore existing = storeOf(descriptor.group());
                JournaledLogStore store = existing == null ? chooseStore(descriptor, assignments) : existing;
                Objects.requireNonNull(assignments.get(store)).add(descriptor);
            }
            Map<RaftGroupId, GroupLog> created = new TreeMap<>();
            for (Map.Entry<JournaledLogStore, List<GroupDescriptor>> entry : assignments.entrySet()) {
                for (GroupLog log : entry.getKey().create(entry.getValue())) {
                    created.put(log.descriptor().group(), log);
                }
            }
            return descriptors.stream()
                    .map(descriptor -> Objects.requireNonNull(created.get(descriptor.group())))
                    .toList();
        }
    }

    private JournaledLogStore chooseStore(
            GroupDescriptor descriptor, Map<JournaledLogStore, List<GroupDescriptor>> assignments) {
        if (descriptor.group().equals(RaftGroupId.METADATA)) {
            return stores.getFirst();
        }
        List<JournaledLogStore> writable = stores.stream()
                .filter(store -> store.health().compareTo(StoreHealth.READ_ONLY) < 0)
                .toList();
        return (writable.isEmpty() ? stores : writable)
                .stream()
                        .min(Comparator.comparingInt(store -> store.groupCount()
                                + Objects.requireNonNull(assignments.get(store)).size()))
                        .orElseThrow();
    }

    private @Nullable JournaledLogStore storeOf(RaftGroupId group) {
        for (JournaledLogStore store : stores) {
            if (store.log(group) != null) {
                return store;
            }
        }
        return null;
    }

    @Override
    public void drop(RaftGroupId group) throws IOException {
        JournaledLogStore store = storeOf(group);
        if (store != null) {
            store.drop(group);
        }
    }

    @Override
    public List<LogJournal> journals() {
        return List.copyOf(stores);
    }

    @Override
    public LogJournal journalOf(GroupLog log) {
        if (!(log instanceof ReplicaLog group)) {
            throw new IllegalArgumentException("not a log of this store: " + log);
        }
        return group.journal();
    }

    /** Returns null if there is no such group. Thread-safe. */
    public @Nullable PartitionLog log(RaftGroupId group) {
        JournaledLogStore store = storeOf(group);
        return store == null ? null : store.log(group);
    }

    /** Logs with known corrupt ranges. Thread-safe. */
    public List<PartitionLog> corruptLogs() {
        return stores.stream().flatMap(store -> store.corruptLogs().stream()).toList();
    }

    /** The worst health of any directory. Thread-safe. */
    public StoreHealth health() {
        return stores.stream()
                .map(JournaledLogStore::health)
                .max(Comparator.naturalOrder())
                .orElseThrow();
    }

    /** The cause of a directory failure, or null while all are healthy. One failed directory stops the broker. */
    public @Nullable String failure() {
        for (JournaledLogStore store : stores) {
            String cause = store.failure();
            if (cause != null) {
                return stores.size() == 1 ? cause : store.directory() + ": " + cause;
            }
        }
        return null;
    }

    /** Closes all stores, even if one fails to close. */
    @Override
    public void close() throws IOException {
        closeAll(stores);
    }

    private static void closeAll(List<JournaledLogStore> stores) throws IOException {
        IOException failure = null;
        for (JournaledLogStore store : stores) {
            try {
                store.close();
            } catch (IOException e) {
                if (failure == null) {
                    failure = e;
                } else {
                    failure.addSuppressed(e);
                }
            }
        }
        if (failure != null) {
            throw failure;
        }
    }

    /** Returns the rows of a segment's index file that is stored elsewhere, or empty if it is corrupt. */
    public static Optional<List<SegmentIndexRow>> indexRows(byte[] file) {
        return SegmentInspection.indexRows(file);
    }
}
