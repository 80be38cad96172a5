package dev.balsa.cli.local;

import dev.balsa.cli.Terminal;
import java.io.IOException;
import java.util.HashSet;
import java.util.Set;

/** Starts brokers and tracks which ones this {@code balsa up} has started. */
final class BrokerLauncher {
    private final LocalCluster cluster;
    private final Terminal terminal;
    private final Set<Integer> started = new HashSet<>();

    BrokerLauncher(LocalCluster cluster, Terminal terminal) {
        this.cluster = cluster;
        this.terminal = terminal;
    }

    void start(int brokerId) throws IOException {
        cluster.requireFreePort(brokerId);
        if (cluster.replaceLostDisk(brokerId)) {
            terminal.progress("broker " + brokerId
                    + " has lost its data directory; it restarts with an empty one and replicates from its peers");
        }
        ProcessHandle process = cluster.start(brokerId);
        started.add(brokerId);
        terminal.progress("broker " + brokerId + " starting on "
                + cluster.layout().ports().endpoint(brokerId) + ", pid " + process.pid());
    }

    boolean hasStarted(int brokerId) {
        return started.contains(brokerId);
    }

    boolean isEmpty() {
        return started.isEmpty();
    }
}
