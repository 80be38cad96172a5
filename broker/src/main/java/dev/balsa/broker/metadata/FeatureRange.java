package dev.balsa.broker.metadata;

/** The {@linkplain FeatureLevel feature levels} that a broker supports, both bounds inclusive. */
public record FeatureRange(int min, int max) {
    /** The range of this version. */
    public static final FeatureRange SUPPORTED = new FeatureRange(FeatureLevel.BASELINE, FeatureLevel.LATEST);

    public boolean contains(int level) {
        return min <= level && level <= max;
    }

    @Override
    public String toString() {
        return min == max ? Integer.toString(min) : min + " to " + max;
    }
}
