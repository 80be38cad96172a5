package dev.balsa.broker.coordinator.group.state;

/**
 * A position in the history of the metadata. The log index alone does not order positions, because a forced recovery
 * reuses the indexes of lost entries. Each such recovery fences more directories than any lost entry did.
 *
 * @param fencedDirectories the number of data directories that the metadata records as fenced
 * @param index the applied index of the metadata log
 */
public record MetadataVersion(int fencedDirectories, long index) {
    public static final MetadataVersion NONE = new MetadataVersion(0, 0);

    public boolean isAfter(MetadataVersion other) {
        return fencedDirectories == other.fencedDirectories
                ? index > other.index
                : fencedDirectories > other.fencedDirectories;
    }

    MetadataVersion max(MetadataVersion other) {
        return other.isAfter(this) ? other : this;
    }
}
