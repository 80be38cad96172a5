package dev.balsa.broker.replication.time;

/** The source of time for everything that is stored or expires. Thread-safe; never blocks. */
@FunctionalInterface
public interface ClusterClock {
    ClusterTime now();
}
