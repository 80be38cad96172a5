package dev.balsa.broker.coordinator.group.codec;

/** Thrown when this version cannot decode a group record or stored group state. */
public final class GroupFormatException extends Exception {
    private static final long serialVersionUID = 1L;

    GroupFormatException(String message) {
        super(message);
    }
}
