package dev.balsa.log.io;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.SymbolLookup;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.NoSuchElementException;
import org.jspecify.annotations.Nullable;

/** Controls the Linux page cache through libc, since the JDK has no API for it. A no-op elsewhere. Thread-safe. */
final class PageCache implements ColdWindows.Pages {
    private static final int O_RDONLY = 0;
    private static final int POSIX_FADV_WILLNEED = 3;
    private static final int POSIX_FADV_DONTNEED = 4;
    private static final int SYNC_FILE_RANGE_WRITE = 2;

    /** Linux shortens a larger request to the device's read-ahead size, of which this is the default. */
    private static final long PREFETCH_BYTES = 128 << 10;

    final Evictions evictions = new Evictions();
    private final SymbolLookup symbols;

    /** Linked lazily, which saves 100 ms at startup. */
    private @Nullable Libc libc;

    private volatile boolean supported;

    PageCache() {
        this(
                System.getProperty("os.name", ""),
                name -> Linker.nativeLinker().defaultLookup().find(name));
    }

    PageCache(String osName, SymbolLookup symbols) {
        this.symbols = symbols;
        this.supported = osName.equals("Linux");
    }

    private static final class Libc {
        private final MethodHandle open;
        private final MethodHandle fadvise;
        private final MethodHandle syncFileRange;
        private final MethodHandle close;

        @SuppressWarnings("restricted") // The four functions take only integers and a path.
        Libc(SymbolLookup library) {
            Linker linker = Linker.nativeLinker();
            open = linker.downcallHandle(
                    library.findOrThrow("open"),
                    FunctionDescriptor.of(ValueLayout.JAVA_INT, ValueLayout.ADDRESS, ValueLayout.JAVA_INT),
                    Linker.Option.firstVariadicArg(2));
            // int f(int fd, off_t offset, off_t length, int flags)
            FunctionDescriptor onRange = FunctionDescriptor.of(
                    ValueLayout.JAVA_INT,
                    ValueLayout.JAVA_INT,
                    ValueLayout.JAVA_LONG,
                    ValueLayout.JAVA_LONG,
                    ValueLayout.JAVA_INT);
            fadvise = linker.downcallHandle(library.findOrThrow("posix_fadvise"), onRange);
            syncFileRange = linker.downcallHandle(library.findOrThrow("sync_file_range"), onRange);
            close = linker.downcallHandle(
                    library.findOrThrow("close"), FunctionDescriptor.of(ValueLayout.JAVA_INT, ValueLayout.JAVA_INT));
        }
    }

    /**
     * Evicts a file's clean pages. Errors are ignored.
     *
     * @param size the file size. A partial last page is kept, since appending to an uncached page must read it first
     */
    void drop(Path path, long size) {
        long bytes = size - size % FileIo.BLOCK_BYTES;
        if (bytes > 0) { // A length of 0 would mean the whole file.
            evict(path, 0, bytes);
        }
    }

    @Override
    public void evict(Path path, long position, long bytes) {
        // Before and after, since a range may be created and read in between.
        evictions.add(path, position, bytes);
        withDescriptor(path, (library, descriptor) -> {
            int unusedResult = (int) library.fadvise.invokeExact(descriptor, position, bytes, POSIX_FADV_DONTNEED);
        });
        evictions.add(path, position, bytes);
    }

    /** Implements {@link FileHandle#watch}. */
    @Nullable
    CachedRange watch(Path path, FileChannel channel, long position, int bytes) {
        return supported
                ? new Range(evictions, path, channel, position, bytes, evictions.count(path, position, bytes))
                : null;
    }

    private record Range(Evictions evictions, Path path, FileChannel channel, long position, int sizeBytes, int count)
            implements CachedRange {
        @Override
        public boolean wasEvicted() {
            return evictions.count(path, position, sizeBytes) != count;
        }

        /** The mapping is only for {@code mincore}, and is never accessed. */
        @Override
        public boolean isResident(int bytes) {
            try (Arena arena = Arena.ofConfined()) {
                // The JDK extends a shorter file. Only another program can shorten it after this check, and zeros
                // are then found to be corrupt like the missing bytes.
                return position + bytes <= channel.size()
                        && channel.map(FileChannel.MapMode.READ_ONLY, position, bytes, arena)
                                .isLoaded();
            } catch (IOException unknown) {
                return false;
            }
        }
    }

    @Override
    public void prefetch(Path path, long position, long bytes) {
        withDescriptor(path, (library, descriptor) -> {
            for (long at = position; at < position + bytes; at += PREFETCH_BYTES) {
                int unusedResult =
                        (int) library.fadvise.invokeExact(descriptor, at, PREFETCH_BYTES, POSIX_FADV_WILLNEED);
            }
        });
    }

    /** Maps through a read-only channel, since a writable one would extend a file that was truncated meanwhile. */
    @Override
    public boolean isCached(Path path, long position, long bytes) {
        if (!supported) {
            return true;
        }
        try (FileChannel channel = FileChannel.open(path);
                Arena arena = Arena.ofConfined()) {
            MemorySegment range = channel.map(FileChannel.MapMode.READ_ONLY, position, bytes, arena);
            // Two samples, since the kernel reclaims single pages. Its own read-ahead may have reached the first half.
            return range.asSlice(bytes - 1).isLoaded()
                    || range.asSlice(bytes * 3 / 4, 1).isLoaded();
        } catch (IOException unknown) {
            // The file is gone or shorter, cannot be mapped, or no descriptor is free.
            return true;
        }
    }

    /** Starts asynchronous writeback of a file's dirty pages. Only a hint; provides no durability. */
    void startWriteback(Path path) {
        withDescriptor(path, (library, descriptor) -> {
            int unusedResult = (int) library.syncFileRange.invokeExact(descriptor, 0L, 0L, SYNC_FILE_RANGE_WRITE);
        });
    }

    @FunctionalInterface
    private interface Call {
        void invoke(Libc library, int descriptor) throws Throwable;
    }

    /** Opens a second descriptor, since Java hides its own; the page cache is per file. */
    private void withDescriptor(Path path, Call call) {
        Libc library = libc();
        if (library == null) {
            return;
        }
        try (Arena arena = Arena.ofConfined()) {
            int descriptor = (int) library.open.invokeExact(arena.allocateFrom(path.toString()), O_RDONLY);
            if (descriptor >= 0) {
                call.invoke(library, descriptor);
                int unusedClose = (int) library.close.invokeExact(descriptor);
            }
        } catch (Throwable impossible) {
            throw new IllegalStateException("unexpected failure calling libc", impossible);
        }
    }

    private synchronized @Nullable Libc libc() {
        if (supported && libc == null) {
            try {
                libc = new Libc(symbols);
            } catch (NoSuchElementException | UnsupportedOperationException | IllegalCallerException unavailable) {
                // A function is missing, or the JVM has no linker or denies native access. The calls are only hints.
                supported = false;
            }
        }
        return libc;
    }
}
