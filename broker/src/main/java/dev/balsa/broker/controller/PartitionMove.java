package dev.balsa.broker.controller;

import dev.balsa.broker.metadata.PartitionId;
import java.util.List;

/**
 * A reassignment that is in progress or planned. Both lists hold broker ids, the preferred leader first.
 *
 * @param started whether the partition is being reassigned, possibly to an intermediate target
 */
public record PartitionMove(PartitionId partition, List<Integer> from, List<Integer> to, boolean started) {}
