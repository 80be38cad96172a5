package dev.balsa.log;

import dev.balsa.log.crash.CrashFs;
import dev.balsa.log.entry.TestEntries;
import dev.balsa.log.io.FileIo;
import dev.balsa.log.schedule.BackgroundScheduler;
import dev.balsa.log.store.JournaledLogStore;
import dev.balsa.log.write.SegmentWriter;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.core.Persist;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.HardState;
import dev.balsa.raft.membership.Configuration;
import dev.balsa.raft.runtime.GroupDescriptor;
import dev.balsa.raft.runtime.LogWriter;
import dev.balsa.testing.Copy;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** A manually stepped store on an in-memory disk. */
public final class StoreFixture {
    public static final Path DIRECTORY = Path.of("/data");
    static final ReplicaId SELF = new ReplicaId(1, new UUID(3, 4));
    public static final int JOURNAL_FILE_BYTES = 64 << 10;
    /** Four journal files of 64 KiB, segments of 16 KiB. */
    static final LogStoreSettings SMALL = settings(0);

    public final SplittableRandom random = new SplittableRandom(1);
    public final RecordingListener listener = new RecordingListener();
    private final LogStoreSettings settings;
    private final UnaryOperator<FileIo> ioDecorator;

    public CrashFs disk;
    private long nowNanos;
    final BackgroundScheduler scheduler = new BackgroundScheduler(() -> nowNanos);
    private long seq;
    private @Nullable JournaledLogStore store;
    private @Nullable LogWriter writer;

    public StoreFixture(LogStoreSettings settings) throws IOException {
        this(settings, new CrashFs(1));
    }

    public StoreFixture(LogStoreSettings settings, CrashFs disk) throws IOException {
        this(settings, disk, UnaryOperator.identity());
    }

    public StoreFixture(LogStoreSettings settings, CrashFs disk, UnaryOperator<FileIo> ioDecorator) throws IOException {
        this.settings = settings;
        this.ioDecorator = ioDecorator;
        this.disk = disk;
        DataDirectory.format(disk, DIRECTORY, new DataDirectory.Identity("c", 1, new UUID(1, 2), List.of()));
        open();
    }

    static LogStoreSettings settings(long reserveBytes) {
        return Copy.of(LogStoreSettings.DEFAULT)
                .with(LogStoreSettings::journalFileBytes, JOURNAL_FILE_BYTES)
                .with(LogStoreSettings::segments, new SegmentSettings(16 << 10, 512))
                .with(LogStoreSettings::queueBytes, 4L << 20)
                .with(LogStoreSettings::memoryBytes, 64 << 10)
                .with(LogStoreSettings::reserveBytes, reserveBytes)
                .build();
    }

    public void open() throws IOException {
        JournaledLogStore opened =
                JournaledLogStore.openManual(ioDecorator.apply(disk), DIRECTORY, settings, () -> nowNanos, scheduler);
        store = opened;
        writer = opened.openWriter(listener);
    }

    public JournaledLogStore store() {
        JournaledLogStore open = store;
        if (open == null) {
            throw new IllegalStateException("not open");
        }
        return open;
    }

    List<CorruptRange> corruption() {
        return store().corruptLogs().stream()
                .flatMap(log -> log.corruption().stream())
                .toList();
    }

    public LogWriter writer() {
        LogWriter open = writer;
        if (open == null) {
            throw new IllegalStateException("not open");
        }
        return open;
    }

    static GroupDescriptor descriptor(long group) {
        return new GroupDescriptor(
                new RaftGroupId(group),
                "t",
                new UUID(9, group),
                (int) group,
                SELF,
                Configuration.ofVoters(List.of(SELF)));
    }

    public PartitionLog create(long group) throws IOException {
        PartitionLog log =
                (PartitionLog) store().create(List.of(descriptor(group))).getFirst();
        log.recovered();
        return log;
    }

    /** The log of a group recovered when the store was reopened. */
    public PartitionLog log(long group) {
        return (PartitionLog) store().groups().stream()
                .filter(log -> log.descriptor().group().value() == group)
                .findFirst()
                .orElseThrow();
    }

    public static Path topic(long group) {
        return DIRECTORY.resolve("topics/t-" + group);
    }

    /** An entry with one record whose offset is one less than its index. */
    public Entry data(long index, int bytes) {
        return TestEntries.data(index, 1, index - 1, 1, 1000 + index, bytes, random);
    }

    public Entry data(long index, int term, long offset, int bytes) {
        return TestEntries.data(index, term, offset, 1, 1000 + index, bytes, random);
    }

    public Persist write(Entry... entries) {
        return new Persist(++seq, 0, null, List.of(entries), List.of());
    }

    Persist vote(int term) {
        return new Persist(++seq, 0, new HardState(term, SELF), List.of(), List.of());
    }

    /** Appends and commits entries of one record each, one write each. */
    public void fill(PartitionLog log, long fromIndex, long toIndex, int bytes) {
        for (long index = fromIndex; index <= toIndex; index++) {
            writer().append(log, write(data(index, bytes)));
            log.onCommitted(index);
            step();
        }
        runUntilIdle();
    }

    public void step() {
        nowNanos += SegmentWriter.ROUND_NANOS;
        store().stepJournal();
        store().stepBackground();
    }

    /** Requires several idle steps, since journal and background work may each be waiting for the other. */
    public void runUntilIdle() {
        int idle = 0;
        for (int i = 0; i < 20_000 && idle < 15; i++) {
            nowNanos += SegmentWriter.ROUND_NANOS;
            boolean wrote = store().stepJournal();
            idle = store().stepBackground() == 0 || wrote ? 0 : idle + 1;
        }
    }

    /** Simulates a process kill and reopens the store. */
    public void kill() throws IOException {
        disk = disk.afterKill();
        open();
    }
}
