package dev.balsa.simulation.fault;

import java.util.Locale;

/**
 * @param id position in the seed's full plan
 * @param atUs injection time
 * @param durationUs time from injection to healing
 */
public record PlannedFault(int id, long atUs, long durationUs, Fault fault) {
    @Override
    public String toString() {
        return String.format(Locale.ROOT, "#%-3d %10.6fs for %9.6fs  %s", id, atUs / 1e6, durationUs / 1e6, fault);
    }
}
