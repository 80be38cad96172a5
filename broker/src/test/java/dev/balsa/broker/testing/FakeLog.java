package dev.balsa.broker.testing;

import dev.balsa.log.compaction.PrefixStore;
import dev.balsa.log.crash.CrashFs;
import dev.balsa.log.entry.EntryFrame;
import dev.balsa.log.entry.StoredEntries;
import dev.balsa.log.entry.StoredEntry;
import dev.balsa.log.io.FileHandle;
import dev.balsa.log.io.ForwardingFileIo;
import dev.balsa.log.io.SyncFailedException;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.EntryId;
import dev.balsa.raft.log.EntryKind;
import dev.balsa.raft.log.RecoveredLog;
import dev.balsa.raft.runtime.GroupDescriptor;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** An in-memory log that holds only the entries that a test stores explicitly. */
public final class FakeLog extends FakeLogMaintenance {
    public static final Path DIRECTORY = Path.of("/data/topics/fake-0");

    /** Holds the compacted prefix only. */
    public final CrashFs disk = new CrashFs(1);

    private final PrefixStore compacted = new PrefixStore(new FaultyDisk(), DIRECTORY, new RaftGroupId(1));
    private boolean failsSync;
    private final GroupDescriptor descriptor;
    private final List<Entry> stored = new ArrayList<>();
    private volatile boolean broken;
    private volatile long startOffset;

    public FakeLog(GroupDescriptor descriptor) {
        this.descriptor = descriptor;
    }

    /** Simulates the deletion of segments before this offset. */
    public void startOffset(long offset) {
        startOffset = offset;
    }

    public void store(List<Entry> entries) {
        stored.addAll(entries);
    }

    /** The next fsync of the compacted prefix's directory fails. */
    public void failSyncOnce() {
        failsSync = true;
    }

    private final class FaultyDisk extends ForwardingFileIo {
        FaultyDisk() {
            super(disk);
        }

        @Override
        protected FileHandle wrap(Path path, FileHandle file) {
            return file;
        }

        @Override
        public void syncDirectory(Path directory) throws IOException {
            if (failsSync) {
                failsSync = false;
                throw new SyncFailedException(directory + " cannot be synced", new IOException("Input/output error"));
            }
            super.syncDirectory(directory);
        }
    }

    /** Every read fails from now on. */
    public void breakReads() {
        broken = true;
    }

    @Override
    public GroupDescriptor descriptor() {
        return descriptor;
    }

    @Override
    public RecoveredLog recovered() {
        return RecoveredLog.empty(descriptor.initialConfiguration());
    }

    @Override
    public void onCommitted(long commitIndex) {}

    @Override
    public List<EntryId> terms() {
        return List.of();
    }

    @Override
    public List<Entry> read(long fromIndex, int maxBytes) {
        return List.copyOf(stored.subList((int) fromIndex - 1, stored.size()));
    }

    @Override
    public long startOffset() {
        return startOffset;
    }

    @Override
    public long storedIndex() {
        return stored.size();
    }

    @Override
    public long storedOffset() {
        return stored.isEmpty() ? 0 : EntryFrame.nextOffset(stored.getLast());
    }

    @Override
    public StoredEntries readFromOffset(long offset, int maxBytes) throws IOException {
        if (broken || offset < startOffset) {
            throw new IOException("broken for this test");
        }
        List<Entry> found = new ArrayList<>();
        long bytes = 0;
        for (Entry entry : stored) {
            if (EntryFrame.nextOffset(entry) > offset && (found.isEmpty() || bytes + entry.sizeBytes() <= maxBytes)) {
                found.add(entry);
                bytes += entry.sizeBytes();
            }
        }
        return StoredEntries.of(found.stream().map(StoredEntry::of).toList());
    }

    @Override
    public long offsetForTimestamp(long timestampMs, long fromOffset) {
        return stored.stream()
                .filter(entry -> entry.kind() == EntryKind.DATA
                        && EntryFrame.maxTimestampMs(entry) >= timestampMs
                        && EntryFrame.nextOffset(entry) > Math.max(fromOffset, startOffset))
                .mapToLong(EntryFrame::baseOffset)
                .findFirst()
                .orElse(-1);
    }

    @Override
    public PrefixStore compacted() {
        return compacted;
    }

    @Override
    public long maxTimestampMs(long fromOffset) {
        return stored.stream().mapToLong(EntryFrame::maxTimestampMs).max().orElse(-1);
    }

    @Override
    public int termAtOffset(long offset) {
        return stored.stream()
                .filter(entry -> EntryFrame.nextOffset(entry) > offset)
                .mapToInt(Entry::term)
                .findFirst()
                .orElse(0);
    }
}
