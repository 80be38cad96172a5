package dev.balsa.client.admin;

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
        String state) {}
