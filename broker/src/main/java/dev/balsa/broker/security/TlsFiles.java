package dev.balsa.broker.security;

import dev.balsa.common.tls.Reloadable;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Follows changes to the PEM files of one listener, and logs their problems. Thread-safe.
 *
 * @param <T> the TLS contexts that are made from the files
 */
final class TlsFiles<T> {
    private static final Logger LOG = LoggerFactory.getLogger(TlsFiles.class);
    private static final Duration EXPIRY_WARNING_INTERVAL = Duration.ofHours(1);

    private final String listener;
    private final Reloadable<T> contexts;
    private final Function<T, ListenerCertificates> certificates;
    private final InstantSource clock;
    private volatile @Nullable String lastProblem;
    private Instant nextExpiryWarning = Instant.MIN;

    TlsFiles(
            String listener,
            Reloadable<T> contexts,
            Function<T, ListenerCertificates> certificates,
            InstantSource clock) {
        this.listener = listener;
        this.contexts = contexts;
        this.certificates = certificates;
        this.clock = clock;
    }

    T get() {
        return contexts.get();
    }

    /** When the certificate in use, or a CA that it needs, expires. */
    Instant expiry() {
        return certificates.apply(get()).expiry();
    }

    TlsStatus status() {
        return new TlsStatus(listener, certificates.apply(get()), Optional.ofNullable(lastProblem));
    }

    /** The time until {@link #expiry}; negative afterwards. */
    Duration remainingValidity() {
        return Duration.between(clock.instant(), expiry());
    }

    /** Picks up changed files. If they are unusable, perhaps only half written, the previous ones stay in use. */
    synchronized void reload() {
        try {
            if (contexts.reload()) {
                LOG.info(
                        "Reloaded the TLS files of the listener {}; its certificate expires at {}", listener, expiry());
            }
            lastProblem = null;
        } catch (IOException | RuntimeException e) {
            String problem = String.valueOf(e.getMessage());
            if (!problem.equals(lastProblem)) {
                LOG.warn(
                        "Keeping the previous TLS files of the listener {}, since the changed ones are unusable: {}",
                        listener,
                        problem);
            }
            lastProblem = problem;
        }
        Instant now = clock.instant();
        if (now.plus(BrokerSecurity.EXPIRY_WARNING).isAfter(expiry()) && now.isAfter(nextExpiryWarning)) {
            nextExpiryWarning = now.plus(EXPIRY_WARNING_INTERVAL);
            LOG.warn(
                    "A certificate or CA of the listener {} is valid only until {}; replace its files, no restart is needed",
                    listener,
                    expiry());
        }
    }
}
