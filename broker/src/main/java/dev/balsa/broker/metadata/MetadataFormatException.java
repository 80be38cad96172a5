package dev.balsa.broker.metadata;

/** Thrown when this version cannot decode the metadata log or image. */
public final class MetadataFormatException extends Exception {
    private static final long serialVersionUID = 1L;

    MetadataFormatException(String message) {
        super(message);
    }
}
