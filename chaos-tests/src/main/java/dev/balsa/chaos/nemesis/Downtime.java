package dev.balsa.chaos.nemesis;

import dev.balsa.chaos.lab.BrokerHost;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;

/** Counts the faults that keep each broker down. The broker restarts when the last one is healed. */
final class Downtime implements BrokerHost.Operator {

    private final Map<Integer, Integer> faultCounts = new HashMap<>();

    /** Keeps the broker from being started. Returns false if it was already held down. */
    synchronized boolean begin(BrokerHost host) {
        return faultCounts.merge(host.id(), 1, Integer::sum) == 1;
    }

    synchronized void end(BrokerHost host) throws IOException {
        if (faultCounts.merge(host.id(), -1, Integer::sum) == 0) {
            host.start();
        }
    }

    /** A no-op while the broker is held down: its next start will fail in the same way. */
    @Override
    public synchronized void onEmptyDiskNeeded(BrokerHost host) throws IOException {
        if (faultCounts.getOrDefault(host.id(), 0) == 0) {
            host.wipe();
            host.start();
        }
    }

    /** A no-op while the broker is held down: healing the last fault starts it. */
    @Override
    public synchronized void onRestartNeeded(BrokerHost host) throws IOException {
        if (faultCounts.getOrDefault(host.id(), 0) == 0) {
            host.start();
        }
    }
}
