package dev.balsa.client;

import org.jspecify.annotations.Nullable;

/** A key or value could not be serialized or deserialized. */
public final class SerializationException extends BalsaException {
    private static final long serialVersionUID = 1L;

    public SerializationException(String message, @Nullable Throwable cause) {
        super("SERIALIZATION", message, false, true, cause);
    }
}
