package dev.balsa.client;

import org.jspecify.annotations.Nullable;

/** A key or value could not be serialized or deserialized. */
public class SerializationException extends BalsaException {
    private static final long serialVersionUID = 1L;

    public SerializationException(String message) {
        this(message, null);
    }

    public SerializationException(Throwable cause) {
        this(cause.toString(), cause);
    }

    public SerializationException(String message, @Nullable Throwable cause) {
        super("SERIALIZATION", message, false, true, cause);
    }
}
