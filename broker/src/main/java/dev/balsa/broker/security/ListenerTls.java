package dev.balsa.broker.security;

import dev.balsa.broker.config.PrincipalRules;
import dev.balsa.common.tls.CurrentSslContext;
import dev.balsa.common.tls.Reloadable;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContext;
import java.io.IOException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.InstantSource;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;

/**
 * Supplies the TLS contexts of a client listener, which follow changes to its PEM files. Thread-safe.
 *
 * <p>The contexts for gRPC and HTTP clients accept any certificate. Every listener must pass {@link #certificates} to
 * the {@link Authenticator}, and must not derive an identity from the TLS session itself.
 */
public final class ListenerTls {
    private final boolean wantsClientCertificates;
    private final boolean servesPlaintext;
    private final @Nullable PrincipalRules principalRules;
    private final TlsFiles<TlsContexts> contexts;

    /** @throws IOException if a file is unusable */
    ListenerTls(String name, ListenerSecuritySettings settings, InstantSource clock) throws IOException {
        ListenerSecuritySettings.Tls files = Objects.requireNonNull(settings.tls());
        wantsClientCertificates = settings.wantsCertificate();
        servesPlaintext = files.servesPlaintext();
        principalRules = files.principalRules();
        contexts = new TlsFiles<>(
                name,
                new Reloadable<>(files.files(), () -> TlsContexts.load(files, settings)),
                TlsContexts::certificates,
                clock);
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

    /** Whether the port also serves anonymous clients without TLS. */
    public boolean servesPlaintext() {
        return servesPlaintext;
    }

    /** Returns the name of a certificate's user; empty if no rule matches its subject. */
    Optional<String> userName(X509Certificate certificate) {
        return principalRules == null
                ? Optional.of(CommonName.of(certificate))
                : principalRules.userName(certificate.getSubjectX500Principal().getName());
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

    TlsFiles<?> files() {
        return contexts;
    }
}
