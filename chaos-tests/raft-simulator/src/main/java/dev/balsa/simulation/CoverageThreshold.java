package dev.balsa.simulation;

/**
 * The minimum activity for a passing seed to count as tested.
 *
 * @param simulatedMs minimum simulated time
 * @param commits minimum committed entries
 * @param faults minimum faults injected
 */
public record CoverageThreshold(long simulatedMs, long commits, int faults) {
    public static final CoverageThreshold DEFAULT = new CoverageThreshold(60_000, 200, 5);

    public boolean isReachedBy(SeedResult result) {
        return result.simulatedMs() >= simulatedMs && result.commits() >= commits && result.faults() >= faults;
    }
}
