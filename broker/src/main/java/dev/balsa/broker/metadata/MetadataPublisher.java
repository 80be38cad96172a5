package dev.balsa.broker.metadata;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * Publishes the metadata image to the rest of the broker. Only the metadata event loop may call {@link #publish}; the
 * other methods are thread-safe.
 */
public final class MetadataPublisher implements MetadataSource {
    private final List<MetadataListener> listeners = new CopyOnWriteArrayList<>();
    private volatile MetadataImage image;

    public MetadataPublisher(MetadataImage loaded) {
        this.image = loaded;
    }

    @Override
    public MetadataImage image() {
        return image;
    }

    /** Add listeners before the metadata group starts. They must read the initial state from {@link #image}. */
    public void listen(MetadataListener listener) {
        listeners.add(listener);
    }

    /** Makes the image visible to all threads, then notifies the listeners. */
    public void publish(MetadataDelta delta) {
        image = delta.image();
        for (MetadataListener listener : listeners) {
            listener.onMetadataChange(delta);
        }
    }
}
