package dev.balsa.log;

import dev.balsa.log.directory.StoreLayout;
import dev.balsa.log.io.FileIo;
import dev.balsa.log.replica.ReplicaLog;
import dev.balsa.log.schedule.BackgroundScheduler;
import dev.balsa.log.segment.SegmentInspection;
import dev.balsa.log.store.DirectoryStore;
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
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * A broker's logs across all its data directories. A new replica goes to the directory with the fewest, as in Kafka,
 * and stays there. Each directory has its own journals and threads; they share the background scheduler and the memory
 * and open-file limits.
 */
public final class LogDirectories implements LogStore {
    private final List<DirectoryStore> stores;
    private final BackgroundScheduler scheduler;
    private final KeptLogs keptLogs;
    private final RebuildMarks rebuildMarks;
    private final Object placementLock = new Object();

    /** @param stores the one with the metadata group first */
    LogDirectories(FileIo io, List<DirectoryStore> stores, BackgroundScheduler scheduler) throws IOException {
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

    private static StoreLayout layoutOf(DirectoryStore store) {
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
        share.requireFileDescriptors(io, directories.size(), /* journals= */ 1);
        List<DirectoryStore> stores = new ArrayList<>();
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
        List<DirectoryStore> stores = new ArrayList<>();
        BackgroundScheduler scheduler = new BackgroundScheduler(clock);
        for (Path directory : directories) {
            stores.add(DirectoryStore.openManual(io, directory, share, clock, scheduler));
        }
        return new LogDirectories(io, stores, scheduler);
    }

    private static void closeAfter(IOException failure, List<DirectoryStore> stores) {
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
            List<DirectoryStore> opened) {
        List<Future<DirectoryStore>> recoveries;
        // Closing the executor waits for all recoveries, so none outlives its directory lock.
        try (ExecutorService threads = Executors.newThreadPerTaskExecutor(
                Thread.ofPlatform().name("balsa-recover-", 0).factory())) {
            recoveries = directories.stream()
                    .map(directory -> threads.submit(() -> DirectoryStore.open(io, directory, settings, scheduler)))
                    .toList();
        }
        List<Throwable> failures = new ArrayList<>();
        for (Future<DirectoryStore> recovery : recoveries) {
            switch (recovery.state()) {
                case SUCCESS -> opened.add(recovery.resultNow());
                case FAILED -> failures.add(recovery.exceptionNow());
                case CANCELLED, RUNNING -> failures.add(new IOException("startup was interrupted"));
            }
        }
        return failures;
    }

    /** Rejects duplicate replicas: the stale copy lacks later votes and entries, and cannot be identified. */
    private static void requireDistinct(List<DirectoryStore> stores) throws IOException {
        Map<RaftGroupId, DirectoryStore> owners = new TreeMap<>();
        for (DirectoryStore store : stores) {
            for (GroupLog log : store.groups()) {
                GroupDescriptor descriptor = log.descriptor();
                DirectoryStore other = owners.put(descriptor.group(), store);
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
        return stores.stream().mapToLong(DirectoryStore::heapBytes).sum();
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

    /** The journals of all directories. */
    public List<JournalStatus> journalStatuses() {
        return stores.stream().flatMap(store -> store.journals().stream()).toList();
    }

    /**
     * Returns a value for each journal, such as its position. A journal keeps its place in the list when journals are
     * added: the first journals of all directories come first, then the second ones, and so on. A directory that has
     * fewer than another contributes 0 for those that it lacks.
     */
    public List<Long> perJournal(ToLongFunction<JournalStatus> value) {
        int most =
                stores.stream().mapToInt(store -> store.stores().size()).max().orElseThrow();
        List<Long> values = new ArrayList<>();
        for (int number = 0; number < most; number++) {
            for (DirectoryStore store : stores) {
                values.add(
                        number < store.stores().size()
                                ? value.applyAsLong(store.stores().get(number))
                                : 0);
            }
        }
        return values;
    }

    List<DirectoryStore> stores() {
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
            Map<DirectoryStore, List<GroupDescriptor>> assignments = new LinkedHashMap<>();
            stores.forEach(store -> assignments.put(store, new ArrayList<>()));
            for (GroupDescriptor descriptor : descriptors) {
                // A retry after a partial failure must reuse the existing replica, not create a second one.
                DirectoryStore existing = storeOf(descriptor.group());
                DirectoryStore store = existing == null ? chooseStore(descriptor, assignments) : existing;
                Objects.requireNonNull(assignments.get(store)).add(descriptor);
            }
            Map<RaftGroupId, GroupLog> created = new TreeMap<>();
            for (Map.Entry<DirectoryStore, List<GroupDescriptor>> entry : assignments.entrySet()) {
                for (GroupLog log : entry.getKey().create(entry.getValue())) {
                    created.put(log.descriptor().group(), log);
                }
            }
            return descriptors.stream()
                    .map(descriptor -> Objects.requireNonNull(created.get(descriptor.group())))
                    .toList();
        }
    }

    private DirectoryStore chooseStore(
            GroupDescriptor descriptor, Map<DirectoryStore, List<GroupDescriptor>> assignments) {
        if (descriptor.group().equals(RaftGroupId.METADATA)) {
            return stores.getFirst();
        }
        List<DirectoryStore> writable = stores.stream()
                .filter(store -> store.health().compareTo(StoreHealth.READ_ONLY) < 0)
                .toList();
        return (writable.isEmpty() ? stores : writable)
                .stream()
                        .min(Comparator.comparingInt(store -> store.groupCount()
                                + Objects.requireNonNull(assignments.get(store)).size()))
                        .orElseThrow();
    }

    private @Nullable DirectoryStore storeOf(RaftGroupId group) {
        for (DirectoryStore store : stores) {
            if (store.log(group) != null) {
                return store;
            }
        }
        return null;
    }

    @Override
    public void drop(RaftGroupId group) throws IOException {
        DirectoryStore store = storeOf(group);
        if (store != null) {
            store.drop(group);
        }
    }

    @Override
    public List<LogJournal> journals() {
        return List.copyOf(journalsOf(stores));
    }

    private static List<JournaledLogStore> journalsOf(List<DirectoryStore> stores) {
        return stores.stream().flatMap(store -> store.stores().stream()).toList();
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
        DirectoryStore store = storeOf(group);
        return store == null ? null : store.log(group);
    }

    /** Logs with known corrupt ranges. Thread-safe. */
    public List<PartitionLog> corruptLogs() {
        return stores.stream().flatMap(store -> store.corruptLogs().stream()).toList();
    }

    /** The worst health of any directory. Thread-safe. */
    public StoreHealth health() {
        return stores.stream()
                .map(DirectoryStore::health)
                .max(Comparator.naturalOrder())
                .orElseThrow();
    }

    /** The cause of a directory failure, or null while all are healthy. One failed directory stops the broker. */
    public @Nullable String failure() {
        for (DirectoryStore store : stores) {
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

    private static void closeAll(List<DirectoryStore> stores) throws IOException {
        IOException failure = null;
        for (JournaledLogStore store : journalsOf(stores)) {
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
