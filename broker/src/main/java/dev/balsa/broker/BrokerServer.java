package dev.balsa.broker;

import dev.balsa.broker.config.BrokerConfig;
import dev.balsa.broker.config.ConfigException;
import java.io.IOException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs one broker as a process: until it is told to stop, or cannot go on. */
public final class BrokerServer {
    /** It was stopped. */
    public static final int STOPPED = 0;

    /** It could not start or go on; the log's last error says why. */
    public static final int FAILED = 1;

    /** Its disk has failed: the data directory must be checked before anything is started with it again. */
    public static final int DISK_FAILED = 74;

    private static final int CLOSE_AFTER_DISK_FAILURE_MS = 800;

    private static final Logger LOG = LoggerFactory.getLogger(BrokerServer.class);

    private BrokerServer() {}

    /**
     * Starts a broker and blocks until it has ended. A signal that ends the process (TERM, INT) closes the broker in order first.
     *
     * @return {@link #STOPPED}, {@link #FAILED} or {@link #DISK_FAILED}, for the process to exit with
     * @throws ConfigException if the configuration cannot be used; nothing was started
     * @throws IOException if the data directory or a listener cannot be used; says what to do
     */
    public static int run(BrokerConfig config) throws ConfigException, IOException {
        BrokerLogging.install();

        BrokerSettings settings = BrokerSettings.of(config);
        settings.warnings().forEach(LOG::warn);
        CountDownLatch ended = new CountDownLatch(1);
        AtomicInteger status = new AtomicInteger(STOPPED);
        Node node = Node.start(settings, BrokerPorts.ofMachine(), reason -> {
            status.set(FAILED);
            ended.countDown();
        });

        Thread stopper = Thread.ofPlatform().name("balsa-stop").unstarted(node::close);
        Runtime.getRuntime().addShutdownHook(stopper);
        try {
            ended.await();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        Broker broker = node.broker();
        Exception failure = node.failure();
        // While a broker runs, the node's own I/O is limited to the history file.
        String diskFailure = broker == null
                ? null
                : failure instanceof IOException
                        ? failure.toString()
                        : broker.disk().failure();
        if (diskFailure != null) {
            endAfterDiskFailure(node, diskFailure);
            return DISK_FAILED;
        }
        node.close();
        return switch (failure) {
            case IOException e -> throw e;
            case ConfigException e -> throw e;
            case RuntimeException e -> throw e;
            case null, default -> status.get();
        };
    }

    /** A disk that fails may as well hang, and a broker that half lives is worse than none: what takes long is cut off. */
    private static void endAfterDiskFailure(Node node, String failure) {
        LOG.error(
                "the disk has failed and this broker exits with {}; check the disk before its data directory is used again: {}",
                DISK_FAILED,
                failure);
        Thread closing = Thread.ofPlatform().name("balsa-close").daemon().start(node::close);
        try {
            closing.join(CLOSE_AFTER_DISK_FAILURE_MS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        if (closing.isAlive()) {
            Runtime.getRuntime().halt(DISK_FAILED);
        }
    }
}
