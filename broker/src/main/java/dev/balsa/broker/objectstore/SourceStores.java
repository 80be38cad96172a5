package dev.balsa.broker.objectstore;

import dev.balsa.log.io.ObjectStore;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.SequencedMap;

/** The few other stores that backups were last read from. Thread-safe. */
public final class SourceStores implements AutoCloseable {
    private static final int MAX_OPEN = 4;

    /** Opens a store without contacting it. */
    public interface Opener {
        ObjectStore open(String url) throws IOException;
    }

    private final Opener opener;
    private final SequencedMap<String, ObjectStore> open = new LinkedHashMap<>();

    public SourceStores(Opener opener) {
        this.opener = opener;
    }

    /** Returns a view that rejects all changes. A store that is closed under a task only makes that task retry. */
    synchronized ObjectStore get(String url) throws IOException {
        ObjectStore known = open.get(url);
        ObjectStore store = known == null ? opener.open(url) : known;
        open.putLast(url, store);
        if (open.size() > MAX_OPEN) {
            open.pollFirstEntry().getValue().close();
        }
        return new CheckedStore(store, () -> {}, () -> {
            throw new IllegalStateException(url + " is only a source of backups");
        });
    }

    @Override
    public synchronized void close() {
        open.values().forEach(ObjectStore::close);
        open.clear();
    }
}
