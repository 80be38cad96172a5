package dev.balsa.broker.security;

import dev.balsa.broker.config.ListenerConfig;
import dev.balsa.broker.config.PeerTlsMode;
import dev.balsa.common.net.ChannelSecurity;
import dev.balsa.common.tls.CurrentSslContext;
import dev.balsa.common.tls.HandshakeErrors;
import dev.balsa.common.tls.Pem;
import dev.balsa.common.tls.Reloadable;
import dev.balsa.common.tls.TlsIdentity;
import io.grpc.netty.shaded.io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.shaded.io.netty.handler.ssl.ClientAuth;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContext;
import java.io.IOException;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Supplies the TLS contexts for connections between brokers, which follow changes to the PEM files. Thread-safe. */
public final class PeerTls {
    private static final Logger LOG = LoggerFactory.getLogger(PeerTls.class);
    private static final long REJECTION_LOG_INTERVAL_MS = 5_000;

    private record Contexts(
            SslContext listener, SslContext channels, ListenerCertificates certificates, PeerPolicy policy) {}

    private final PeerTlsMode mode;
    private final InstantSource clock;
    private final AtomicLong nextRejectionLogMs = new AtomicLong();
    private final TlsFiles<Contexts> contexts;

    /** @throws IOException if a file is unusable, or the other brokers would reject this one */
    PeerTls(SecuritySettings.PeerFiles files, InstantSource clock) throws IOException {
        this.mode = files.mode();
        this.clock = clock;
        contexts = new TlsFiles<>(
                ListenerConfig.PEER, new Reloadable<>(files.files(), () -> load(files)), Contexts::certificates, clock);
    }

    /** Whether the peer listener also serves plaintext, and so anyone. */
    public boolean acceptsPlaintext() {
        return mode != PeerTlsMode.REQUIRE;
    }

    /** Accepts only brokers. */
    public SslContext listenerContext() {
        return new CurrentSslContext(() -> contexts.get().listener());
    }

    /** With TLS, presents this broker's certificate, and accepts only that of a broker on the dialed host. */
    public ChannelSecurity channels() {
        return mode == PeerTlsMode.ACCEPT
                ? ChannelSecurity.PLAINTEXT
                : new ChannelSecurity(new CurrentSslContext(() -> contexts.get().channels()), null);
    }

    /** The certificate in use, followed by any intermediate CAs. */
    public List<X509Certificate> chain() {
        return contexts.get().certificates().chain();
    }

    public PeerPolicy policy() {
        return contexts.get().policy();
    }

    TlsFiles<?> files() {
        return contexts;
    }

    private Contexts load(SecuritySettings.PeerFiles files) throws IOException {
        TlsIdentity own = TlsIdentity.read(files.certificate(), files.key());
        List<X509Certificate> clientCas = new ArrayList<>();
        for (Path file : files.clientCas()) {
            clientCas.addAll(Pem.read(file).certificates());
        }
        var policy = new PeerPolicy(Pem.read(files.ca()).certificates(), clientCas, files.names());
        PeerTrust peers = policy.trust(this::logRejection);
        try {
            peers.checkClientTrusted(
                    own.chain().toArray(X509Certificate[]::new), own.key().getAlgorithm());
        } catch (CertificateException e) {
            throw new IOException(
                    "other brokers would reject this one: the certificate in " + files.certificate() + " "
                            + HandshakeErrors.describeCertificate(e),
                    e);
        }
        return new Contexts(
                GrpcSslContexts.configure(TlsContexts.server(own, peers, ClientAuth.REQUIRE))
                        .build(),
                GrpcSslContexts.forClient()
                        .keyManager(own.keyManagers())
                        .trustManager(peers)
                        .protocols(TlsContexts.PROTOCOLS)
                        .endpointIdentificationAlgorithm("HTTPS")
                        .build(),
                new ListenerCertificates(own.chain(), policy.peerCas()),
                policy);
    }

    private void logRejection(String cause) {
        long nowMs = clock.millis();
        long dueMs = nextRejectionLogMs.get();
        if (nowMs >= dueMs && nextRejectionLogMs.compareAndSet(dueMs, nowMs + REJECTION_LOG_INTERVAL_MS)) {
            LOG.warn("Rejected a connection to the peer listener: {}", cause);
        }
    }
}
