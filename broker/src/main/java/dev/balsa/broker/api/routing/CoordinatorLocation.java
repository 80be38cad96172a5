package dev.balsa.broker.api.routing;

import dev.balsa.broker.error.LeaderAndEpoch;

/** @param partition the partition of the internal topic that stores the group or transactional id */
public record CoordinatorLocation(int partition, LeaderAndEpoch leader) {}
