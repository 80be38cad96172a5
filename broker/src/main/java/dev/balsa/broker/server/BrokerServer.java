package dev.balsa.broker.server;

import dev.balsa.broker.config.BrokerConfig;
import dev.balsa.broker.config.ConfigException;
import dev.balsa.log.io.DescriptorShortage;
import java.io.IOException;
import java.security.Security;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs one broker as a process until it is stopped or fails. */
public final class BrokerServer {
    /** Exit code after a requested shutdown or a decommission. */
    public static final int STOPPED = 0;

    /** Exit code after a startup failure or fatal error; the last logged error gives the cause. */
    public static final int FAILED = 1;

    /** Exit code after a disk failure; check the data directory before reusing it. */
    public static final int DISK_FAILED = 74;

    /** EX_OSERR of sysexits.h. */
    private static final int OUT_OF_DESCRIPTORS = 71;

    private static final Duration DISK_PROBE_TIMEOUT = Duration.ofSeconds(10);

    private static final Logger LOG = LoggerFactory.getLogger(BrokerServer.class);

    private BrokerServer() {}

    /**
     * Starts a broker and blocks until it stops. SIGTERM and SIGINT trigger a graceful shutdown.
     *
     * @return the exit code, {@link #STOPPED} or {@link #FAILED}; a disk failure halts the JVM with
     *     {@link #DISK_FAILED}
     * @throws ConfigException if the configuration is invalid; nothing was started
     * @throws IOException if the data directory or a listener cannot be used
     */
    public static int run(BrokerConfig config) throws ConfigException, IOException {
        limitDnsCaching();
        BrokerLogging.install();

        BrokerLogging.configure(System.getenv());
        BrokerSettings settings = BrokerSettings.of(config);
        settings.warnings().forEach(LOG::warn);
        IdleHeap.watch();
        CountDownLatch ended = new CountDownLatch(1);
        AtomicInteger status = new AtomicInteger(STOPPED);
        BrokerDependencies dependencies = BrokerDependencies.system();
        Node node = Node.start(settings, dependencies, reason -> {
            status.set(FAILED);
            ended.countDown();
        });

        Thread shutdownHook = Thread.ofPlatform().name("balsa-stop").unstarted(node::close);
        Runtime.getRuntime().addShutdownHook(shutdownHook);
        try {
            ended.await();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        Broker broker = node.broker();
        Exception failure = node.failure();
        // While a broker runs, the node's own I/O is limited to the lineage file.
        String diskFailure = broker == null
                ? null
                : failure instanceof IOException
                        ? failure.toString()
                        : broker.disk().failure();
        if (diskFailure == null && broker != null && !node.isDecommissioned()) {
            diskFailure = DiskProbe.failure(dependencies.files(), settings.dataDirectories(), DISK_PROBE_TIMEOUT);
        }
        if (diskFailure != null) {
            haltAfterDiskFailure(diskFailure);
        }
        node.close();
        return switch (failure) {
            case IOException e -> throw e;
            case ConfigException e -> throw e;
            case RuntimeException e -> throw e;
            case null, default -> node.isDecommissioned() ? STOPPED : status.get();
        };
    }

    /**
     * A restarted peer may have a new IP address, and no DNS record while it is down. By default the JVM would remember
     * the old address for 30 s and the missing record for 10 s. The JVM reads these properties once, at its first
     * lookup.
     */
    private static void limitDnsCaching() {
        if (Security.getProperty("networkaddress.cache.ttl") == null
                && System.getProperty("sun.net.inetaddr.ttl") == null) {
            Security.setProperty("networkaddress.cache.ttl", "2");
            Security.setProperty("networkaddress.cache.negative.ttl", "1");
        }
    }

    /**
     * Closes nothing: closing flushes to the failed disk, which may hang, and a timeout would end the process in the
     * middle of RocksDB's native shutdown. Peers and clients see a crash and fail over at once.
     */
    private static void haltAfterDiskFailure(String failure) {
        if (DescriptorShortage.isCauseOf(failure)) {
            LOG.error(
                    "This broker has run out of file descriptors and exits with {}. The disk is intact; raise the open file limit of the process or of the system, and start it again: {}",
                    OUT_OF_DESCRIPTORS,
                    failure);
            Runtime.getRuntime().halt(OUT_OF_DESCRIPTORS);
        }
        LOG.error(
                "the disk has failed and this broker exits with {}; check the disk before its data directory is used again: {}",
                DISK_FAILED,
                failure);
        Runtime.getRuntime().halt(DISK_FAILED);
    }
}
