package dev.balsa.broker.server;

import dev.balsa.broker.config.ConfigException;
import dev.balsa.log.io.FileIo;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/** The file that keeps a decommissioned data directory from starting again, even if it cannot reach the cluster. */
public final class DecommissionMarker {

    /** An empty file in the first data directory. */
    public static final String FILE = "balsa.decommissioned";

    private DecommissionMarker() {}

    static void write(FileIo files, Path directory) throws IOException {
        files.create(directory.resolve(FILE)).close();
        files.syncDirectory(directory);
    }

    static void checkAbsent(FileIo files, List<Path> directories) throws IOException, ConfigException {
        for (Path directory : directories) {
            if (files.exists(directory.resolve(FILE))) {
                throw rejection(directories);
            }
        }
    }

    static ConfigException rejection(List<Path> directories) {
        return new ConfigException(
                "this broker was decommissioned and cannot rejoin with its old data; to add it as a new broker, empty "
                        + directories + " and start it again");
    }
}
