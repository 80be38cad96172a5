package dev.balsa.broker.replication.store;

import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;
import org.rocksdb.NativeLibraryLoader;
import org.rocksdb.RocksDB;
import org.rocksdb.util.Environment;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Loads the RocksDB native library, extracting it from its jar unless it is on the library path. */
public final class RocksLibrary {
    private static final Logger LOG = LoggerFactory.getLogger(RocksLibrary.class);
    private static final String FILE_NAME = Environment.getJniLibraryFileName("rocksdb");

    private RocksLibrary() {}

    /** @param onDisk tried before the temporary directory, which may be a tmpfs that keeps the library in memory */
    static synchronized void load(@Nullable Path onDisk) throws IOException {
        if (!isInstalled() && (onDisk == null || !tryLoadFromJar(onDisk))) {
            loadFromJar(Files.createTempDirectory("balsa-rocksdb"));
        }
        RocksDB.loadLibrary();
    }

    private static boolean isInstalled() {
        return Arrays.stream(System.getProperty("java.library.path", "").split(File.pathSeparator, -1))
                .anyMatch(directory -> Files.exists(Path.of(directory, FILE_NAME)));
    }

    private static boolean tryLoadFromJar(Path parent) {
        try {
            loadFromJar(Files.createDirectories(parent.resolve("library")));
            return true;
        } catch (IOException | RuntimeException | UnsatisfiedLinkError e) {
            LOG.info(
                    "Cannot load the RocksDB library from {}, so the temporary directory is used: {}",
                    parent,
                    e.toString());
            return false;
        }
    }

    /**
     * Deletes the extracted file right after loading it. Deleting on exit would leak 17 MB whenever a broker is killed.
     */
    private static void loadFromJar(Path tempDirectory) throws IOException {
        try {
            NativeLibraryLoader.getInstance().loadLibrary(tempDirectory.toString());
        } finally {
            Files.deleteIfExists(tempDirectory.resolve(FILE_NAME));
            Files.delete(tempDirectory);
        }
    }

    /**
     * Extracts this platform's library. A process with the directory on its {@code java.library.path} skips the 17 MB
     * extraction at startup.
     *
     * @throws IOException if the platform is unsupported or the write fails
     */
    public static void extractTo(Path directory) throws IOException {
        try (InputStream library = RocksDB.class.getClassLoader().getResourceAsStream(FILE_NAME)) {
            if (library == null) {
                throw new IOException("RocksDB has no " + FILE_NAME);
            }
            Files.createDirectories(directory);
            Path unfinished = directory.resolve(FILE_NAME + ".new");
            Files.copy(library, unfinished, StandardCopyOption.REPLACE_EXISTING);
            Files.move(unfinished, directory.resolve(FILE_NAME), StandardCopyOption.ATOMIC_MOVE);
        }
    }
}
