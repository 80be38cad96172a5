package dev.balsa.broker.cluster.session;

import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.metadata.BrokerRegistration;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataSource;
import dev.balsa.broker.replication.ControllerLink;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.raft.runtime.MonotonicClock;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Registers this broker with the controller and sends heartbeats. Driven by {@link #tick}, with at most one call in
 * flight. Thread-safe.
 */
public final class BrokerSession {
    private static final Logger LOG = LoggerFactory.getLogger(BrokerSession.class);
    private static final int REGISTRATIONS_PER_WARNING = 200;

    private final int brokerId;
    private final Supplier<BrokerRegistration> registration;
    private final SessionSettings settings;
    private final ControllerLink link;
    private final MetadataSource metadata;
    private final MonotonicClock clock;
    private final Consumer<String> fatal;

    // Guarded by this.
    private boolean callInFlight;
    private long dueNanos;
    private long rejectedSinceNanos;
    private boolean rejected;
    private boolean unreachable;
    private long failedRegistrations;

    private volatile boolean registered;
    private volatile long requiredVersion = Long.MAX_VALUE;
    private volatile int fencedAtRegistration;
    private volatile Set<Integer> alive = Set.of();

    /**
     * @param registration first called on the first tick, after the listeners are bound
     * @param fatal stops the broker with the given reason
     */
    public BrokerSession(
            int brokerId,
            Supplier<BrokerRegistration> registration,
            SessionSettings settings,
            ControllerLink link,
            MetadataSource metadata,
            MonotonicClock clock,
            Consumer<String> fatal) {
        this.brokerId = brokerId;
        this.registration = registration;
        this.settings = settings;
        this.link = link;
        this.metadata = metadata;
        this.clock = clock;
        this.fatal = fatal;
        this.dueNanos = clock.nanos();
    }

    /** Whether the broker is registered and has applied the metadata log up to its registration. */
    public boolean isReady() {
        return registered && metadata.image().version() >= requiredVersion;
    }

    /** Returns the liveness last reported by the controller; always true for this broker. */
    public boolean isAlive(int otherId) {
        return otherId == brokerId || alive.contains(otherId);
    }

    /** Whether a heartbeat has ever succeeded. Until then, {@link #isAlive} is false for all other brokers. */
    public boolean knowsLiveness() {
        return !alive.isEmpty();
    }

    /** Whether the last heartbeat succeeded, so that {@link #isAlive} is current. */
    public synchronized boolean reachesController() {
        return registered && !unreachable;
    }

    /** The time for which a registered broker needs no {@link #tick}; negative if a heartbeat is overdue. */
    public synchronized long sleepNanos() {
        return callInFlight ? settings.heartbeatNanos() : dueNanos - clock.nanos();
    }

    /** Sends a registration or heartbeat if one is due. */
    public void tick() {
        synchronized (this) {
            if (callInFlight || clock.nanos() - dueNanos < 0) {
                return;
            }
            callInFlight = true;
        }
        if (registered && isRegisteredElsewhere()) {
            LOG.warn("The metadata lists other addresses or options for broker {}; registering again", brokerId);
            registered = false;
        }
        if (registered && !mayAwaitLostEntry()) {
            heartbeat();
        } else {
            register();
        }
    }

    /** A forced recovery may have discarded the entries up to the registration before this broker applied them. */
    private boolean mayAwaitLostEntry() {
        MetadataImage image = metadata.image();
        return image.version() < requiredVersion && image.fenced().size() != fencedAtRegistration;
    }

    /**
     * A delayed request of an earlier run can replace the registration, and clients then cannot find this broker. A
     * higher feature level stores more of it.
     */
    private boolean isRegisteredElsewhere() {
        MetadataImage image = metadata.image();
        BrokerRegistration listed = image.broker(brokerId);
        BrokerRegistration self = registration.get();
        return image.version() >= requiredVersion
                && listed != null
                && !(listed.listeners().equals(self.listeners())
                        && listed.peerEndpoint().equals(self.peerEndpoint())
                        && listed.topicDefaults().equals(self.topicDefaults()));
    }

    private void register() {
        BrokerRegistration self = registration.get();
        int fenced = metadata.image().fenced().size();
        var _ = link.register(self)
                .whenComplete((version, thrown) -> onComplete(thrown, () -> {
                    requiredVersion = version;
                    fencedAtRegistration = fenced;
                    registered = true;
                    LOG.info("registered as broker {} at {}", self.id(), self.listeners());
                    return 0;
                }));
    }

    private void heartbeat() {
        var _ = link.heartbeat(registration.get())
                .whenComplete((aliveIds, thrown) -> onComplete(thrown, () -> {
                    alive = new TreeSet<>(aliveIds);
                    return settings.heartbeatNanos();
                }));
    }

    @FunctionalInterface
    private interface SuccessHandler {
        /** @return the nanoseconds until the next call */
        long handle();
    }

    private synchronized void onComplete(@Nullable Throwable thrown, SuccessHandler success) {
        long delayNanos;
        if (thrown == null) {
            rejected = false;
            if (unreachable) {
                LOG.info("the controller is reachable again");
            }
            unreachable = false;
            delayNanos = success.handle();
        } else {
            delayNanos = onFailure(thrown);
        }
        dueNanos = clock.nanos() + delayNanos;
        callInFlight = false;
    }

    private long onFailure(Throwable thrown) {
        Failure failure = failureOf(thrown);
        if (failure.reason() == ErrorReason.UNKNOWN_BROKER) {
            LOG.info("the controller does not know this broker: {}", failure.message());
            registered = false;
            return 0;
        }
        if (failure.reason() == ErrorReason.INVALID_CONFIG) {
            onRejected(failure);
            return settings.heartbeatNanos();
        }
        if (registered && !unreachable) {
            unreachable = true;
            LOG.warn("heartbeat to the controller failed: {}: {}", failure.reason(), failure.message());
        }
        if (!registered && ++failedRegistrations % REGISTRATIONS_PER_WARNING == 0) {
            LOG.warn("this broker is not registered yet: {}: {}", failure.reason(), failure.message());
        }
        return registered ? settings.heartbeatNanos() : settings.retryNanos();
    }

    private void onRejected(Failure failure) {
        long nowNanos = clock.nanos();
        if (!rejected) {
            rejected = true;
            rejectedSinceNanos = nowNanos;
            LOG.warn("the controller rejected this broker: {}", failure.message());
        } else if (nowNanos - rejectedSinceNanos >= settings.rejectionTimeoutNanos()) {
            fatal.accept("the controller rejected this broker: " + failure.message());
        }
    }

    private static Failure failureOf(Throwable thrown) {
        Throwable cause = Futures.cause(thrown);
        return cause instanceof FailureException expected
                ? expected.failure()
                : Failure.of(ErrorReason.INTERNAL, String.valueOf(cause));
    }
}
