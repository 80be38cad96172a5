package dev.balsa.cli;

import dev.balsa.client.config.SecurityOptions;
import dev.balsa.client.config.SecurityRules;
import java.io.IOException;
import java.io.Reader;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Properties;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** A properties file with the address of a cluster and any other client options. {@link Profiles} locates it. */
public final class Profile {
    /** Holds the CA and certificates of a secure local cluster, below its directory. */
    public static final String SECURITY_DIRECTORY = "security";

    private static final String BOOTSTRAP = "bootstrap.servers";
    private static final String CLUSTER_DIR = "cluster.dir";

    private final Path file;
    private final Properties values;

    private Profile(Path file, Properties values) {
        this.file = file;
        this.values = values;
    }

    /** Loads the profile that {@code balsa up} writes; a missing file yields an empty one. */
    public static Profile load(Map<String, String> environment) throws IOException {
        return load(new Profiles(environment).localFile());
    }

    static Profile load(Path file) throws IOException {
        Properties values = new Properties();
        if (Files.exists(file)) {
            try (Reader in = Files.newBufferedReader(file)) {
                values.putAll(SecurityRules.load(in, file));
            }
        }
        return new Profile(file, values);
    }

    /** The default directory for local clusters and the profile. */
    public static Path stateDirectory(Map<String, String> environment) {
        String state = environment.get("BALSA_STATE");
        return state != null && !state.isBlank() ? Path.of(state) : Path.of(System.getProperty("user.home"), ".balsa");
    }

    public @Nullable String bootstrap() {
        return values.getProperty(BOOTSTRAP);
    }

    public @Nullable Path clusterDirectory() {
        String directory = values.getProperty(CLUSTER_DIR);
        return directory == null ? null : Path.of(directory);
    }

    /** Returns the client options, including {@code bootstrap.servers}. */
    public Map<String, String> clientOptions() {
        Map<String, String> options = new TreeMap<>();
        values.stringPropertyNames().forEach(name -> options.put(name, values.getProperty(name)));
        options.remove(CLUSTER_DIR);
        return options;
    }

    /** @param security replaces the security options, unless the profile is already for this cluster and has some */
    public void save(String bootstrap, Path clusterDirectory, Map<String, String> security) throws IOException {
        Map<Object, Object> before = Map.copyOf(values);
        if (security.isEmpty()
                || !clusterDirectory.equals(clusterDirectory())
                || !values.containsKey(SecurityOptions.SECURITY_PROTOCOL)) {
            SecurityOptions.KEYS.forEach(key -> values.remove(key.name()));
            values.putAll(security);
        }
        values.setProperty(BOOTSTRAP, bootstrap);
        values.setProperty(CLUSTER_DIR, clusterDirectory.toString());
        // A command that runs while balsa up restarts a broker could read the file half written.
        if (before.equals(values)) {
            return;
        }
        store();
    }

    /** Removes what {@link #save} has written for this cluster. */
    public void forget(Path clusterDirectory) throws IOException {
        if (clusterDirectory.equals(clusterDirectory())) {
            SecurityOptions.KEYS.forEach(key -> values.remove(key.name()));
            values.remove(BOOTSTRAP);
            values.remove(CLUSTER_DIR);
            store();
        }
    }

    private void store() throws IOException {
        Path parent = file.toAbsolutePath().getParent();
        if (parent != null) {
            Files.createDirectories(parent);
        }
        try (Writer out = Files.newBufferedWriter(file)) {
            values.store(out, "Default cluster for balsa commands; written by balsa up");
        }
    }
}
