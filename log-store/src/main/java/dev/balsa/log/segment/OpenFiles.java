package dev.balsa.log.segment;

import dev.balsa.log.io.FileHandle;
import dev.balsa.log.io.FileIo;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.SequencedSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A bounded LRU cache of open files, shared through leases. An evicted or invalidated file is closed only when it has
 * no lease, so a reader never sees it close. Thread-safe.
 */
final class OpenFiles {
    private final FileIo io;
    private final int maxOpen;

    private record Key(SegmentDirectory owner, Path path, boolean isDirect) {}

    private final Map<Key, OpenFile> files = new HashMap<>();
    /** Lets a log close without visiting the files of all others. */
    private final Map<SegmentDirectory, Set<OpenFile>> byOwner = new HashMap<>();
    /** The cached files without a lease, least recently used first. */
    private final SequencedSet<OpenFile> idle = new LinkedHashSet<>();
    /** Those of them that are no active segment. They go first, so that a scan of old segments displaces only these. */
    private final SequencedSet<OpenFile> idleInactive = new LinkedHashSet<>();

    OpenFiles(FileIo io, int maxOpen) {
        this.io = io;
        this.maxOpen = maxOpen;
    }

    /** Keeps a file open until the lease is closed. */
    final class Lease implements Closeable {
        private final OpenFile file;
        private boolean ended;

        private Lease(OpenFile file) {
            this.file = file;
        }

        FileHandle handle() {
            return file.handle;
        }

        @Override
        public void close() throws IOException {
            List<FileHandle> unused;
            synchronized (files) {
                if (ended) {
                    return;
                }
                ended = true;
                file.leases--;
                unused = file.leases > 0 ? List.of() : onReleased(file);
            }
            closeAll(unused);
        }
    }

    private static final class OpenFile {
        final Key key;
        final FileHandle handle;
        int leases;
        boolean invalidated;

        OpenFile(Key key, FileHandle handle) {
            this.key = key;
            this.handle = handle;
        }
    }

    /** Opens an existing file, or uses it if it is open already. */
    Lease lease(SegmentDirectory owner, Path path) throws IOException {
        Key key = new Key(owner, path, /* isDirect= */ false);
        Lease cached = leaseCached(key);
        // Opened outside the lock: one slow disk access must not stop every reader.
        return cached != null ? cached : add(key, io.open(path));
    }

    /** As {@link #lease}, for a second descriptor that writes with direct I/O. */
    Lease leaseDirect(SegmentDirectory owner, Path path) throws IOException {
        Key key = new Key(owner, path, /* isDirect= */ true);
        Lease cached = leaseCached(key);
        return cached != null ? cached : add(key, io.openDirect(path));
    }

    /** Creates a file that must not exist. */
    Lease create(SegmentDirectory owner, Path path) throws IOException {
        invalidate(owner, path);
        return add(new Key(owner, path, /* isDirect= */ false), io.create(path));
    }

    /** Must be called before a file is deleted or replaced, since its name will then refer to another file. */
    void invalidate(SegmentDirectory owner, Path path) throws IOException {
        invalidate(new Key(owner, path, /* isDirect= */ false));
        invalidateDirect(owner, path);
    }

    /** Releases only the descriptor for direct I/O. */
    void invalidateDirect(SegmentDirectory owner, Path path) throws IOException {
        invalidate(new Key(owner, path, /* isDirect= */ true));
    }

    private void invalidate(Key key) throws IOException {
        List<FileHandle> unused = new ArrayList<>();
        synchronized (files) {
            OpenFile file = files.get(key);
            if (file != null) {
                invalidate(file, unused);
            }
        }
        closeAll(unused);
    }

    /** Invalidates every file of a log. */
    void invalidateAll(SegmentDirectory owner) throws IOException {
        List<FileHandle> unused = new ArrayList<>();
        synchronized (files) {
            List.copyOf(byOwner.getOrDefault(owner, Set.of())).forEach(file -> invalidate(file, unused));
        }
        closeAll(unused);
    }

    void close() throws IOException {
        List<FileHandle> unused = new ArrayList<>();
        synchronized (files) {
            List.copyOf(files.values()).forEach(file -> invalidate(file, unused));
        }
        closeAll(unused);
    }

    private @Nullable Lease leaseCached(Key key) {
        synchronized (files) {
            OpenFile file = files.get(key);
            if (file == null) {
                return null;
            }
            return acquire(file);
        }
    }

    private Lease add(Key key, FileHandle opened) throws IOException {
        List<FileHandle> unused;
        Lease lease;
        synchronized (files) {
            OpenFile file = files.get(key);
            boolean first = file == null;
            if (file == null) {
                file = new OpenFile(key, opened);
                files.put(key, file);
                byOwner.computeIfAbsent(key.owner, _ -> new LinkedHashSet<>()).add(file);
            }
            lease = acquire(file);
            unused = first ? evict() : List.of(opened);
        }
        closeAll(unused);
        return lease;
    }

    private Lease acquire(OpenFile file) {
        if (file.leases++ == 0) {
            idle.remove(file);
            idleInactive.remove(file);
        }
        return new Lease(file);
    }

    private List<FileHandle> onReleased(OpenFile file) {
        if (file.invalidated) {
            return List.of(file.handle);
        }
        idle.add(file);
        if (!file.key.path.equals(file.key.owner.activePath)) {
            idleInactive.add(file);
        }
        return evict();
    }

    private List<FileHandle> evict() {
        List<FileHandle> unused = new ArrayList<>();
        while (files.size() > maxOpen && !idle.isEmpty()) {
            invalidate((idleInactive.isEmpty() ? idle : idleInactive).getFirst(), unused);
        }
        return unused;
    }

    private void invalidate(OpenFile file, List<FileHandle> unused) {
        file.invalidated = true;
        files.remove(file.key);
        byOwner.computeIfPresent(file.key.owner, (_, owned) -> owned.remove(file) && owned.isEmpty() ? null : owned);
        if (file.leases == 0) {
            idle.remove(file);
            idleInactive.remove(file);
            unused.add(file.handle);
        }
    }

    private static void closeAll(List<FileHandle> unused) throws IOException {
        for (FileHandle handle : unused) {
            handle.close();
        }
    }
}
