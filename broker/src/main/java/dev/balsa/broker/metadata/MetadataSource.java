package dev.balsa.broker.metadata;

/** Supplies this broker's latest metadata image, whose version never decreases. Thread-safe. */
@FunctionalInterface
public interface MetadataSource {
    MetadataImage image();
}
