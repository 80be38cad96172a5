package dev.balsa.log.segment;

import dev.balsa.log.CorruptRange;
import dev.balsa.log.SegmentExtent;
import dev.balsa.log.SegmentFiles;
import dev.balsa.log.entry.CorruptEntryException;
import dev.balsa.log.entry.EntryHeader;
import dev.balsa.log.entry.SendfileReads;
import dev.balsa.log.entry.StoredEntries;
import dev.balsa.log.io.FileHandle;
import dev.balsa.log.io.SyncFailedException;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.EntryId;
import dev.balsa.raft.log.RecoveredLog.ConfigurationAt;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The segments of one group. They hold only committed entries, so an open log is never truncated. One writer thread at
 * a time calls mutating methods such as {@link #append}, {@link #force} and {@link #close}; any thread may read
 * concurrently. Nothing is durable before {@link #force}.
 */
public final class SegmentedLog implements AutoCloseable {
    private final SegmentDirectory directory;
    private final RaftGroupId group;
    private final SegmentReader reader;
    private final SegmentScrub scrub;

    /** Rolled but not forced, oldest first. Writer only, as is everything below but {@code view}. */
    private final ArrayDeque<ActiveSegment> rolled = new ArrayDeque<>();

    /** Removed from the log but not yet deleted, oldest first. */
    private final ArrayDeque<ClosedSegment> retired = new ArrayDeque<>();

    private @Nullable ActiveSegment active;
    private @Nullable IOException syncFailure;
    private boolean directoryChanged;
    private boolean manifestStale;

    private volatile LogView view;

    private SegmentedLog(
            SegmentDirectory directory, RaftGroupId group, SegmentLoader.Result opened, SegmentPosition end) {
        this.directory = directory;
        this.group = group;
        this.reader = new SegmentReader(directory, this::corruption);
        this.scrub = new SegmentScrub(directory);
        this.active = opened.active();
        this.directoryChanged = opened.directoryChanged();
        this.manifestStale = opened.manifestStale();
        this.view = new LogView(opened.closed(), active == null ? null : active.view(), end, opened.corruption());
    }

    /**
     * Opens the segments in a directory and discards all data beyond {@code checkpoint}, the last position
     * known to be durable. Earlier corruption is reported by {@link #corruption}, not truncated.
     *
     * @param checkpoint {@link SegmentPosition#EMPTY} for a log that has never been forced; its directory must
     *     exist before the first append
     * @throws IOException if the files are unreadable or belong to another group
     */
    public static SegmentedLog open(SegmentPool pool, RaftGroupId group, Path directory, SegmentPosition checkpoint)
            throws IOException {
        SegmentedLog log = openToReplay(pool, group, directory, checkpoint);
        log.endReplay();
        return log;
    }

    /**
     * Like {@link #open}, but keeps data beyond the checkpoint until {@link #endReplay}, for the replay to overwrite.
     */
    public static SegmentedLog openToReplay(
            SegmentPool pool, RaftGroupId group, Path directory, SegmentPosition checkpoint) throws IOException {
        SegmentDirectory files = new SegmentDirectory(pool, directory);
        SegmentLoader.Result opened = new SegmentLoader(files, group, checkpoint).run();
        return new SegmentedLog(files, group, opened, checkpoint);
    }

    /**
     * Deletes all segments in an existing directory and starts an empty log after the prefix. The reset record must
     * already be durable, so that recovery repeats an interrupted reset.
     */
    public static SegmentedLog resetTo(SegmentPool pool, RaftGroupId group, Path directory, LogPrefix prefix)
            throws IOException {
        SegmentDirectory files = new SegmentDirectory(pool, directory);
        new SegmentLoader(files, group, SegmentPosition.EMPTY).run();
        files.leftovers.delete();
        ActiveSegment active = ActiveSegment.create(files, prefix.startOffset(), new SegmentHeader(group, prefix));
        SegmentLoader.Result opened = new SegmentLoader.Result(List.of(), active, List.of(), true, true);
        SegmentedLog log = new SegmentedLog(files, group, opened, active.end());
        pool.unforced.onWritten(log);
        return log;
    }

    /**
     * Appends contiguous committed entries, rolling as needed.
     *
     * @throws IOException after a partial write; {@link #end} shows the progress, and the rest may be retried
     * @throws IllegalArgumentException if the entries do not continue the log
     */
    public void append(List<Entry> entries) throws IOException {
        add(entries, ActiveSegment::append);
    }

    /** As {@link #append}, for entries that a {@link DirectSegmentWriter} has written and made durable. */
    public void adopt(List<Entry> entries) throws IOException {
        add(entries, ActiveSegment::adopt);
    }

    private interface Appender {
        void append(ActiveSegment segment, List<Entry> entries) throws IOException;
    }

    private void add(List<Entry> entries, Appender appender) throws IOException {
        requireUsable();
        view.requireContinuation(entries, directory.path());
        directory.pool.unforced.onWritten(this);
        int from = 0;
        while (from < entries.size()) {
            ActiveSegment segment = active;
            int count = segment == null ? 0 : segment.countFitting(entries, from);
            if (segment == null || count == 0) {
                roll();
                continue;
            }
            appender.append(segment, entries.subList(from, from + count));
            view = new LogView(view.closed(), segment.view(), segment.end(), view.corruption());
            from += count;
        }
    }

    /** Opens a writer for uncommitted entries after the log end; null if there is no segment. Thread-safe. */
    public @Nullable DirectSegmentWriter openDirectWriter() throws IOException {
        return DirectSegmentWriter.atEndOf(view, directory);
    }

    /** Reads direct-to-segment entries from {@code fromIndex} on, stopping at the first missing one. */
    public List<Entry> read(EntryRefs refs, long fromIndex) throws IOException {
        return DirectEntryReader.read(directory, refs, fromIndex);
    }

    /** Preserves direct-to-segment entries beyond the checkpoint, so that they survive a crash during replay. */
    public void keepDirectEntries() {
        directory.keepsDirectEntries = true;
    }

    /** Discards crash leftovers that the replay did not overwrite. */
    public void endReplay() throws IOException {
        if (active != null) {
            active.truncateLeftovers();
            if (!active.isForced()) {
                directory.pool.unforced.onWritten(this);
            }
        }
        directoryChanged |= directory.leftovers.delete();
    }

    /** Starts asynchronous writeback, to shorten the next {@link #force}. */
    public void startWriteback() {
        if (active != null) {
            active.startWriteback();
        }
    }

    /**
     * Makes all appended entries and the directory durable.
     *
     * @throws IOException on failure; after a failed fsync the disk state is unknown, so all later calls fail too
     */
    public void force() throws IOException {
        requireUsable();
        while (!rolled.isEmpty()) {
            finish(rolled.getFirst());
            rolled.removeFirst();
        }
        ActiveSegment segment = active;
        if (segment != null) {
            segment.force(this::forceFile);
            // With no earlier segment, the index file is the only backup of the header.
            boolean needsHeaderBackup = view.closed().isEmpty() && segment.needsHeaderBackup();
            if (needsHeaderBackup || segment.isIndexBehind(directory.settings.indexFlushBytes())) {
                segment.writeIndex(segment.summary(), this::forceFile);
                directoryChanged = true;
            }
        }
        if (reader.writeRebuiltIndexes(view, this::forceFile)) {
            directoryChanged = true;
        }
        if (manifestStale) {
            NavigableMap<Long, SegmentSummary> summaries = new TreeMap<>();
            view.closed().forEach(closed -> summaries.put(closed.number(), closed.summary()));
            new Manifest(group, view.startNumber(), summaries)
                    .write(directory.io, directory.manifest(), this::forceFile);
            manifestStale = false;
            directoryChanged = true;
        }
        if (directoryChanged) {
            forceDirectory();
            directoryChanged = false;
        }
        directory.pool.unforced.forget(this);
        directoryChanged = deleteRetired();
    }

    /** Fsyncs and releases the files with unsynced bytes. Unlike {@link #force}, it leaves their names unsynced. */
    void forceOpenFiles() throws IOException {
        requireUsable();
        for (ActiveSegment segment : rolled) {
            segment.force(this::forceFile);
        }
        if (active != null) {
            active.force(this::forceFile);
        }
        directory.pool.unforced.forget(this);
    }

    /** Whether the log has not changed since {@link #force}. Writer only. */
    public boolean isForced() {
        return rolled.isEmpty() && (active == null || active.isForced()) && !directoryChanged && !manifestStale;
    }

    /** Whether a segment exists. Until then the log needs no directory. */
    public boolean hasSegments() {
        return view.active() != null;
    }

    /**
     * Removes closed, fsynced segments below all three bounds from the front of the log. The next {@link #force}
     * deletes their files.
     *
     * @param startOffset first offset to keep
     * @param startIndex first index to keep
     * @param checkpointNumber number of the segment with the last durable checkpoint, which must be kept
     * @return whether any segment was removed
     */
    public boolean retire(long startOffset, long startIndex, long checkpointNumber) throws IOException {
        requireUsable();
        List<ClosedSegment> closed = view.closed();
        int count = 0;
        while (count < closed.size() - rolled.size()
                && closed.get(count).nextOffset() <= startOffset
                && closed.get(count).lastIndex() < startIndex
                && closed.get(count).number() < checkpointNumber) {
            count++;
        }
        if (count == 0) {
            return false;
        }
        List<ClosedSegment> removed = closed.subList(0, count);
        retired.addAll(removed);
        view = new LogView(closed.subList(count, closed.size()), view.active(), view.end(), view.corruption())
                .withoutCorruption(range ->
                        removed.stream().anyMatch(segment -> segment.path().equals(range.file())));
        manifestStale = true;
        return true;
    }

    /** Whether {@link #retire} would remove a segment if a later checkpoint were durable. */
    public boolean awaitsCheckpointToRetire(long startOffset, long startIndex) {
        List<ClosedSegment> closed = view.closed();
        return !closed.isEmpty()
                && closed.getFirst().nextOffset() <= startOffset
                && closed.getFirst().lastIndex() < startIndex;
    }

    /** The control state at the log end. */
    public ControlState control() {
        return view.control();
    }

    /** The current roll size. */
    public long effectiveSegmentBytes() {
        long configured = view.control().segmentBytes();
        return configured > 0 ? configured : directory.settings.segmentBytes();
    }

    /** Bounds, sizes and times of every segment, oldest first, the active one last. */
    public List<SegmentExtent> extents() {
        return view.extents();
    }

    /** Base offset of the segment that holds or will hold this index; 0 if the index precedes the log. */
    public long segmentOffsetAt(long index) {
        LogView current = view;
        return current.size() == 0 || index <= current.prefix().previous().index()
                ? 0
                : current.segmentForIndex(index).header().baseOffset();
    }

    /** Total size of the closed segments entirely below this offset. */
    public long bytesBefore(long offset) {
        return view.bytesBefore(offset);
    }

    /** Bytes in all segments. */
    public long sizeBytes() {
        return view.sizeBytes();
    }

    /** The position after the last appended entry. */
    public SegmentPosition end() {
        return view.end();
    }

    /** If false, large writes bypass the page cache, and {@link #force} evicts the others. Writer only. */
    public void setServesReaders(boolean enabled) {
        directory.servesReaders = enabled;
    }

    /** If true, {@link #append} uses the page cache in any case, so as not to wait for the disk. Writer only. */
    public void setHasBacklog(boolean hasBacklog) {
        directory.hasBacklog = hasBacklog;
    }

    /** Index of the oldest entry, or the one the first entry will have. */
    long firstIndex() {
        return view.prefix().previous().index() + 1;
    }

    /** Offset of the oldest record, or the one the first record will have. */
    public long startOffset() {
        return view.prefix().startOffset();
    }

    /** Summary of the entries before {@link #firstIndex}. */
    public LogPrefix prefix() {
        return view.prefix();
    }

    /** The unrepaired corrupt ranges; empty if healthy. */
    public List<CorruptRange> corruption() {
        return view.corruption();
    }

    /**
     * Verifies the next chunk of the log and adds findings to {@link #corruption}. Corrupt segment headers are
     * rewritten immediately from memory.
     *
     * @return approximate bytes read; 0 at the end of a pass
     */
    public long scrub(int maxBytes) throws IOException {
        requireUsable();
        SegmentScrub.Step step = scrub.step(view, maxBytes);
        ReadableSegment found = step.corrupt();
        if (found != null) {
            view = view.withCorruption(SegmentScrub.locate(directory, found, newStats(found), view.end()));
        }
        repairHeaders();
        return step.bytes();
    }

    /** Whether a segment file is gone that {@link #corruption} does not list yet. */
    public boolean hasUnreportedMissingFile() throws IOException {
        for (int i = 0; i < view.size(); i++) {
            Path path = view.segment(i).path();
            if (!view.isCorrupt(path) && !directory.io.exists(path)) {
                return true;
            }
        }
        return false;
    }

    /** Restarts {@link #scrub} at the first segment. */
    public void restartScrub() {
        scrub.rewind();
    }

    private SegmentStats newStats(ReadableSegment segment) {
        return new SegmentStats(segment.header(), directory.settings.indexIntervalBytes());
    }

    private void repairHeaders() throws IOException {
        for (CorruptRange range : view.corruption()) {
            if (range.position() == 0 && range.lastIndex() < range.firstIndex()) {
                repair(range, List.of());
            }
        }
    }

    /**
     * Durably overwrites corrupt entries with copies from a peer. A segment's last corrupt range disappears in the
     * same step in which its rebuilt terms and index appear.
     *
     * @param entries verified entries: a prefix of a range in {@link #corruption}, or all of it
     * @return the remaining corrupt ranges
     * @throws IllegalArgumentException if the entries match no corrupt range
     */
    public List<CorruptRange> repair(List<Entry> entries) throws IOException {
        requireUsable();
        long firstIndex = entries.isEmpty() ? 0 : entries.getFirst().index();
        for (CorruptRange range : view.corruption()) {
            if (range.firstIndex() == firstIndex && range.lastIndex() >= firstIndex) {
                repair(range, entries);
                return view.corruption();
            }
        }
        throw new IllegalArgumentException(
                "no corrupt range of " + directory.path() + " begins at index " + firstIndex);
    }

    private void repair(CorruptRange range, List<Entry> entries) throws IOException {
        ReadableSegment segment = view.segmentAt(range.file());
        if (segment == null) {
            view = view.withoutCorruption(range::equals);
            return;
        }
        if (active != null && active.path().equals(range.file())) {
            active.force(this::forceFile);
        }
        CorruptRange rest = SegmentRepair.write(directory, segment, range, entries, this::forceFile);
        LogView repaired = view.withoutCorruption(range::equals);
        if (rest != null) {
            view = repaired.withCorruption(List.of(rest));
        } else if (repaired.isCorrupt(range.file())) {
            view = repaired;
        } else {
            rebuildAfterRepair(segment, repaired);
        }
    }

    /**
     * Rescans a repaired segment, and publishes its summary and index.
     *
     * @param repaired the unpublished view without the segment's corruption
     */
    private void rebuildAfterRepair(ReadableSegment segment, LogView repaired) throws IOException {
        SegmentStats stats = newStats(segment);
        List<CorruptRange> found =
                SegmentScrub.locate(directory, SegmentRepair.withActualLength(directory, segment), stats, view.end());
        if (!found.isEmpty()) {
            view = repaired.withCorruption(found);
            return;
        }
        switch (segment) {
            case ActiveView current -> {
                ActiveSegment reopened = ActiveSegment.repaired(directory, current, stats);
                active = reopened;
                view = new LogView(repaired.closed(), reopened.view(), repaired.end(), repaired.corruption());
            }
            case ClosedSegment ignored -> {
                SegmentSummary summary = stats.summary()
                        .withFile(stats.position(), FileChecksum.of(directory, segment.path(), stats.position()));
                // Before the index file, which may fail on a full disk.
                view = repaired.with(new ClosedSegment(segment.path(), summary, stats.index()));
                manifestStale = true;
                directoryChanged = true;
                new IndexFile(summary, stats.index())
                        .write(directory.io, directory.index(segment.number()), this::forceFile);
                onIndexWritten(segment.path(), summary, stats.index());
                force();
            }
        }
    }

    private void onIndexWritten(Path path, SegmentSummary summary, SparseIndex index) {
        ClosedSegment segment = new ClosedSegment(path, summary, null);
        directory.cacheIndex(segment, index);
        view = view.with(segment);
    }

    /**
     * The first entry of each term, oldest first, starting at {@link #firstIndex} even if its term began earlier.
     * Entries that were corrupt when the log was opened may have {@link EntryId#UNKNOWN_TERM}.
     */
    public List<EntryId> terms() {
        return view.terms();
    }

    /** Every configuration entry in the segments, oldest first. */
    public List<ConfigurationAt> configurations() {
        return view.configurations();
    }

    /**
     * Reads verified entries from {@code fromIndex} on: at least one, up to {@code maxBytes}. May stop early at a
     * segment boundary or at corruption.
     *
     * @throws CorruptEntryException if the first entry is unreadable
     * @throws IOException if {@code fromIndex} is not in the segments, or the disk fails
     */
    public List<Entry> readFromIndex(long fromIndex, int maxBytes) throws IOException {
        ReadableSegment segment = segmentWith(fromIndex);
        try {
            return reader.fromIndex(segment, fromIndex, maxBytes);
        } catch (IOException unreadable) {
            throw reader.translateFailure(unreadable, fromIndex < firstIndex(), "entry " + fromIndex);
        }
    }

    /**
     * Like {@link #readFromIndex}, but starts at the entry that contains {@code offset}. Includes control entries;
     * empty at the log end.
     *
     * @throws CorruptEntryException if the first entry is unreadable
     * @throws IOException if {@code offset} is below the log start, or the disk fails
     */
    public StoredEntries readFromOffset(long offset, int maxBytes) throws IOException {
        return readFromOffset(offset, maxBytes, null);
    }

    /** As {@link dev.balsa.log.PartitionLog#readFromOffset(long, int, SendfileReads)}. */
    public StoredEntries readFromOffset(long offset, int maxBytes, @Nullable SendfileReads sendfile)
            throws IOException {
        LogView current = readable();
        if (offset >= current.end().nextOffset()) {
            return StoredEntries.NONE;
        }
        if (offset < current.prefix().startOffset()) {
            throw new IOException("offset " + offset + " is before the start of " + directory.path() + " at "
                    + current.prefix().startOffset());
        }
        try {
            return reader.fromOffset(current.segmentForOffset(offset), offset, maxBytes, sendfile);
        } catch (IOException unreadable) {
            throw reader.translateFailure(unreadable, offset < startOffset(), "offset " + offset);
        }
    }

    /**
     * Base offset of the first batch that ends after {@code fromOffset} and has a record with at least this timestamp,
     * or -1.
     */
    public long offsetForTimestamp(long timestampMs, long fromOffset) throws IOException {
        return reader.offsetForTimestamp(readable(), timestampMs, fromOffset);
    }

    /** As {@link dev.balsa.log.PartitionLog#verifySegment}. */
    public SegmentFiles verifySegment(long offset) throws IOException {
        LogView current = readable();
        if (current.size() == 0
                || offset < current.prefix().startOffset()
                || !(current.segmentForOffset(offset) instanceof ClosedSegment segment)) {
            throw new IOException("offset " + offset + " is in no closed segment of " + directory.path());
        }
        try {
            return new VerifiedSegment(directory, segment);
        } catch (IOException unreadable) {
            throw reader.translateFailure(unreadable, offset < startOffset(), "offset " + offset);
        }
    }

    /** Reads the header of an entry that is in the segments. */
    public EntryHeader entryHeader(long index) throws IOException {
        ReadableSegment segment = segmentWith(index);
        try {
            return reader.entryHeader(segment, index);
        } catch (IOException unreadable) {
            throw reader.translateFailure(unreadable, index < firstIndex(), "entry " + index);
        }
    }

    /** The largest timestamp in the segments that end after an offset, or -1. */
    public long maxTimestampMs(long fromOffset) {
        return view.maxTimestampMs(fromOffset);
    }

    /** The term of the record at an offset, or 0 if it is in no segment or the term is unknown. */
    public int termAtOffset(long offset) {
        return view.termAtOffset(offset);
    }

    /** Closes the log, and makes its files durable and free of any bytes after the last entry. */
    public void closeForKeeping() throws IOException {
        SegmentPosition end = end();
        close();
        for (String name : directory.io.list(directory.path())) {
            try (FileHandle file = directory.io.open(directory.path().resolve(name))) {
                if (end.segmentNumber() >= 0
                        && SegmentNames.number(name, SegmentNames.LOG_SUFFIX) == end.segmentNumber()) {
                    file.truncate(end.filePosition());
                }
                file.force();
            }
        }
        directory.io.syncDirectory(directory.path());
    }

    /** Releases the files; unsynced data may be lost. Reads in flight complete normally. */
    @Override
    public void close() throws IOException {
        while (!rolled.isEmpty()) {
            rolled.removeFirst().close();
        }
        if (active != null) {
            active.release();
        }
        directory.pool.unforced.forget(this);
        directory.close();
    }

    private void roll() throws IOException {
        ActiveSegment full = active;
        ActiveSegment next = ActiveSegment.create(
                directory,
                SegmentNames.next(view.end().segmentNumber(), view.end().nextOffset()),
                new SegmentHeader(group, view.end().prefix()));
        directoryChanged = true;
        List<ClosedSegment> segments = view.closed();
        if (full != null) {
            full.seal();
            rolled.addLast(full);
            segments = new ArrayList<>(segments);
            segments.add(full.closedView());
        }
        active = next;
        view = new LogView(segments, next.view(), next.end(), view.corruption());
    }

    /** Fsyncs a rolled segment and, unless it is corrupt, writes its index file. */
    private void finish(ActiveSegment segment) throws IOException {
        segment.force(this::forceFile);
        manifestStale = true;
        if (segment.isCorrupt()) {
            return;
        }
        SegmentSummary summary = segment.finalSummary();
        segment.writeIndex(summary, this::forceFile);
        directoryChanged = true;
        onIndexWritten(segment.path(), summary, segment.index());
    }

    private ReadableSegment segmentWith(long index) throws IOException {
        LogView current = readable();
        if (index <= current.prefix().previous().index()
                || index > current.end().lastIndex()) {
            throw new IOException("entry " + index + " is not in the segments of " + directory.path()
                    + ", which hold " + (current.prefix().previous().index() + 1) + " to "
                    + current.end().lastIndex());
        }
        return current.segmentForIndex(index);
    }

    private LogView readable() throws IOException {
        if (directory.isClosed()) {
            throw new IOException("the segments of " + directory.path() + " are closed");
        }
        return view;
    }

    private void requireUsable() throws IOException {
        readable();
        if (syncFailure != null) {
            throw new IOException(
                    "a sync of " + directory.path() + " failed before; restart after checking the disk", syncFailure);
        }
    }

    private void forceFile(FileHandle file) throws IOException {
        try {
            file.force();
            directory.onForced(file);
        } catch (IOException failed) {
            syncFailure = new SyncFailedException("a file of " + directory.path() + " cannot be synced", failed);
            throw syncFailure;
        }
    }

    private void forceDirectory() throws IOException {
        try {
            directory.io.syncDirectory(directory.path());
        } catch (IOException failed) {
            syncFailure = new SyncFailedException(directory.path() + " cannot be synced", failed);
            throw syncFailure;
        }
    }

    /**
     * Deletes the retired files. The manifest that omits them must be durable, so that recovery recognizes files that
     * reappear after a crash.
     *
     * @return whether the directory changed and needs a later fsync
     */
    private boolean deleteRetired() throws IOException {
        boolean isChanged = false;
        for (ClosedSegment segment = retired.peek(); segment != null; segment = retired.peek()) {
            directory.invalidateIndex(segment.path());
            directory.delete(segment.path());
            directory.delete(directory.index(segment.number()));
            retired.remove();
            isChanged = true;
        }
        return isChanged;
    }
}
