package dev.balsa.log.segment;

import java.io.IOException;

/** Signals a corrupt segment header, index or manifest. Never leaves the package, since these can be rebuilt. */
public final class CorruptMetadataException extends IOException {
    private static final long serialVersionUID = 1L;

    CorruptMetadataException(String message) {
        super(message);
    }
}
