package dev.balsa.broker.security;

import dev.balsa.broker.config.AuthenticationMethod;
import dev.balsa.common.tls.HandshakeErrors;
import dev.balsa.common.tls.Pem;
import dev.balsa.common.tls.TlsIdentity;
import dev.balsa.common.tls.Trust;
import io.grpc.netty.shaded.io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.shaded.io.netty.handler.ssl.ClientAuth;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContext;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContextBuilder;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Set;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;

/**
 * The TLS contexts of a client listener that result from one consistent state of its PEM files.
 *
 * @param clientCa null if there is none
 */
record TlsContexts(
        SslContext grpcListener,
        SslContext kafkaListener,
        SSLContext httpListener,
        @Nullable X509ExtendedTrustManager clientCa,
        ListenerCertificates certificates) {
    static final List<String> PROTOCOLS = List.of("TLSv1.3", "TLSv1.2");

    /** @throws IOException if a file is unusable */
    static TlsContexts load(ListenerSecuritySettings.Tls files, ListenerSecuritySettings settings) throws IOException {
        TlsIdentity own = TlsIdentity.read(files.certificate(), files.key());
        Path clientCaFile = files.clientCa();
        List<X509Certificate> clientCas =
                clientCaFile == null ? List.of() : Pem.read(clientCaFile).certificates();
        X509ExtendedTrustManager clientCa = clientCas.isEmpty() ? null : Trust.of(clientCas);
        checkValidity(files, own);

        ClientAuth clientAuth = settings.wantsCertificate() ? ClientAuth.OPTIONAL : ClientAuth.NONE;
        DeferredTrust clients = new DeferredTrust(List.of());
        return new TlsContexts(
                GrpcSslContexts.configure(server(own, clients, clientAuth)).build(),
                server(
                                own,
                                clientCa == null ? clients : new ImmediateTrust(clientCa),
                                settings.requiresCertificate()
                                                || settings.methods().equals(Set.of(AuthenticationMethod.CERTIFICATE))
                                        ? ClientAuth.REQUIRE
                                        : clientAuth)
                        .build(),
                // With the CAs advertised, a browser prompts only if it has a matching certificate.
                jdkServer(own, new DeferredTrust(clientCas)),
                clientCa,
                new ListenerCertificates(own.chain(), clientCas));
    }

    private static void checkValidity(ListenerSecuritySettings.Tls files, TlsIdentity own) throws IOException {
        try {
            own.certificate().checkValidity();
        } catch (CertificateException e) {
            throw new IOException(
                    "the certificate in " + files.certificate() + " " + HandshakeErrors.describeCertificate(e), e);
        }
    }

    static SslContextBuilder server(TlsIdentity identity, TrustManager trust, ClientAuth clientAuth)
            throws IOException {
        return SslContextBuilder.forServer(identity.keyManagers())
                .trustManager(trust)
                .clientAuth(clientAuth)
                .protocols(PROTOCOLS);
    }

    private static SSLContext jdkServer(TlsIdentity identity, TrustManager trust) throws IOException {
        try {
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(identity.keyManagers().getKeyManagers(), new TrustManager[] {trust}, null);
            return context;
        } catch (GeneralSecurityException e) {
            throw new IOException("cannot use the certificate of " + identity + ": " + e.getMessage(), e);
        }
    }
}
