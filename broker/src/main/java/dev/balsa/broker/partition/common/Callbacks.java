package dev.balsa.broker.partition.common;

import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Invokes caller-supplied callbacks and logs their exceptions, which would otherwise make the host halt the replica.
 */
public final class Callbacks {
    private static final Logger LOG = LoggerFactory.getLogger(Callbacks.class);

    private Callbacks() {}

    public static <T> void complete(Consumer<? super T> callback, T result) {
        run(() -> callback.accept(result));
    }

    public static void run(Runnable callback) {
        try {
            callback.run();
        } catch (RuntimeException e) {
            LOG.error("A response callback failed; the replica continues", e);
        }
    }
}
