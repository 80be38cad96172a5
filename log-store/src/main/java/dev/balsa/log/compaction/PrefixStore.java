package dev.balsa.log.compaction;

import dev.balsa.log.CompactedFile;
import dev.balsa.log.CompactedLog;
import dev.balsa.log.CompactedPrefix;
import dev.balsa.log.CorruptRange;
import dev.balsa.log.entry.CorruptEntryException;
import dev.balsa.log.entry.StoredEntry;
import dev.balsa.log.io.FileHandle;
import dev.balsa.log.io.FileIo;
import dev.balsa.raft.RaftGroupId;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The files and the manifest of a compacted prefix, and their scrubbing. Holds no open files. */
public final class PrefixStore implements CompactedLog {
    private static final String NEXT_MANIFEST = PrefixManifest.NAME + ".next";

    private final FileIo io;
    private final Path directory;
    private final RaftGroupId group;
    private final Map<CompactedFile, String> corruptFiles = new ConcurrentHashMap<>(0);

    private final Queue<CompactedPrefix> pinned = new ConcurrentLinkedQueue<>();
    /** The names of replaced files that only a pin has kept. */
    private final Set<String> spared = new ConcurrentSkipListSet<>();

    private volatile PrefixManifest manifest = PrefixManifest.EMPTY;
    private volatile Runnable listener = () -> {};

    /** Scrubbing thread only. */
    private @Nullable PrefixScrub scrub;

    // Guarded by this.
    private long lastFileId;
    private boolean isDirectoryDurable;
    private boolean isClosed;

    /** False while the manifest on disk may list other files than the one in memory. */
    private boolean isManifestCertain = true;

    /** Creates an empty prefix without touching the disk. */
    public PrefixStore(FileIo io, Path directory, RaftGroupId group) {
        this.io = io;
        this.directory = directory;
        this.group = group;
    }

    /**
     * Opens an existing prefix. One without a readable manifest is empty, and its owner finds that records are missing.
     */
    public static PrefixStore open(FileIo io, Path directory, RaftGroupId group) throws IOException {
        PrefixStore log = new PrefixStore(io, directory, group);
        if (io.exists(log.manifestPath())) {
            log.load();
        }
        return log;
    }

    private synchronized void load() throws IOException {
        PrefixManifest found = PrefixManifest.read(io, manifestPath(), group);
        isManifestCertain = found != null;
        if (found != null) {
            // The previous process may have died between the rename and its sync.
            io.syncDirectory(directory);
            manifest = found;
            lastFileId =
                    found.files().stream().mapToLong(CompactedFile::id).max().orElse(0);
        }
    }

    public Path manifestPath() {
        return directory.resolve(PrefixManifest.NAME);
    }

    @Override
    public void setListener(Runnable onChange) {
        listener = onChange;
    }

    @Override
    public CompactedPrefix prefix() {
        return manifest.current();
    }

    @Override
    public long endOffset() {
        return manifest.current().endOffset();
    }

    @Override
    public CompactedPrefix incoming() {
        return manifest.incoming();
    }

    // Reading

    @Override
    public List<StoredEntry> read(long offset, int maxBytes) throws IOException {
        return onLatest(prefix -> read(prefix, offset, maxBytes));
    }

    @Override
    public List<StoredEntry> read(CompactedPrefix version, long offset, int maxBytes) throws IOException {
        CompactedFile file = version.fileFrom(offset);
        return file == null ? List.of() : withReader(file, reader -> reader.read(offset, maxBytes));
    }

    /**
     * Base offset of the first batch that ends after {@code fromOffset} and has at least this timestamp, or -1. Blocks.
     */
    public long offsetForTimestamp(long timestampMs, long fromOffset) throws IOException {
        return onLatest(prefix -> {
            for (CompactedFile file : prefix.files()) {
                if (file.nextOffset() > fromOffset && file.maxTimestampMs() >= timestampMs) {
                    long found = withReader(file, reader -> reader.offsetForTimestamp(timestampMs, fromOffset));
                    if (found >= 0) {
                        return found;
                    }
                }
            }
            return -1L;
        });
    }

