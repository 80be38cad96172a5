package dev.balsa.broker.metadata;

import java.io.IOException;

/** The {@linkplain FeatureLevel feature levels} that a broker supports, both bounds inclusive. */
public record FeatureRange(int min, int max) {
    /** The range of this version. */
    public static final FeatureRange SUPPORTED = new FeatureRange(FeatureLevel.LATEST, FeatureLevel.LATEST);

    public boolean contains(int level) {
        return min <= level && level <= max;
    }

    /** @throws IOException if the metadata log has reached a level whose formats this broker cannot read */
    public void checkReadable(int level) throws IOException {
        if (level > max) {
            throw new IOException("the cluster is at feature level " + level + ", but this version of Balsa supports "
                    + this + "; run a newer version");
        }
    }

    @Override
    public String toString() {
        return min == max ? Integer.toString(min) : min + " to " + max;
    }
}
