package dev.balsa.broker.replication.store;

import dev.balsa.broker.replication.store.StateStore.Family;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** Read access to the rows of the state store or of a staged snapshot. */
public interface StateRows {
    @FunctionalInterface
    interface Visitor {
        void visit(byte[] key, byte[] value) throws IOException;
    }

    byte @Nullable [] get(Family family, byte[] key) throws IOException;

    /** Visits a consistent view of the keys with this prefix, in byte order. */
    void scan(Family family, byte[] prefix, Visitor visitor) throws IOException;
}