    private interface Read<S, T> {
        T from(S source) throws IOException;
    }

    /** Repeats a read that lost its file to a concurrent commit. */
    private <T> T onLatest(Read<CompactedPrefix, T> read) throws IOException {
        while (true) {
            CompactedPrefix prefix = prefix();
            try {
                return read.from(prefix);
            } catch (IOException e) {
                if (prefix.equals(prefix())) {
                    throw e;
                }
            }
        }
    }

    private <T> T withReader(CompactedFile file, Read<CompactedFileReader, T> read) throws IOException {
        try (CompactedFileReader reader = new CompactedFileReader(io, directory, file)) {
            return read.from(reader);
        } catch (IOException e) {
            // Also for a transient error: the scrub that follows clears it.
            onVerified(file, e.toString());
            throw new CorruptEntryException(directory.resolve(file.name()), 0, e.toString());
        }
    }

    // Corruption

    /**
     * Verifies the next chunk and updates {@link #corruption}. A pass first rewrites the manifest if it is unreadable.
     * One thread only.
     *
     * @return the bytes read, 0 at the end of a pass
     */
    public long scrub(int maxBytes) throws IOException {
        if (endOffset() == 0) {
            return 0;
        }
        if (scrub == null) {
            if (!isManifestReadable()) {
                restoreManifest();
            }
            scrub = new PrefixScrub(io, directory);
        }
        long readBytes = scrub.step(prefix(), maxBytes, this::onVerified);
        if (readBytes == 0) {
            restartScrub();
        }
        return readBytes;
    }

    private boolean isManifestReadable() {
        try {
            return PrefixManifest.read(io, manifestPath(), group) != null;
        } catch (IOException e) {
            return false;
        }
    }

    private synchronized void restoreManifest() throws IOException {
        // The directory may be gone too.
        isDirectoryDurable = false;
        writeManifest(manifest);
    }

    /**
     * Adds the files that were deleted from outside to {@link #corruption}.
     *
     * @return whether the manifest is gone, which {@link #scrub} restores
     */
    public boolean findDeletedFiles() throws IOException {
        CompactedPrefix prefix = prefix();
        if (prefix.endOffset() == 0) {
            return false;
        }
        for (CompactedFile file : prefix.files()) {
            if (!io.exists(directory.resolve(file.name()))) {
                onVerified(file, "the file is missing");
            }
        }
        return !io.exists(manifestPath());
    }

    /** Restarts {@link #scrub} at the first file. */
    public void restartScrub() {
        scrub = null;
    }

    private void onVerified(CompactedFile file, @Nullable String problem) {
        boolean isChanged = problem == null
                ? corruptFiles.remove(file) != null
                : prefix().files().contains(file) && corruptFiles.putIfAbsent(file, problem) == null;
        // A commit may replace the file at any time.
        forgetReplacedFiles();
        if (isChanged) {
            listener.run();
        }
    }

    private void forgetReplacedFiles() {
        corruptFiles.keySet().removeIf(file -> !prefix().files().contains(file));
    }

    public boolean isCorrupt() {
        return !corruptFiles.isEmpty();
    }

    @Override
    public boolean isCorruptFrom(long offset) {
        return corruptFiles.keySet().stream().anyMatch(file -> file.nextOffset() > offset);
    }

    @Override
    public boolean isCorrupt(CompactedFile file) {
        return corruptFiles.containsKey(file);
    }

    /** One range without entries per file that failed verification. Such a file is replaced as a whole. */
    public List<CorruptRange> corruption() {
        List<CorruptRange> ranges = new ArrayList<>();
        for (CompactedFile file : corruptFiles.isEmpty() ? List.<CompactedFile>of() : prefix().files()) {
            String problem = corruptFiles.get(file);
            if (problem != null) {
                ranges.add(new CorruptRange(directory.resolve(file.name()), 0, file.sizeBytes(), 1, 0, problem));
            }
        }
        return ranges;
    }

