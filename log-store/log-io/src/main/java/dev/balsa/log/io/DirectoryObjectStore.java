package dev.balsa.log.io;

import dev.balsa.log.io.ObjectStoreException.Kind;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.function.LongSupplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Keeps each object in a file below a directory, which processes of one user may share. An object appears atomically,
 * and is durable when its call returns. The root is never created, because its file system may not be mounted.
 */
public final class DirectoryObjectStore implements ObjectStore {
    private static final Pattern TEMPORARY_NAME = Pattern.compile("(\\d{1,18})-\\p{XDigit}+");
    private static final Duration TEMPORARY_LIFETIME = Duration.ofDays(1);
    private static final int BUFFER_BYTES = 256 << 10;

    /** One large fsync would delay those of a journal on the same device. */
    private static final int SYNC_BYTES = 2 << 20;

    private static final int MAX_RENAME_ATTEMPTS = 10;

    /** More than the reserve of a broker, which rejects records below that. */
    private static final long MIN_SPARED_BYTES = 128 << 20;

    private static final long MAX_SPARED_BYTES = 10L << 30;

    private interface Source {
        int read(ByteBuffer target, long position) throws IOException;
    }

    private final FileIo files;
    private final Path root;
    private final Path temporaries;
    private final InstantSource clock;
    private final LongSupplier random;

    /** @param random thread-safe; names temporary files */
    public DirectoryObjectStore(FileIo files, Path root, InstantSource clock, LongSupplier random) {
        this.files = files;
        this.root = root;
        this.temporaries = root.resolve(".tmp");
        this.clock = clock;
        this.random = random;
    }

    @Override
    public void put(String key, long sizeBytes, Content content) throws IOException {
        try (InputStream in = content.open()) {
            try {
                write(path(key), sizeBytes, (target, _) -> readContent(in, target));
            } catch (UncheckedIOException e) {
                throw Objects.requireNonNull(e.getCause());
            } catch (IOException e) {
                throw failure(e);
            }
        }
    }

