package dev.balsa.common.tls;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * A value that is derived from small files and follows their changes. It compares contents, since modification times
 * miss quick replacements and swapped symbolic links. Thread-safe.
 *
 * @param <T> the value
 */
public final class Reloadable<T> {
    /**
     * Reads the files.
     *
     * @param <T> the value
     */
    @FunctionalInterface
    public interface Loader<T> {
        T load() throws IOException;
    }

    private final List<Path> files;
    private final Loader<T> loader;
    private List<String> contents;
    private volatile T value;

    /** @throws IOException from the first load */
    public Reloadable(List<Path> files, Loader<T> loader) throws IOException {
        this.files = List.copyOf(files);
        this.loader = loader;
        // Read before loading, so that a change in between causes another load.
        contents = read(this.files);
        value = loader.load();
    }

    /** Returns the latest value that loaded. Never blocks. */
    public T get() {
        return value;
    }

    /**
     * Loads the value again if a file has changed since the last successful load.
     *
     * @return whether the value was replaced
     * @throws IOException if loading fails, which keeps the previous value
     */
    public synchronized boolean reload() throws IOException {
        List<String> current = read(files);
        if (current.equals(contents)) {
            return false;
        }
        value = loader.load();
        contents = current;
        return true;
    }

    private static List<String> read(List<Path> files) throws IOException {
        List<String> contents = new ArrayList<>();
        for (Path file : files) {
            // The loader reports a missing file, since it knows the file's purpose.
            boolean isReadable = Files.isReadable(file) && !Files.isDirectory(file);
            contents.add(isReadable ? Files.readString(file, StandardCharsets.ISO_8859_1) : "");
        }
        return contents;
    }
}