    // Writing

    @Override
    public synchronized Writer newFile(long baseOffset, long minFreeBytes) throws IOException {
        prepareDirectory();
        return new CompactedFileWriter(io, directory, ++lastFileId, baseOffset, minFreeBytes);
    }

    @Override
    public synchronized void commit(CompactedPrefix current, CompactedPrefix incoming) throws IOException {
        if (current.endOffset() < endOffset()) {
            throw new IllegalArgumentException("the compacted prefix of " + group + " cannot shrink from " + endOffset()
                    + " to " + current.endOffset());
        }
        PrefixManifest next = new PrefixManifest(current, incoming);
        writeManifest(next);
        manifest = next;
        forgetReplacedFiles();
        listener.run();
        deleteUnlistedFiles();
    }

    private void writeManifest(PrefixManifest next) throws IOException {
        prepareDirectory();
        Path unfinished = directory.resolve(NEXT_MANIFEST);
        io.delete(unfinished);
        try (FileHandle file = io.create(unfinished)) {
            file.write(next.encode(group), 0);
            file.force();
        }
        // The names of the new files must be durable before a manifest that lists them.
        io.syncDirectory(directory);
        isManifestCertain = false;
        io.rename(unfinished, manifestPath());
        io.syncDirectory(directory);
        isManifestCertain = true;
    }

    @Override
    public synchronized void deleteUnlistedFiles() throws IOException {
        if (isClosed || !isManifestCertain) {
            return;
        }
        Set<String> listed = manifest.files().stream().map(CompactedFile::name).collect(Collectors.toSet());
        Set<String> pinnedNames = pinnedNames();
        for (String name : io.list(directory)) {
            if (!name.endsWith(CompactedFile.SUFFIX) || listed.contains(name)) {
                continue;
            }
            if (pinnedNames.contains(name)) {
                spared.add(name);
            } else {
                io.delete(directory.resolve(name));
            }
        }
        // A pin may have ended meanwhile.
        deleteUnpinnedFiles();
    }

    /** Returns the current version, and keeps its files until {@link #unpin}. Does not wait for a commit. */
    public CompactedPrefix pin() {
        while (true) {
            CompactedPrefix version = prefix();
            pinned.add(version);
            if (version.equals(prefix())) {
                return version;
            }
            unpin(version);
        }
    }

    public void unpin(CompactedPrefix version) {
        pinned.remove(version);
    }

    /** Deletes the replaced files whose pins have ended. A writer may be open. */
    public void deleteUnpinnedFiles() throws IOException {
        if (spared.isEmpty()) {
            return;
        }
        // Copied first, so that it has no file of a later pin.
        Set<String> names = new TreeSet<>(spared);
        names.removeAll(pinnedNames());
        for (String name : names) {
            io.delete(directory.resolve(name));
            spared.remove(name);
        }
    }

    private Set<String> pinnedNames() {
        return pinned.stream()
                .flatMap(version -> version.files().stream())
                .map(CompactedFile::name)
                .collect(Collectors.toSet());
    }

    /** The journal makes a replica durable, so its directory need not be yet. */
    private void prepareDirectory() throws IOException {
        if (isClosed) {
            throw new IOException("the compacted prefix of " + group + " is closed");
        }
        if (!isDirectoryDurable) {
            io.createDirectories(directory);
            Path topics = Objects.requireNonNull(directory.getParent());
            io.syncDirectory(topics);
            io.syncDirectory(Objects.requireNonNull(topics.getParent()));
            isDirectoryDurable = true;
        }
    }

    /** Waits for a commit in progress and rejects later changes, so that the directory can be deleted. */
    public synchronized void close() {
        isClosed = true;
    }
}
