package dev.balsa.broker.metadata;

/** Receives every image change in order, on the metadata event loop. Must not block. */
@FunctionalInterface
public interface MetadataListener {
    void onMetadataChange(MetadataDelta delta);
}
