package dev.balsa.log.store;

import dev.balsa.log.CorruptRange;
import dev.balsa.log.DataDirectory;
import dev.balsa.log.JournalStatus;
import dev.balsa.log.LogDirectory;
import dev.balsa.log.LogStoreSettings;
import dev.balsa.log.PartitionLog;
import dev.balsa.log.RecoveryReport;
import dev.balsa.log.StoreHealth;
import dev.balsa.log.StoreStats;
import dev.balsa.log.SyncTimes;
import dev.balsa.log.directory.SpaceReserve;
import dev.balsa.log.io.DiskFull;
import dev.balsa.log.io.FileIo;
import dev.balsa.log.io.ParallelIo;
import dev.balsa.log.recovery.DirectoryRecovery;
import dev.balsa.log.recovery.RecoveredDirectory;
import dev.balsa.log.recovery.RecoveredStore;
import dev.balsa.log.schedule.BackgroundScheduler;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.runtime.GroupDescriptor;
import dev.balsa.raft.runtime.GroupLog;
import dev.balsa.raft.runtime.MonotonicClock;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BinaryOperator;
import java.util.function.Function;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * The log store of one data directory: one {@link JournaledLogStore} for each of its journals. A group belongs to one
 * journal from its creation until it is dropped. Closing all of {@link #stores} closes the directory.
 */
public final class DirectoryStore implements LogDirectory {
    private final DirectoryResources shared;
    private final List<JournaledLogStore> stores;
    private final int activeJournals;
    /** The journals share {@code topics/}, so one must not create a group while another drops one of that name. */
    private final Object adminLock = new Object();

    private DirectoryStore(DirectoryResources shared, List<JournaledLogStore> stores, int activeJournals) {
        this.shared = shared;
        this.stores = List.copyOf(stores);
        this.activeJournals = activeJournals;
    }

    /**
     * Recovers the directory and starts the threads of its journals. The caller holds the directory's lock ({@link
     * DataDirectory}).
     *
     * @throws dev.balsa.log.journal.CorruptJournalException if possibly acknowledged data is missing
     * @throws IOException if the directory is unformatted, inaccessible or inconsistent with its journals
     */
    public static DirectoryStore open(
            FileIo io, Path directory, LogStoreSettings settings, BackgroundScheduler scheduler) throws IOException {
        DirectoryStore opened = open(io, directory, settings, System::nanoTime, scheduler, ParallelIo::new);
        opened.stores.forEach(JournaledLogStore::startThreads);
        return opened;
    }

    /** Opens the directory without threads; the caller steps each of {@link #stores}. */
    public static DirectoryStore openManual(
            FileIo io, Path directory, LogStoreSettings settings, MonotonicClock clock, BackgroundScheduler scheduler)
            throws IOException {
        return open(io, directory, settings, clock, scheduler, _ -> ParallelIo.sequential());
    }

    private static DirectoryStore open(
            FileIo io,
            Path directory,
            LogStoreSettings settings,
            MonotonicClock clock,
            BackgroundScheduler scheduler,
            IntFunction<ParallelIo> threads)
            throws IOException {
        RecoveredDirectory recovered = recover(io, directory, settings, threads);
        try {
            DirectoryResources shared = new DirectoryResources(io, settings, clock, scheduler, recovered);
            List<JournaledLogStore> stores = new ArrayList<>();
            for (RecoveredStore journal : recovered.journals()) {
                stores.add(new JournaledLogStore(shared, journal, threads));
            }
            return new DirectoryStore(shared, stores, recovered.activeJournals());
        } catch (IOException | RuntimeException e) {
            recovered.close();
            throw e;
        }
    }

    private static RecoveredDirectory recover(
            FileIo io, Path directory, LogStoreSettings settings, IntFunction<ParallelIo> threads) throws IOException {
        try {
            SpaceReserve.releaseForStartup(io, directory, settings.reserveBytes() / 2);
            return DirectoryRecovery.recover(io, directory, settings, threads);
        } catch (AccessDeniedException e) {
            throw DataDirectory.accessDenied(directory, e);
        } catch (IOException e) {
            throw new IOException(
                    "the disk of " + directory + " has too little space to create or replay the journal ("
                            + DiskFull.rethrowUnlessFull(e).getMessage()
                            + "); free space outside the data directory, and start the broker again",
                    e);
        }
    }

    /** By journal number. */
    public List<JournaledLogStore> stores() {
        return stores;
    }

    /** The groups recovered at startup. */
    public List<GroupLog> groups() {
        return all(JournaledLogStore::groups);
    }

    /** Creates replicas durably. Blocks. Creating a group that exists with the same descriptor returns it. */
    public List<GroupLog> create(List<GroupDescriptor> descriptors) throws IOException {
        synchronized (adminLock) {
            for (JournaledLogStore store : stores) {
                store.requireNoConflict(descriptors);
            }
            Map<Integer, List<GroupDescriptor>> byJournal = new TreeMap<>();
            for (GroupDescriptor descriptor : descriptors) {
                byJournal
                        .computeIfAbsent(journalFor(descriptor), _ -> new ArrayList<>())
                        .add(descriptor);
            }
            Map<RaftGroupId, GroupLog> created = new TreeMap<>();
            for (Map.Entry<Integer, List<GroupDescriptor>> batch : byJournal.entrySet()) {
                for (GroupLog log : stores.get(batch.getKey()).create(batch.getValue())) {
                    created.put(log.descriptor().group(), log);
                }
            }
            return descriptors.stream()
                    .map(descriptor -> Objects.requireNonNull(created.get(descriptor.group())))
                    .toList();
        }
    }

    private int journalFor(GroupDescriptor descriptor) {
        for (JournaledLogStore store : stores) {
            if (store.holds(descriptor)) {
                return store.number();
            }
        }
        return shared.settings.journalCount().journalOf(descriptor.group(), activeJournals);
    }

    /** See {@link JournaledLogStore#drop}. */
    public void drop(RaftGroupId group) throws IOException {
        synchronized (adminLock) {
            for (JournaledLogStore store : stores) {
                store.drop(group);
            }
        }
    }

    /** The entries that are queued, or not in a segment yet. */
    public long heapBytes() {
        return shared.queuedBytes.get() + shared.unstoredBytes();
    }

    /** Applies backpressure earlier than the settings ask for, so that {@link #heapBytes} stays near this. */
    public void limitHeap(long bytes) {
        stores.forEach(store -> store.limitHeap(bytes));
    }

    /** Logs with known corrupt ranges. */
    public List<PartitionLog> corruptLogs() {
        return all(JournaledLogStore::corruptLogs);
    }

    /** The cause of the directory's failure, or null while it is healthy. */
    public @Nullable String failure() {
        return shared.failure.cause();
    }

    @Override
    public Path directory() {
        return shared.layout.root();
    }

    @Override
    public List<JournalStatus> journals() {
        return List.copyOf(stores);
    }

    @Override
    public Space space() {
        long logBytes =
                bytesByTopic().values().stream().mapToLong(Long::longValue).sum();
        long journalBytes = (long) stats().journalFiles() * shared.settings.journalFileBytes();
        return new Space(logBytes + journalBytes, shared.reserve.availableBytes());
    }

    @Override
    public List<PartitionLog> logs() {
        return all(JournaledLogStore::logs).stream()
                .sorted(Comparator.comparing(log -> log.descriptor().group()))
                .toList();
    }

    @Override
    public @Nullable PartitionLog log(RaftGroupId group) {
        for (JournaledLogStore store : stores) {
            PartitionLog log = store.log(group);
            if (log != null) {
                return log;
            }
        }
        return null;
    }

    @Override
    public int groupCount() {
        return stores.stream().mapToInt(JournaledLogStore::groupCount).sum();
    }

    @Override
    public Map<String, Long> bytesByTopic() {
        return merged(JournaledLogStore::bytesByTopic, (some, others) -> {
            Map<String, Long> sum = new TreeMap<>(some);
            others.forEach((topic, bytes) -> sum.merge(topic, bytes, Long::sum));
            return sum;
        });
    }

    @Override
    public StoreHealth health() {
        StoreHealth worst = StoreHealth.OPEN;
        for (JournaledLogStore store : stores) {
            StoreHealth health = store.health();
            worst = health.compareTo(worst) > 0 ? health : worst;
        }
        return worst;
    }

    @Override
    public List<CorruptRange> corruption() {
        return corruptLogs().stream().flatMap(log -> log.corruption().stream()).toList();
    }

    @Override
    public StoreStats stats() {
        return merged(JournaledLogStore::stats, StoreStats::merge);
    }

    @Override
    public long syncNanos() {
        return merged(JournaledLogStore::syncNanos, Math::max);
    }

    @Override
    public SyncTimes syncTimes() {
        return merged(JournaledLogStore::syncTimes, SyncTimes::merge);
    }

    @Override
    public void setBrokerSlow(boolean isSlow) {
        stores.forEach(store -> store.setBrokerSlow(isSlow));
    }

    @Override
    public Set<List<ReplicaId>> recoveredVoters() {
        return Collections.unmodifiableSet(new LinkedHashSet<>(all(JournaledLogStore::recoveredVoters)));
    }

    @Override
    public Set<List<ReplicaId>> recoveredControllerVoters() {
        return Collections.unmodifiableSet(new LinkedHashSet<>(all(JournaledLogStore::recoveredControllerVoters)));
    }

    @Override
    public RecoveryReport recoveryReport() {
        return merged(JournaledLogStore::recoveryReport, RecoveryReport::merge);
    }

    private <T> List<T> all(Function<JournaledLogStore, Collection<T>> part) {
        return stores.stream().flatMap(store -> part.apply(store).stream()).toList();
    }

    private <T> T merged(Function<JournaledLogStore, T> part, BinaryOperator<T> merge) {
        return stores.stream().map(part).reduce(merge).orElseThrow();
    }
}
