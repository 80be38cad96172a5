package dev.balsa.cli.local;

import dev.balsa.cli.CommandFailure;
import dev.balsa.cli.ExitCode;
import java.io.IOException;
import java.io.Reader;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The brokers and ports of a local cluster, stored in its {@code cluster.properties}.
 *
 * @param port the first of the {@link LocalPorts}
 * @param controllers the controller voters, as {@code id@host:port}
 * @param secure whether the brokers use TLS and authentication
 * @param small whether the brokers run in the small mode
 */
record ClusterLayout(Path directory, int brokers, int port, List<String> controllers, boolean secure, boolean small) {
    static final int DEFAULT_BROKERS = 3;
    static final int DEFAULT_PORT = 9092;
    static final int MAX_BROKERS = 32;

    static final String FILE = "cluster.properties";

    static @Nullable ClusterLayout load(Path directory) throws IOException {
        Path file = directory.resolve(FILE);
        if (!Files.exists(file)) {
            return null;
        }
        Properties values = new Properties();
        try (Reader in = Files.newBufferedReader(file)) {
            values.load(in);
        }
        return new ClusterLayout(
                directory,
                number(values, "brokers", file),
                number(values, "port", file),
                List.of(text(values, "controllers", file).split(",")),
                Boolean.parseBoolean(values.getProperty("secure")),
                Boolean.parseBoolean(values.getProperty("small")));
    }

    void save() throws IOException {
        Properties values = new Properties();

        values.setProperty("brokers", Integer.toString(brokers));
        values.setProperty("port", Integer.toString(port));
        values.setProperty("controllers", String.join(",", controllers));
        values.setProperty("secure", Boolean.toString(secure));
        values.setProperty("small", Boolean.toString(small));
        StringWriter text = new StringWriter();
        values.store(text, "A local cluster, see: balsa up --help");
        DurableFile.write(directory.resolve(FILE), text.toString());
    }

    /** Returns 1, 3 or 5, since an even number of voters adds no fault tolerance. */
    static int controllersFor(int brokers) {
        return brokers < 3 ? 1 : brokers < 5 ? 3 : 5;
    }

    ClusterLayout withBrokers(int count) {
        return new ClusterLayout(directory, count, port, controllers, secure, small);
    }

    LocalStore store() {
        return new LocalStore(directory);
    }

    LocalSecurity security() {
        return new LocalSecurity(directory);
    }

    /** The security options of a client; empty for plaintext. */
    Map<String, String> clientOptions() {
        return secure ? security().adminOptions() : Map.of();
    }

    List<Integer> brokerIds() {
        return IntStream.rangeClosed(1, brokers).boxed().toList();
    }

    Path brokerDirectory(int brokerId) {
        return directory.resolve("broker-" + brokerId);
    }

    LocalPorts ports() {
        return new LocalPorts(port);
    }

    String bootstrap() {
        return brokerIds().stream().map(ports()::endpoint).collect(Collectors.joining(","));
    }

    private static String text(Properties values, String key, Path file) {
        String value = values.getProperty(key);
        if (value == null) {
            throw new CommandFailure(
                    ExitCode.FAILED,
                    file + " has no " + key,
                    "restore the file, or choose another directory with --dir");
        }
        return value;
    }

    private static int number(Properties values, String key, Path file) {
        String value = text(values, key, file);
        try {
            return Integer.parseInt(value);
        } catch (NumberFormatException e) {
            throw new CommandFailure(
                    ExitCode.FAILED,
                    file + ": " + key + " is not a number: " + value,
                    "restore the file, or choose another directory with --dir");
        }
    }
}
