package dev.balsa.chaos.check;

import java.util.List;

/**
 * A window in which a partition acknowledged no sends.
 *
 * @param isOpen whether the partition had not recovered by the final read
 * @param faults ids of the faults that were active or had just ended
 */
public record Unavailability(String partition, long fromNs, long untilNs, boolean isOpen, List<Integer> faults) {
    public long lengthNs() {
        return untilNs - fromNs;
    }
}
