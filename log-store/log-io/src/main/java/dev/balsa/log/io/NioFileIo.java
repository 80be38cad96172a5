package dev.balsa.log.io;

import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.DirectoryStream;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** The real file system, accessed through {@link FileChannel}. Thread-safe; one instance per process is enough. */
public final class NioFileIo implements FileIo {
    private static final Path LIMITS = Path.of("/proc/self/limits");
    private static final String OPEN_FILES = "Max open files";

    private static final Duration DESCRIPTOR_TIMEOUT = Duration.ofSeconds(30);

    private final Set<Path> locked = ConcurrentHashMap.newKeySet();
    /** Finding a file system reads the mount table, which needs a descriptor. Measuring it does not. */
    private final Map<Path, FileStore> fileSystems = new ConcurrentHashMap<>();

    private final PageCache cache;
    private final ColdWindows windows;
    private final @Nullable OpenOption directIo;

    /** Uses direct I/O and page cache control if the platform has them, and buffered I/O otherwise. */
    public NioFileIo() {
        this(new PageCache(), findDirectIoOption());
    }

    NioFileIo(PageCache cache, @Nullable OpenOption directIo) {
        this.cache = cache;
        this.windows = new ColdWindows(cache);
        this.directIo = directIo;
    }

    @Override
    public FileHandle create(Path path) throws IOException {
        return openChannel(path, StandardOpenOption.CREATE_NEW, StandardOpenOption.READ, StandardOpenOption.WRITE);
    }

    @Override
    public FileHandle open(Path path) throws IOException {
        return openChannel(path, StandardOpenOption.READ, StandardOpenOption.WRITE);
    }

    @Override
    public FileHandle openForReading(Path path) throws IOException {
        return openChannel(path, StandardOpenOption.READ);
    }

    @Override
    public FileHandle openDirect(Path path) throws IOException {
        try {
            if (directIo != null && BLOCK_BYTES % Files.getFileStore(path).getBlockSize() == 0) {
                return new DirectFileHandle(
                        openChannel(path, StandardOpenOption.WRITE, directIo),
                        () -> open(path),
                        () -> cache.evictions.add(path));
            }
        } catch (IOException | UnsupportedOperationException unsupported) {
            // Some file systems lack direct I/O or report no block size, and the mount table may be unreadable. Any
            // other error recurs below.
        }
        return open(path);
    }

    /** Finds the JDK's O_DIRECT option by reflection, since javac warns about direct use and other JDKs may lack it. */
    private static @Nullable OpenOption findDirectIoOption() {
        try {
            for (Object option :
                    Class.forName("com.sun.nio.file.ExtendedOpenOption").getEnumConstants()) {
                if (option instanceof OpenOption open && option.toString().equals("DIRECT")) {
                    return open;
                }
            }
            return null;
        } catch (ClassNotFoundException anotherJdk) {
            return null;
        }
    }

    private FileHandle openChannel(Path path, OpenOption... options) throws IOException {
        return new NioFileHandle(openWaiting(path, options), path, cache, windows);
    }

    private static FileChannel openWaiting(Path path, OpenOption... options) throws IOException {
        return DescriptorShortage.await(DESCRIPTOR_TIMEOUT, () -> FileChannel.open(path, options));
    }

    @Override
    public boolean exists(Path path) {
        return Files.exists(path, LinkOption.NOFOLLOW_LINKS);
    }

    @Override
    @SuppressWarnings("StreamResourceLeak") // The stream that the lambda returns is closed here.
    public List<String> list(Path directory) throws IOException {
        List<String> names = new ArrayList<>();
        try (DirectoryStream<Path> entries =
                DescriptorShortage.await(DESCRIPTOR_TIMEOUT, () -> Files.newDirectoryStream(directory))) {
            for (Path entry : entries) {
                names.add(entry.getFileName().toString());
            }
        } catch (NoSuchFileException missing) {
            return List.of();
        }
        Collections.sort(names);
        return names;
    }

    @Override
    public void createDirectories(Path directory) throws IOException {
        Files.createDirectories(directory);
    }

    @Override
    public void createPrivateDirectory(Path directory) throws IOException {
        try {
            Files.createDirectory(
                    directory, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
        } catch (FileAlreadyExistsException e) {
            if (Files.isRegularFile(directory)) {
                throw e;
            }
        }
    }

    @Override
    public boolean isDirectory(Path path) {
        return Files.isDirectory(path);
    }

    @Override
    public void rename(Path from, Path to) throws IOException {
        Files.move(from, to, StandardCopyOption.ATOMIC_MOVE);
    }

    @Override
    public void delete(Path path) throws IOException {
        Files.deleteIfExists(path);
    }

    @Override
    public void syncDirectory(Path directory) throws IOException {
        // Java opens directories only for reading, which is enough for fsync on Linux.
        try (FileChannel channel = openWaiting(directory, StandardOpenOption.READ)) {
            force(directory, channel);
        }
    }

    private static void force(Path directory, FileChannel channel) throws IOException {
        try {
            channel.force(true);
        } catch (IOException e) {
            throw new SyncFailedException(directory + " cannot be synced", e);
        }
    }

    @Override
    public long maxOpenFiles() throws IOException {
        if (!Files.exists(LIMITS)) {
            return Long.MAX_VALUE;
        }
        for (String line : Files.readAllLines(LIMITS)) {
            if (line.startsWith(OPEN_FILES)) {
                String soft = line.substring(OPEN_FILES.length()).strip().split("\\s+", 2)[0];
                return soft.equals("unlimited") ? Long.MAX_VALUE : Long.parseLong(soft);
            }
        }
        return Long.MAX_VALUE;
    }

    @Override
    public long usableBytes(Path directory) throws IOException {
        return fileSystem(directory).getUsableSpace();
    }

    @Override
    public long totalBytes(Path directory) throws IOException {
        return fileSystem(directory).getTotalSpace();
    }

    private FileStore fileSystem(Path directory) throws IOException {
        FileStore known = fileSystems.get(directory);
        if (known == null) {
            known = Files.getFileStore(directory);
            fileSystems.put(directory, known);
        }
        return known;
    }

    @Override
    public @Nullable Closeable tryLock(Path path) throws IOException {
        Path key = path.toAbsolutePath().normalize();
        // Closing any descriptor of a file releases all of the process's locks on it, so a second attempt must fail
        // before it opens the file.
        if (!locked.add(key)) {
            return null;
        }
        FileChannel channel = null;
        FileLock lock = null;
        try {
            channel = FileChannel.open(path, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
            lock = channel.tryLock();
        } catch (OverlappingFileLockException heldByThisProcess) {
            lock = null;
        } finally {
            if (lock == null) {
                locked.remove(key);
                if (channel != null) {
                    channel.close();
                }
            }
        }
        if (lock == null || channel == null) {
            return null;
        }
        FileChannel holder = channel;
        return () -> {
            holder.close();
            locked.remove(key);
        };
    }

    @Override
    public void manageColdReads() {
        // The heap follows the memory of the machine or container.
        windows.setBudget(Runtime.getRuntime().maxMemory() / 4);
    }
}
