package dev.balsa.broker.cluster.session;

/**
 * The statistics that a broker reports in heartbeats.
 *
 * @param leaders the number of partitions it leads
 * @param disk the name of a {@link dev.balsa.log.StoreHealth}
 * @param corruptRanges the number of unreadable ranges of committed entries
 * @param repairedRanges the number repaired since startup
 */
public record BrokerStats(int leaders, String disk, int corruptRanges, long repairedRanges) {}
