package dev.balsa.log.io;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.SymbolLookup;
import java.lang.invoke.MethodHandle;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.NoSuchElementException;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Maps files through libc, on Linux 5.14 or newer. The JDK cannot populate a mapping without the risk of SIGBUS, and
 * stops every thread to unmap one that several threads use. Thread-safe.
 */
final class FileMappings {
    private static final int O_RDONLY = 0;
    private static final int PROT_READ = 1;
    private static final int MAP_SHARED = 1;
    private static final long MAP_FAILED = -1;
    private static final int MADV_POPULATE_READ = 22;

    private final SymbolLookup symbols;

    /** Linked lazily, which saves time at startup. */
    private @Nullable Libc libc;

    private boolean supported;

    FileMappings(String osName, SymbolLookup symbols) {
        this.symbols = symbols;
        this.supported = osName.equals("Linux");
    }

    /** Implements {@link FileHandle#map}. */
    @Nullable
    MappedRange map(Path path, long position, int bytes) {
        Libc library = libc();
        int descriptor = library == null ? -1 : library.open(path);
        if (library == null || descriptor < 0) {
            return null;
        }
        Mapping mapping = null;
        try {
            int skippedBytes = (int) (position % library.pageBytes);
            long address = library.mmap(skippedBytes + (long) bytes, descriptor, position - skippedBytes);
            if (address == MAP_FAILED) {
                return null;
            }
            mapping = new Mapping(library, address, skippedBytes, bytes);
            // A read call fetches uncached data with fewer and larger requests than page faults do.
            if (mapping.isLastPageResident()) {
                // Java hides its descriptors. The path may name another file by now, but this link cannot.
                FileChannel channel = FileChannel.open(Path.of("/proc/self/fd/" + descriptor));
                mapping.channel = channel;
                if (position + bytes <= channel.size()) {
                    return mapping;
                }
            }
        } catch (IOException unavailable) {
            // No descriptor is free, or /proc is not mounted.
        } finally {
            library.close(descriptor);
        }
        if (mapping != null) {
            mapping.close();
        }
        return null;
    }

    private synchronized @Nullable Libc libc() {
        if (supported && libc == null) {
            try {
                Libc linked = new Libc(symbols);
                // The kernel checks the advice even for an empty range.
                supported = linked.populate(0, 0);
                libc = supported ? linked : null;
            } catch (NoSuchElementException | UnsupportedOperationException | IllegalCallerException unavailable) {
                // A function is missing, or the JVM has no linker or denies native access.
                supported = false;
            }
        }
        return libc;
    }

    private static final class Mapping implements MappedRange {
        private final Libc libc;
        private final long address;
        /** From the start of the first page to the start of the range. */
        private final int skippedBytes;

        private final int sizeBytes;
        private @Nullable FileChannel channel;
        private ByteBuffer populated = ByteBuffer.allocate(0);

        Mapping(Libc libc, long address, int skippedBytes, int sizeBytes) {
            this.libc = libc;
            this.address = address;
            this.skippedBytes = skippedBytes;
            this.sizeBytes = sizeBytes;
        }

        @Override
        @SuppressWarnings("restricted") // The size is within the mapping.
        public boolean populate(int bytes) {
            Objects.checkFromToIndex(0, bytes, sizeBytes);
            if (bytes > populated.capacity()) {
                long from = pageAt(populated.capacity());
                if (!libc.populate(from, address + skippedBytes + bytes - from)) {
                    return false;
                }
                populated = MemorySegment.ofAddress(address + skippedBytes)
                        .reinterpret(bytes)
                        .asReadOnly()
                        .asByteBuffer();
            }
            return true;
        }

        @Override
        public ByteBuffer bytes() {
            return populated.duplicate();
        }

        @Override
        public boolean isResident() {
            return libc.isResident(address, skippedBytes + (long) populated.capacity());
        }

        boolean isLastPageResident() {
            return libc.isResident(pageAt(sizeBytes - 1), 1);
        }

