package dev.balsa.cli.local;

import dev.balsa.broker.objectstore.ObjectKeys;
import dev.balsa.log.io.FileIo;
import dev.balsa.log.io.NioFileIo;
import java.io.IOException;
import java.net.URL;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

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
        List<String> clusters = files.list(directory().resolve(ObjectKeys.CLUSTERS));
        if (Set.of(".tmp", "clusters", "backup-copies").containsAll(files.list(directory()))
                && clusters.size() <= 1
                && !hasManifestCopies(clusters)) {
            Directories.delete(directory());
        }
    }

    /** The marker that ends a cluster's listing of manifests outlasts its backups, so it does not count. */
    private boolean hasManifestCopies(List<String> clusters) throws IOException {
        Path copies = directory().resolve(ObjectKeys.MANIFEST_COPIES);
        if (Files.notExists(copies)) {
            return false;
        }
        List<Path> markers = clusters.stream()
                .map(id -> directory().resolve(new ObjectKeys(id).endOfManifests()))
                .toList();
        try (Stream<Path> paths = Files.walk(copies)) {
            return paths.anyMatch(
                    path -> !Files.isDirectory(path, LinkOption.NOFOLLOW_LINKS) && !markers.contains(path));
        }
    }
}
