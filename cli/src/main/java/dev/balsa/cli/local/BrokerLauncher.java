package dev.balsa.cli.local;

import dev.balsa.cli.Terminal;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;

/** Starts brokers and tracks which ones this {@code balsa up} has started. */
final class BrokerLauncher {
    private final LocalCluster cluster;
    private final Terminal terminal;
    private final Map<Integer, BrokerLog> started = new HashMap<>();

    BrokerLauncher(LocalCluster cluster, Terminal terminal) {
        this.cluster = cluster;
        this.terminal = terminal;
    }

    void start(int brokerId) throws IOException {
        cluster.requireFreePort(brokerId);
        if (cluster.replaceLostDisk(brokerId)) {
            terminal.progress("broker " + brokerId
                    + " has lost its data directory; it restarts with an empty one and replicates from its peers");
            if (cluster.hasLostMajority()) {
                terminal.progress(
                        "most controllers have lost their data; unless you have done so, run `balsa cluster recover` "
                                + "in another terminal, or the brokers cannot become ready");
            }
        }
        started.put(brokerId, BrokerLog.fromEndOf(cluster.process(brokerId).log()));
        ProcessHandle process = cluster.start(brokerId);
        terminal.progress("broker " + brokerId + " starting on "
                + cluster.layout().ports().endpoint(brokerId) + ", pid " + process.pid());
    }

    boolean hasStarted(int brokerId) {
        return started.containsKey(brokerId);
    }

    /** Omits what earlier processes have logged, if this command has started the broker. */
    BrokerLog log(int brokerId) {
        return started.getOrDefault(
                brokerId, new BrokerLog(cluster.process(brokerId).log(), 0));
    }

    boolean isEmpty() {
        return started.isEmpty();
    }
}
