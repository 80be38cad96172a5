package dev.balsa.broker.replication.store;

import dev.balsa.broker.replication.store.StateStore.Family;
import java.util.ArrayList;
import java.util.List;

/** An atomic, ordered batch of changes. Not thread-safe. */
public final class StateBatch {
    public sealed interface Change {
        record Put(Family family, byte[] key, byte[] value) implements Change {}

        record Delete(Family family, byte[] key) implements Change {}

        record DeleteRange(Family family, byte[] from, byte[] to) implements Change {}
    }

    private final List<Change> changes = new ArrayList<>();

    public StateBatch put(Family family, byte[] key, byte[] value) {
        changes.add(new Change.Put(family, key, value));
        return this;
    }

    public StateBatch delete(Family family, byte[] key) {
        changes.add(new Change.Delete(family, key));
        return this;
    }

    /** @param to exclusive */
    public StateBatch deleteRange(Family family, byte[] from, byte[] to) {
        changes.add(new Change.DeleteRange(family, from, to));
        return this;
    }

    /** Returns the changes in the order in which a store must apply them. */
    public List<Change> changes() {
        return changes;
    }
}
