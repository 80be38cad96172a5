package dev.balsa.broker.replication.store;

import dev.balsa.broker.replication.store.StateBatch.Change;
import dev.balsa.broker.replication.store.StateRows.Row;
import dev.balsa.broker.replication.store.StateStore.Family;
import dev.balsa.log.io.FileIo;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.EnumMap;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.BloomFilter;
import org.rocksdb.Cache;
import org.rocksdb.ColumnFamilyDescriptor;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.ColumnFamilyOptions;
import org.rocksdb.CompressionType;
import org.rocksdb.DBOptions;
import org.rocksdb.FlushOptions;
import org.rocksdb.IndexType;
import org.rocksdb.InfoLogLevel;
import org.rocksdb.LRUCache;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.Slice;
import org.rocksdb.Snapshot;
import org.rocksdb.Status;
import org.rocksdb.WriteBatch;
import org.rocksdb.WriteBufferManager;
import org.rocksdb.WriteOptions;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The broker's RocksDB state store. The WAL is disabled, because the Raft logs serve that purpose and every batch
 * includes its applied index. Flushes are atomic across column families, so a crash preserves a prefix of the writes.
 *
 * <p>RocksDB must not be used once closed, so operations hold a read lock and {@link #close} takes the write lock.
 */
public final class RocksStateStore implements StateStore {
    private static final Logger LOG = LoggerFactory.getLogger(RocksStateStore.class);
    /** The default for the block cache, which includes the write buffers. */
    public static final long MEMORY_BYTES = 32L << 20;

    private static final int BLOOM_BITS_PER_KEY = 10;
    /** The part of the memory for all write buffers, and the part of those for one. */
    private static final int WRITE_DIVISOR = 4;
    /**
     * Space for a flush and a compaction. Running out midway would block writes for seconds, so no flush starts with
     * less.
     */
    private static final long MIN_FREE_BYTES_TO_FLUSH = 2 * MEMORY_BYTES / WRITE_DIVISOR;

    private final ReadWriteLock closeLock = new ReentrantReadWriteLock();
    /** Native objects, closed in reverse order of creation. RocksDB has no finalizers to fall back on. */
    private final Deque<AutoCloseable> natives = new ArrayDeque<>();

    private final Map<Family, ColumnFamilyHandle> families = new EnumMap<>(Family.class);

    private final FileIo files;
    private final Path directory;
    private @Nullable RocksDB database;
    private volatile @Nullable String failure;
    /** The number of background errors that RocksDB has recovered from. */
    private volatile long backgroundErrorsSeen;

    private RocksStateStore(FileIo files, Path directory) {
        this.files = files;
        this.directory = directory;
    }

    /**
     * Opens or creates the database and verifies its checksums. A corrupt database is moved to {@code
     * <directory>.corrupt} and replaced by an empty one, which the replicas refill from their snapshot files and logs.
     *
     * @param files used only to check free space
     */
    public static RocksStateStore open(FileIo files, Path directory) throws IOException {
        return open(files, directory, MEMORY_BYTES);
    }

    /** @param memoryBytes at most {@link #MEMORY_BYTES} */
    public static RocksStateStore open(FileIo files, Path directory, long memoryBytes) throws IOException {
        RocksLibrary.load(memoryBytes < MEMORY_BYTES ? directory : null);
        try {
            try {
                return openVerified(files, directory, memoryBytes);
            } catch (RocksDBException e) {
                if (!isCorruption(e)) {
                    throw e;
                }
                Path quarantine = quarantine(directory);
                LOG.warn(
                        "The state database is corrupt ({}); moved it to {} and rebuilding it from snapshots and logs",
                        e.getMessage(),
                        quarantine);
                return openVerified(files, directory, memoryBytes);
            }
        } catch (RocksDBException e) {
            Status status = e.getStatus();
            String remedy = status != null && status.getSubCode() == Status.SubCode.NoSpace
                    ? "Other files have taken this broker's reserve; free 32 MiB on that file system, outside the data directory"
                    : "Check the disk and the permissions, or move that directory away to have it rebuilt";
            throw new IOException(
                    "the state database in " + directory + " cannot be opened: " + e.getMessage() + ". " + remedy, e);
        }
    }

    private static RocksStateStore openVerified(FileIo files, Path directory, long memoryBytes)
            throws IOException, RocksDBException {
        Files.createDirectories(directory);
        RocksStateStore store = new RocksStateStore(files, directory);
        try {
            store.open(memoryBytes);
            // Lets the file system be found now, while descriptors are plentiful.
            var _ = store.hasSpaceToFlush();
            return store;
        } catch (RocksDBException | IOException e) {
            store.closeNatives();
            throw e;
        }
    }

    /** A full disk, a held lock or a missing permission is no reason to discard the database. */
    private static boolean isCorruption(RocksDBException e) {
        Status status = e.getStatus();
        return status != null
                && (status.getCode() != Status.Code.IOError
                        || String.valueOf(status.getState()).contains("No such file"));
    }

    /** Keeps only the latest corrupt database, to bound disk use. */
    private static Path quarantine(Path directory) throws IOException {
        Path target = directory.resolveSibling(directory.getFileName() + ".corrupt");
        if (Files.exists(target)) {
            try (Stream<Path> paths = Files.walk(target)) {
                for (Path path : paths.sorted(Comparator.reverseOrder()).toList()) {
                    Files.delete(path);
                }
            }
        }
        return Files.move(directory, target);
    }

    private void open(long memoryBytes) throws RocksDBException {
        long writeBytes = memoryBytes / WRITE_DIVISOR;
        Cache cache = own(new LRUCache(memoryBytes));
        DBOptions options = own(new DBOptions())
                .setCreateIfMissing(true)
                .setCreateMissingColumnFamilies(true)
                .setAtomicFlush(true)
                // close() flushes explicitly when that is safe.
                .setAvoidFlushDuringShutdown(true)
                .setMaxBackgroundJobs(2)
                .setMaxOpenFiles(128)
                .setKeepLogFileNum(2)
                .setStatsDumpPeriodSec(0)
                .setInfoLogLevel(InfoLogLevel.WARN_LEVEL)
                .setWriteBufferManager(own(new WriteBufferManager(writeBytes, cache)));
        // Shared by all families; without a table config, each would allocate its own 8 MiB cache.
        ColumnFamilyOptions familyOptions = own(new ColumnFamilyOptions())
                .setWriteBufferSize(writeBytes / WRITE_DIVISOR)
                .setMaxWriteBufferNumber(2)
                .setCompressionType(CompressionType.NO_COMPRESSION)
                .setTableFormatConfig(tableConfig(cache));
        List<ColumnFamilyDescriptor> descriptors = new ArrayList<>();
        descriptors.add(new ColumnFamilyDescriptor(RocksDB.DEFAULT_COLUMN_FAMILY, familyOptions));
        for (Family family : Family.values()) {
            descriptors.add(new ColumnFamilyDescriptor(
                    family.name().toLowerCase(Locale.ROOT).getBytes(StandardCharsets.UTF_8), familyOptions));
        }
        List<ColumnFamilyHandle> handles = new ArrayList<>();
        database = RocksDB.open(options, directory.toString(), descriptors, handles);
        own(database);
        handles.forEach(this::own);
        database.verifyChecksum();
        // Handles are in descriptor order; skip the default family.
        Iterator<ColumnFamilyHandle> next = handles.listIterator(1);
        for (Family family : Family.values()) {
            families.put(family, next.next());
        }
    }

    /**
     * Event loops look up keys that mostly do not exist, and the filter rules those out. Indexes and filters are
     * partitioned, so that a cache miss reads one small block.
     */
    private BlockBasedTableConfig tableConfig(Cache cache) {
        return new BlockBasedTableConfig()
                .setBlockCache(cache)
                .setCacheIndexAndFilterBlocks(true)
                .setFilterPolicy(own(new BloomFilter(BLOOM_BITS_PER_KEY)))
                .setIndexType(IndexType.kTwoLevelIndexSearch)
                .setPartitionFilters(true);
    }

    @Override
    public byte @Nullable [] get(Family family, byte[] key) throws IOException {
        // For a missing key, rocksdbjni 9 throws and catches a costly C++ exception, according to its maintainers.
        return withDatabase(
                "read", rocks -> rocks.keyMayExist(handle(family), key, null) ? rocks.get(handle(family), key) : null);
    }

    @Override
    public List<Row> range(Family family, byte[] from, byte[] to, int limit) throws IOException {
        return range(null, family, from, to, limit);
    }

    private List<Row> range(@Nullable Snapshot snapshot, Family family, byte[] from, byte[] to, int limit)
            throws IOException {
        return withDatabase("read", rocks -> {
            List<Row> rows = new ArrayList<>();
            try (Slice end = new Slice(to);
                    ReadOptions options =
                            new ReadOptions().setIterateUpperBound(end).setSnapshot(snapshot);
                    RocksIterator iterator = rocks.newIterator(handle(family), options)) {
                for (iterator.seek(from); iterator.isValid() && rows.size() < limit; iterator.next()) {
                    rows.add(new Row(iterator.key(), iterator.value()));
                }
                iterator.status();
            }
            return rows;
        });
    }

    @Override
    public View view(Family family, byte[] prefix) throws IOException {
        return new SnapshotView(withDatabase("read", RocksDB::getSnapshot));
    }

    private final class SnapshotView implements View {
        private @Nullable Snapshot snapshot;

        SnapshotView(Snapshot snapshot) {
            this.snapshot = snapshot;
        }

        @Override
        public byte @Nullable [] get(Family family, byte[] key) throws IOException {
            List<Row> rows = range(family, key, StateKeys.next(key), 1);
            return rows.isEmpty() ? null : rows.getFirst().value();
        }

        @Override
        public synchronized List<Row> range(Family family, byte[] from, byte[] to, int limit) throws IOException {
            if (snapshot == null) {
                throw new IOException("a view of the state database in " + directory + " is closed");
            }
            return RocksStateStore.this.range(snapshot, family, from, to, limit);
        }

        @Override
        public synchronized void close() {
            Lock shared = closeLock.readLock();
            shared.lock();
            try {
                if (snapshot != null && database != null) {
                    database.releaseSnapshot(snapshot);
                }
                snapshot = null;
            } finally {
                shared.unlock();
            }
        }
    }

    @Override
    public void write(StateBatch batch) throws IOException {
        withDatabase("written", rocks -> {
            try (WriteBatch writes = new WriteBatch();
                    WriteOptions options = new WriteOptions().setDisableWAL(true)) {
                for (Change change : batch.changes()) {
                    add(writes, change);
                }
                rocks.write(options, writes);
                return batch;
            }
        });
    }

    private void add(WriteBatch writes, Change change) throws RocksDBException {
        switch (change) {
            case Change.Put put -> writes.put(handle(put.family()), put.key(), put.value());
            case Change.Delete delete -> writes.delete(handle(delete.family()), delete.key());
            case Change.DeleteRange delete -> writes.deleteRange(handle(delete.family()), delete.from(), delete.to());
        }
    }

    @Override
    public void flush() throws IOException {
        if (!hasSpaceToFlush()) {
            throw new IOException("the state database in " + directory + " is not flushed: no space left on device");
        }
        withDatabase("flushed", rocks -> {
            flush(rocks);
            return families;
        });
    }

    private boolean hasSpaceToFlush() throws IOException {
        return files.usableBytes(directory) >= MIN_FREE_BYTES_TO_FLUSH;
    }

    @Override
    public @Nullable String failure() {
        if (failure == null) {
            try {
                withDatabase("written", this::checkBackgroundErrors);
            } catch (IOException e) {
                // The field is now set, unless the error is transient or the database is closed.
                return failure;
            }
        }
        return failure;
    }

    /** RocksDB reports a background error only on the next write, so this probes with an empty batch. */
    private long checkBackgroundErrors(RocksDB rocks) throws RocksDBException {
        long errors = rocks.getLongProperty("rocksdb.background-errors");
        if (errors > backgroundErrorsSeen) {
            try (WriteBatch empty = new WriteBatch();
                    WriteOptions options = new WriteOptions().setDisableWAL(true)) {
                rocks.write(options, empty);
            }
            backgroundErrorsSeen = errors;
        }
        return errors;
    }

    private void flush(RocksDB rocks) throws RocksDBException {
        try (FlushOptions options = new FlushOptions().setWaitForFlush(true)) {
            rocks.flush(options, List.copyOf(families.values()));
        }
    }

    @Override
    public void close() throws IOException {
        Lock exclusive = closeLock.writeLock();
        exclusive.lock();
        try {
            RocksDB rocks = database;
            if (rocks == null) {
                return;
            }
            database = null;

            try {
                // Unflushed state is replayed from the logs.
                if (failure == null && hasSpaceToFlush()) {
                    flush(rocks);
                }
            } finally {
                closeNatives();
            }
        } catch (RocksDBException e) {
            throw failed("flushed", e);
        } finally {
            exclusive.unlock();
        }
    }

    @FunctionalInterface
    private interface Operation<T extends @Nullable Object> {
        T run(RocksDB rocks) throws RocksDBException;
    }

    private <T extends @Nullable Object> T withDatabase(String action, Operation<T> operation) throws IOException {
        Lock shared = closeLock.readLock();
        shared.lock();
        try {
            RocksDB rocks = database;
            if (rocks == null) {
                throw new IOException("the state database in " + directory + " is closed");
            }
            return operation.run(rocks);
        } catch (RocksDBException e) {
            throw failed(action, e);
        } finally {
            shared.unlock();
        }
    }

    private IOException failed(String action, RocksDBException e) {
        failed("it cannot be " + action, e.getStatus());
        return new IOException(
                "the state database in " + directory + " cannot be " + action + ": " + e.getMessage(), e);
    }

    /** @param status null if the error did not come from native code */
    private void failed(String action, @Nullable Status status) {
        // RocksDB recovers from a full disk by itself.
        if (status != null && status.getSubCode() != Status.SubCode.NoSpace && failure == null) {
            failure = "the state database in " + directory + " has failed: " + action + ": " + status.getCodeString()
                    + " " + status.getState();
        }
    }

    private ColumnFamilyHandle handle(Family family) {
        return Objects.requireNonNull(families.get(family));
    }

    private <T extends AutoCloseable> T own(T nativeObject) {
        natives.push(nativeObject);
        return nativeObject;
    }

    private void closeNatives() {
        while (!natives.isEmpty()) {
            try {
                natives.pop().close();
            } catch (Exception e) {
                throw new IllegalStateException("failed to close a native object of the state database", e);
            }
        }
    }
}
