package dev.balsa.broker.metadata;

/**
 * The cluster feature levels. A broker writes a disk or peer format only once the level that introduced it is committed
 * in the metadata log, so a cluster can be upgraded one broker at a time. The level never decreases.
 */
public final class FeatureLevel {
    /** The level of a metadata log without a level record. A cluster's first registration writes that record. */
    public static final int UNSET = 0;

    /** The highest level that this version supports; new clusters start at it. */
    public static final int LATEST = 1;

    private FeatureLevel() {}
}
