package dev.balsa.broker.replication;

/**
 * The state of a broker's disks, for health reports.
 *
 * @param health the name of a {@link dev.balsa.log.StoreHealth}
 * @param corruptRanges the number of unreadable ranges of committed entries
 * @param repairedRanges the number repaired since startup
 */
public record DiskStats(String health, int corruptRanges, long repairedRanges) {}
