package dev.balsa.testkit.cluster;

import java.nio.file.Path;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * How to run a test cluster.
 *
 * @param brokers 1 to {@link #MAX_BROKERS}
 * @param hasProcesses whether each broker gets a process of its own
 * @param host the address that the control API and the client listeners bind
 * @param advertisedHost the name under which clients reach that address
 * @param port the first of the ports that clients use, or 0 to choose free ones
 * @param configs broker options, which replace the test kit's
 * @param log the file for the brokers' log, or null for one in the temporary directory
 */
public record ClusterOptions(
        int brokers,
        boolean hasProcesses,
        String host,
        String advertisedHost,
        int port,
        Map<String, String> configs,
        @Nullable Path log) {
    public static final int MAX_BROKERS = 9;
    public static final String LOOPBACK = "127.0.0.1";

    /** The defaults, on loopback. */
    public static ClusterOptions of(int brokers, boolean hasProcesses) {
        return new ClusterOptions(brokers, hasProcesses, LOOPBACK, LOOPBACK, 0, Map.of(), null);
    }
}
