package dev.balsa.cli.local;

import dev.balsa.broker.objectstore.ObjectKeys;
import dev.balsa.log.io.FileIo;
import dev.balsa.log.io.NioFileIo;
import java.io.IOException;
import java.net.URL;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;

/** The default object store of a local cluster, in the cluster's directory. */
record LocalStore(Path clusterDirectory) {
    static final String OPTION_PREFIX = "object.store.";
    static final String URL = OPTION_PREFIX + "url";

    Path directory() {
        return clusterDirectory.resolve("objects");
    }

    /** Returns the options of a new cluster, with this store unless they name another or none. */
    Map<String, String> provide(Map<String, String> configs) throws IOException {
        Map<String, String> options = new LinkedHashMap<>(configs);
        if (!options.containsKey(URL)) {
            options.put(
                    URL, "file:" + Files.createDirectories(directory()).toUri().getRawPath());
        }
        return options;
    }

    /** Deletes the store, unless it has a backup, another cluster's objects or unknown files. */
    void purge() throws IOException {
        FileIo files = new NioFileIo();
        if (Set.of(".tmp", "clusters").containsAll(files.list(directory()))
                && files.list(directory().resolve(ObjectKeys.CLUSTERS)).size() <= 1) {
            Directories.delete(directory());
        }
    }
}