        private long pageAt(int at) {
            return (address + skippedBytes + at) & -libc.pageBytes;
        }

        @Override
        public FileChannel channel() {
            return Objects.requireNonNull(channel);
        }

        @Override
        public void close() {
            libc.munmap(address, skippedBytes + (long) sizeBytes);
            try {
                if (channel != null) {
                    channel.close();
                }
            } catch (IOException ignored) {
                // Nothing was written, and Linux frees the descriptor in any case.
            }
        }
    }

    private static final class Libc {
        final long pageBytes;
        private final MethodHandle open;
        private final MethodHandle close;
        private final MethodHandle mmap;
        private final MethodHandle munmap;
        private final MethodHandle madvise;
        private final MethodHandle mincore;

        Libc(SymbolLookup library) {
            open = link(library, "open", FunctionDescriptor.of(JAVA_INT, ADDRESS, JAVA_INT), 2);
            close = link(library, "close", FunctionDescriptor.of(JAVA_INT, JAVA_INT));
            mmap = link(
                    library,
                    "mmap",
                    FunctionDescriptor.of(JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_INT, JAVA_INT, JAVA_INT, JAVA_LONG));
            munmap = link(library, "munmap", FunctionDescriptor.of(JAVA_INT, JAVA_LONG, JAVA_LONG));
            madvise = link(library, "madvise", FunctionDescriptor.of(JAVA_INT, JAVA_LONG, JAVA_LONG, JAVA_INT));
            mincore = link(library, "mincore", FunctionDescriptor.of(JAVA_INT, JAVA_LONG, JAVA_LONG, ADDRESS));
            MethodHandle getpagesize = link(library, "getpagesize", FunctionDescriptor.of(JAVA_INT));
            pageBytes = call(() -> (int) getpagesize.invokeExact());
        }

        private static MethodHandle link(SymbolLookup library, String name, FunctionDescriptor type, int variadicAt) {
            return link(library, name, type, Linker.Option.firstVariadicArg(variadicAt));
        }

        @SuppressWarnings("restricted") // The signatures are those of 64-bit Linux.
        private static MethodHandle link(
                SymbolLookup library, String name, FunctionDescriptor type, Linker.Option... options) {
            return Linker.nativeLinker().downcallHandle(library.findOrThrow(name), type, options);
        }

        int open(Path path) {
            try (Arena arena = Arena.ofConfined()) {
                return (int) call(() -> (int) open.invokeExact(arena.allocateFrom(path.toString()), O_RDONLY));
            }
        }

        void close(int descriptor) {
            var _ = call(() -> (int) close.invokeExact(descriptor));
        }

        long mmap(long bytes, int descriptor, long position) {
            return call(() -> (long) mmap.invokeExact(0L, bytes, PROT_READ, MAP_SHARED, descriptor, position));
        }

        void munmap(long address, long bytes) {
            var _ = call(() -> (int) munmap.invokeExact(address, bytes));
        }

        boolean populate(long address, long bytes) {
            return call(() -> (int) madvise.invokeExact(address, bytes, MADV_POPULATE_READ)) == 0;
        }

        boolean isResident(long address, long bytes) {
            try (Arena arena = Arena.ofConfined()) {
                MemorySegment pages = arena.allocate(Math.ceilDiv(bytes, pageBytes));
                boolean isResident = call(() -> (int) mincore.invokeExact(address, bytes, pages)) == 0;
                for (long page = 0; isResident && page < pages.byteSize(); page++) {
                    isResident = (pages.get(JAVA_BYTE, page) & 1) != 0;
                }
                return isResident;
            }
        }

        @FunctionalInterface
        private interface Call {
            long invoke() throws Throwable;
        }

        private static long call(Call call) {
            try {
                return call.invoke();
            } catch (Throwable impossible) {
                throw new IllegalStateException("unexpected failure calling libc", impossible);
            }
        }
    }
}
