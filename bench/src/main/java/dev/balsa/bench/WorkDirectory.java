package dev.balsa.bench;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.stream.Stream;

/** The data directory of one benchmark run. It can reach gigabytes, so it is deleted even if the run fails. */
public record WorkDirectory(Path path) implements AutoCloseable {
    /** Creates a temporary directory with the given name prefix. */
    public static WorkDirectory temporary(String name) throws IOException {
        return new WorkDirectory(Files.createTempDirectory(name).toAbsolutePath());
    }

    /** Deletes the directory recursively, if it exists. All writers must have stopped. */
    @Override
    public void close() throws IOException {
        if (Files.exists(path)) {
            try (Stream<Path> files = Files.walk(path)) {
                for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                    Files.delete(file);
                }
            }
        }
    }
}
