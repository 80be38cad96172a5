package dev.balsa.client;

import org.jspecify.annotations.Nullable;

/**
 * A broker and the address of its client listener.
 *
 * @param host empty if the address is unknown
 * @param port -1 if the address is unknown
 * @param rack null if none is configured
 */
public record Node(int id, String host, int port, @Nullable String rack) {
    public Node(int id, String host, int port) {
        this(id, host, port, null);
    }

    /** Returns the broker id in decimal. */
    public String idString() {
        return Integer.toString(id);
    }

    /** Returns whether the broker is configured with a rack. */
    public boolean hasRack() {
        return rack != null;
    }

    /** Returns whether the address is unknown. */
    public boolean isEmpty() {
        return host.isEmpty() || port < 0;
    }

    @Override
    public String toString() {
        return host + ":" + port + " (id: " + id + (rack == null ? "" : ", rack: " + rack) + ")";
    }
}
