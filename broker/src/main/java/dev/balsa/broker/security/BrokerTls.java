package dev.balsa.broker.security;

import dev.balsa.broker.config.AuthenticationMethod;
import dev.balsa.common.net.ChannelSecurity;
import dev.balsa.common.tls.CurrentSslContext;
import dev.balsa.common.tls.Reloadable;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContext;
import java.io.IOException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Supplies the TLS contexts of a node, which follow changes to its PEM files. Thread-safe.
 *
 * <p>The contexts for gRPC and HTTP clients accept any certificate. Every listener must pass {@link #certificates} to
 * the {@link Authenticator}, and must not derive an identity from the TLS session itself.
 */
public final class BrokerTls {
    private static final Logger LOG = LoggerFactory.getLogger(BrokerTls.class);
    private static final long REJECTION_LOG_INTERVAL_MS = 5_000;
    /** How long before its expiry a certificate is reported. */
    public static final Duration EXPIRY_WARNING = Duration.ofDays(7);

    private static final Duration EXPIRY_WARNING_INTERVAL = Duration.ofHours(1);

    private final boolean wantsClientCertificates;
    private final boolean coversHttp;
    private final InstantSource clock;
    private final AtomicLong nextRejectionLogMs = new AtomicLong();
    private final Reloadable<TlsContexts> contexts;
    private @Nullable String lastProblem;
    private Instant nextExpiryWarning = Instant.MIN;

    /** @throws IOException if a file is unusable, or the other brokers would reject this one */
    BrokerTls(SecuritySettings.Tls settings, Set<AuthenticationMethod> methods, InstantSource clock)
            throws IOException {
        this.wantsClientCertificates = methods.contains(AuthenticationMethod.CERTIFICATE);
        this.coversHttp = settings.coversHttp();
        this.clock = clock;
        contexts = new Reloadable<>(settings.files(), () -> TlsContexts.load(settings, methods, this::logRejection));
    }

    /** For the gRPC client listener. */
    public SslContext grpcListenerContext() {
        return new CurrentSslContext(() -> contexts.get().grpcListener());
    }

    /**
     * For the Kafka listener. Fails the handshake if a certificate is invalid, or is missing and no other method is
     * enabled.
     */
    public SslContext kafkaListenerContext() {
        return new CurrentSslContext(() -> contexts.get().kafkaListener());
    }

    /** Accepts only brokers. */
    public SslContext peerListenerContext() {
        return new CurrentSslContext(() -> contexts.get().peerListener());
    }

    /** Presents this broker's certificate, and accepts only that of a broker on the dialed host. */
    public ChannelSecurity peerChannels() {
        return new ChannelSecurity(new CurrentSslContext(() -> contexts.get().peerChannels()), null);
    }

    /** Whether the HTTP listener uses TLS. */
    public boolean coversHttp() {
        return coversHttp;
    }

    /** The JDK context of the current files; it does not follow later changes. */
    public SSLContext serverContext() {
        return contexts.get().httpListener();
    }

    /** Creates a JDK engine for one client connection, from the current files. */
    public SSLEngine newServerEngine() {
        SSLEngine engine = serverContext().createSSLEngine();
        engine.setUseClientMode(false);
        engine.setEnabledProtocols(TlsContexts.PROTOCOLS.toArray(String[]::new));
        engine.setWantClientAuth(wantsClientCertificates);
        return engine;
    }

    /** When the first of this node's certificates expires. */
    Instant expiry() {
        return contexts.get().expiry();
    }

    /** The time until {@link #expiry}; negative afterwards. */
    public Duration remainingValidity() {
        return Duration.between(clock.instant(), expiry());
    }

    /** Returns the chain that a client has presented, which is not validated yet; empty if there is none. */
    public static List<X509Certificate> certificates(@Nullable SSLSession session) {
        try {
            return session == null
                    ? List.of()
                    : List.of(session.getPeerCertificates()).stream()
                            .map(X509Certificate.class::cast)
                            .toList();
        } catch (SSLPeerUnverifiedException e) {
            return List.of();
        }
    }

    void validateClient(List<X509Certificate> chain) throws CertificateException {
        X509ExtendedTrustManager clientCa = contexts.get().clientCa();
        if (clientCa == null) {
            throw new CertificateException("ssl.ca.location is not set");
        }
        clientCa.checkClientTrusted(
                chain.toArray(X509Certificate[]::new),
                chain.getFirst().getPublicKey().getAlgorithm());
    }

    /** Picks up changed files. If they are unusable, perhaps only half written, the previous ones stay in use. */
    synchronized void reload() {
        try {
            if (contexts.reload()) {
                LOG.info("Reloaded the TLS files; this node's certificate expires at {}", expiry());
            }
            lastProblem = null;
        } catch (IOException | RuntimeException e) {
            String problem = String.valueOf(e.getMessage());
            if (!problem.equals(lastProblem)) {
                LOG.warn("Keeping the previous TLS files, since the changed ones are unusable: {}", problem);
            }
            lastProblem = problem;
        }
        Instant now = clock.instant();
        if (now.plus(EXPIRY_WARNING).isAfter(expiry()) && now.isAfter(nextExpiryWarning)) {
            nextExpiryWarning = now.plus(EXPIRY_WARNING_INTERVAL);
            LOG.warn(
                    "This node's certificate is valid only until {}; replace its files, no restart is needed",
                    expiry());
        }
    }

    private void logRejection(String cause) {
        long nowMs = clock.millis();
        long dueMs = nextRejectionLogMs.get();
        if (nowMs >= dueMs && nextRejectionLogMs.compareAndSet(dueMs, nowMs + REJECTION_LOG_INTERVAL_MS)) {
            LOG.warn("Rejected a connection to the peer listener: {}", cause);
        }
    }
}
