package dev.balsa.broker.server;

import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs fatal errors and shuts the broker down on the first one. Thread-safe and non-blocking. */
final class FatalErrors implements Consumer<String> {
    private static final Logger LOG = LoggerFactory.getLogger(FatalErrors.class);

    private final AtomicBoolean reported = new AtomicBoolean();
    private final Consumer<String> shutdown;
    private final BrokerPlatform platform;

    /** @param shutdown called once, on a dedicated thread */
    FatalErrors(Consumer<String> shutdown, BrokerPlatform platform) {
        this.shutdown = shutdown;
        this.platform = platform;
    }

    @Override
    public void accept(String reason) {
        if (reported.compareAndSet(false, true)) {
            LOG.error("Stopping the broker after a fatal error: {}", reason);
            platform.runDetached("balsa-fatal", () -> shutdown.accept(reason));
        } else {
            LOG.warn("Further fatal error during shutdown: {}", reason);
        }
    }
}
