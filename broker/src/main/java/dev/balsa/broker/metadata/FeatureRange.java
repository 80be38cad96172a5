package dev.balsa.broker.metadata;

/** The {@linkplain FeatureLevel feature levels} that a broker supports, both bounds inclusive. */
public record FeatureRange(int min, int max) {
    /** The range of a broker that predates feature levels. */
    public static final FeatureRange BASELINE = new FeatureRange(FeatureLevel.BASELINE, FeatureLevel.BASELINE);

    /** The range of this version. */
    public static final FeatureRange SUPPORTED = new FeatureRange(FeatureLevel.BASELINE, FeatureLevel.LATEST);

    /** Raises both bounds to the baseline, because older brokers leave the protobuf fields at 0. */
    public FeatureRange {
        min = Math.max(min, FeatureLevel.BASELINE);
        max = Math.max(max, FeatureLevel.BASELINE);
    }

    public boolean contains(int level) {
        return min <= level && level <= max;
    }

    @Override
    public String toString() {
        return min == max ? Integer.toString(min) : min + " to " + max;
    }
}
