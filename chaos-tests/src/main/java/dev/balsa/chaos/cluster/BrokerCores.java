package dev.balsa.chaos.cluster;

/**
 * The number of cores that a broker under test sees, whatever the machine has. With two, one thread runs Raft and the
 * network. With four, there are two event loops, two network threads and two validation threads. Brokers alternate, so
 * that a cluster has both kinds, and the seed decides which comes first.
 */
public final class BrokerCores {
    private BrokerCores() {}

    public static int eventLoops(long seed, int broker) {
        return (seed + broker) % 2 == 0 ? 2 : 1;
    }

    public static String jvmOption(long seed, int broker) {
        return "-XX:ActiveProcessorCount=" + 2 * eventLoops(seed, broker);
    }
}