    private static int readContent(InputStream in, ByteBuffer target) {
        try {
            return in.readNBytes(target.array(), target.arrayOffset(), target.limit());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public byte[] get(String key, long position, int length) throws IOException {
        try (FileHandle file = open(key)) {
            byte[] bytes = new byte[Math.clamp(file.size() - position, 0, length)];
            for (int done = 0; done < bytes.length; done += BUFFER_BYTES) {
                int part = Math.min(BUFFER_BYTES, bytes.length - done);
                if (file.read(ByteBuffer.wrap(bytes, done, part), position + done) < part) {
                    throw new EOFException(key + " was truncated during a read");
                }
            }
            return bytes;
        } catch (IOException e) {
            throw failure(e);
        }
    }

    @Override
    public OptionalLong head(String key) throws IOException {
        try (FileHandle file = files.openForReading(path(key))) {
            return OptionalLong.of(file.size());
        } catch (NoSuchFileException e) {
            requireRoot();
            return OptionalLong.empty();
        } catch (IOException e) {
            throw failure(e);
        }
    }

    @Override
    public void copy(String fromKey, String toKey) throws IOException {
        try (FileHandle from = open(fromKey)) {
            write(path(toKey), from.size(), from::read);
        } catch (IOException e) {
            throw failure(e);
        }
    }

    @Override
    public Page list(String prefix, String token) throws IOException {
        List<Listed> found = new ArrayList<>();
        try {
            collect(prefix, token, found);
        } catch (IOException e) {
            throw failure(e);
        }
        requireRoot();
        return new Page(
                found, found.size() < PAGE_OBJECTS ? "" : found.getLast().key());
    }

    /** Walks the tree in the order of names, from after {@code lastKey} until the page is full. */
    private void collect(String prefix, String lastKey, List<Listed> found) throws IOException {
        String firstName =
                lastKey.startsWith(prefix) ? lastKey.substring(prefix.length()).split("/", 2)[0] : "";
        for (String name : files.list(path(prefix.substring(0, prefix.length() - 1)))) {
            String key = prefix + name;
            if (found.size() == PAGE_OBJECTS) {
                return;
            } else if (name.compareTo(firstName) < 0 || key.equals(lastKey) || !ObjectStore.isKey(key)) {
                continue;
            }
            if (files.isDirectory(path(key))) {
                collect(key + "/", lastKey, found);
            } else {
                head(key).ifPresent(size -> found.add(new Listed(key, size)));
            }
        }
    }

    @Override
    public void delete(String key) throws IOException {
        try {
            for (Path path = path(key); !path.equals(root) && deleteUnlessUsed(path); path = parent(path)) {
                syncIfPresent(parent(path));
            }
        } catch (IOException e) {
            throw failure(e);
        }
        requireRoot();
    }

    /** Leaves 5 % of the file system, since it may also hold a broker's data. */
    @Override
    public long spareBytes() throws IOException {
        try {
            long sparedBytes = Math.clamp(files.totalBytes(root) / 20, MIN_SPARED_BYTES, MAX_SPARED_BYTES);
            return Math.max(0, files.usableBytes(root) - sparedBytes);
        } catch (IOException e) {
            throw failure(e);
        }
    }

    private boolean deleteUnlessUsed(Path path) throws IOException {
        try {
            files.delete(path);
            return true;
        } catch (DirectoryNotEmptyException e) {
            return false;
        }
    }

    private void syncIfPresent(Path directory) throws IOException {
        try {
            files.syncDirectory(directory);
        } catch (NoSuchFileException removedAsEmpty) {
            requireRoot();
        }
    }

    private void write(Path path, long sizeBytes, Source source) throws IOException {
        createDirectories(temporaries);
        deleteStaleTemporaries();
        Path temporary = temporaries.resolve(clock.millis() + "-" + Long.toHexString(random.getAsLong()));
        try {
            try (FileHandle file = files.create(temporary)) {
                transfer(source, sizeBytes, file);
            }
            rename(temporary, path);
        } finally {
            files.delete(temporary);
        }
        // Another process may have created any of the directories, and not synced it yet.
        for (Path child = path; !child.equals(root); child = parent(child)) {
            syncIfPresent(parent(child));
        }
    }

    private static void transfer(Source source, long sizeBytes, FileHandle file) throws IOException {
        ByteBuffer buffer = ByteBuffer.allocate((int) Math.min(BUFFER_BYTES, sizeBytes));
        for (long position = 0; position < sizeBytes; position += BUFFER_BYTES) {
            if (position > 0 && position % SYNC_BYTES == 0) {
                file.force();
            }
            int part = (int) Math.min(BUFFER_BYTES, sizeBytes - position);
            if (source.read(buffer.clear().limit(part), position) < part) {
                throw new EOFException("the content is shorter than " + sizeBytes + " bytes");
            }
            file.write(buffer.rewind(), position);
        }
        file.force();
    }

    /** Retries, because a concurrent deletion removes directories while they are empty. */
    private void rename(Path temporary, Path path) throws IOException {
        for (int attempt = 1; ; attempt++) {
            try {
                createDirectories(parent(path));
                files.rename(temporary, path);
                return;
            } catch (NoSuchFileException e) {
                if (attempt == MAX_RENAME_ATTEMPTS) {
                    throw e;
                }
            }
        }
    }

    private void createDirectories(Path directory) throws IOException {
        if (directory.equals(root)) {
            requireRoot();
        } else if (!files.isDirectory(directory)) {
            createDirectories(parent(directory));
            files.createPrivateDirectory(directory);
        }
    }

    /** With a wrong clock this can fail another process's upload, which is then repeated. */
    private void deleteStaleTemporaries() throws IOException {
        for (String name : files.list(temporaries)) {
            Matcher parts = TEMPORARY_NAME.matcher(name);
            if (parts.matches() && clock.millis() - Long.parseLong(parts.group(1)) > TEMPORARY_LIFETIME.toMillis()) {
                files.delete(temporaries.resolve(name));
            }
        }
    }

    private FileHandle open(String key) throws IOException {
        try {
            return files.openForReading(path(key));
        } catch (NoSuchFileException e) {
            throw ObjectStoreException.notFound(key);
        }
    }

    private Path path(String key) {
        return root.resolve(ObjectStore.requireKey(key));
    }

    private static Path parent(Path path) {
        return Objects.requireNonNull(path.getParent());
    }

    private void requireRoot() throws ObjectStoreException {
        if (!files.isDirectory(root)) {
            throw new ObjectStoreException(
                    Kind.MISCONFIGURED,
                    "the object store's directory " + root
                            + " is missing or not accessible; create or mount it, or correct object.store.url");
        }
    }

    private ObjectStoreException failure(IOException cause) throws ObjectStoreException {
        requireRoot();
        return switch (cause) {
            case ObjectStoreException known -> known;
            case AccessDeniedException denied ->
                new ObjectStoreException(
                        Kind.MISCONFIGURED,
                        "access to " + denied.getFile() + " is denied; run all brokers as the user that owns " + root,
                        cause);
            default ->
                new ObjectStoreException(
                        Kind.UNAVAILABLE, "the object store's directory " + root + " failed: " + cause, cause);
        };
    }
}
