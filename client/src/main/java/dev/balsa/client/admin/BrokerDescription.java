package dev.balsa.client.admin;

import java.util.List;

/**
 * A registered broker as seen by a health check.
 *
 * @param endpoint host:port for clients
 * @param incarnation identifies its data directory
 * @param controllerVoter whether it is in the controller quorum
 * @param lastContactMs milliseconds since the last contact; -1 if unknown
 * @param leaders number of partitions it leads
 * @param replicas number of replicas it hosts
 * @param disk last reported state: OPEN, CONGESTED, READ_ONLY (full) or FAILED; empty if unknown
 * @param corruptRanges corrupt ranges awaiting repair
 * @param repairedRanges ranges repaired from peers since startup
 * @param rack its {@code broker.rack}; empty if unset
 * @param state ACTIVE, DRAINED or DECOMMISSIONING
 * @param limits empty if it did not respond
 */
public record BrokerDescription(
        int id,
        String endpoint,
        String peerEndpoint,
        String incarnation,
        boolean alive,
        boolean controllerVoter,
        long lastContactMs,
        int leaders,
        int replicas,
        String disk,
        int corruptRanges,
        long repairedRanges,
        String rack,
        String state,
        List<Limit> limits) {
    /**
     * A resource that grows with clients or with time; see {@code balsa.v1.BrokerLimit}.
     *
     * @param unit BYTES or COUNT
     * @param rejections requests that the limit has rejected since the broker started
     * @param level OK, WARNING or EXHAUSTED
     * @param evictions calls and connections that the broker has closed to make room for other clients
     * @param holder the principal or address that holds the most; empty if there is none
     * @param holderUsed what that holder has, in the unit of {@code used}
     */
    public record Limit(
            String name,
            String unit,
            long used,
            long max,
            long rejections,
            String level,
            String remedy,
            long evictions,
            String holder,
            long holderUsed) {}

    public BrokerDescription {
        limits = List.copyOf(limits);
    }
}
