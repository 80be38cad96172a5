package dev.balsa.broker.http;

import dev.balsa.broker.security.ListenerTls;
import java.security.cert.X509Certificate;
import java.util.List;
import javax.net.ssl.SSLEngine;
import org.eclipse.jetty.alpn.server.ALPNServerConnectionFactory;
import org.eclipse.jetty.http.HttpException;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.server.ConnectionFactory;
import org.eclipse.jetty.server.DetectorConnectionFactory;
import org.eclipse.jetty.server.HttpConfiguration;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.SecureRequestCustomizer;
import org.eclipse.jetty.server.SslConnectionFactory;
import org.eclipse.jetty.util.ssl.SslContextFactory;
import org.jspecify.annotations.Nullable;

/** Adds TLS to the HTTP listener. */
final class TlsConnectors {
    private TlsConnectors() {}

    static void configure(HttpConfiguration http, ListenerTls tls) {
        // Plaintext is always parsed, if only to tell the client what is wrong.
        http.addCustomizer((request, _) -> {
            if (!isEncrypted(request) && !tls.servesPlaintext()) {
                throw new HttpException.RuntimeException(
                        HttpStatus.BAD_REQUEST_400, "this port requires TLS; use https://");
            }
            return request;
        });
        // Probes and scrapers connect by IP address, which the certificate need not name.
        http.addCustomizer(new SecureRequestCustomizer(false));
    }

    /** Offers both protocols with ALPN. A client without it gets HTTP/1.1. */
    static ConnectionFactory[] factories(ListenerTls tls, ConnectionFactory http1, ConnectionFactory http2) {
        var alpn = new ALPNServerConnectionFactory(http2.getProtocol(), "http/1.1");
        alpn.setDefaultProtocol(http1.getProtocol());
        var ssl = new SslConnectionFactory(new CurrentEngines(tls), alpn.getProtocol());
        return new ConnectionFactory[] {new DetectorConnectionFactory(ssl), http1, alpn, http2};
    }

    /** Returns the chain that the client has presented, which is not validated yet; empty if there is none. */
    static List<X509Certificate> certificates(Request request) {
        EndPoint.SslSessionData session = session(request);
        return ListenerTls.certificates(session == null ? null : session.sslSession());
    }

    static boolean isEncrypted(Request request) {
        return session(request) != null;
    }

    private static EndPoint.@Nullable SslSessionData session(Request request) {
        return request.getConnectionMetaData().getConnection().getEndPoint().getSslSessionData();
    }

    /** Creates each connection's engine from the latest certificate. */
    private static final class CurrentEngines extends SslContextFactory.Server {
        private final ListenerTls tls;

        CurrentEngines(ListenerTls tls) {
            this.tls = tls;
            setSslContext(tls.serverContext());
            setRenegotiationAllowed(false);
        }

        @Override
        public SSLEngine newSSLEngine() {
            SSLEngine engine = tls.newServerEngine();
            engine.setEnabledCipherSuites(getSelectedCipherSuites());
            return engine;
        }

        @Override
        public SSLEngine newSSLEngine(String host, int port) {
            return newSSLEngine();
        }
    }
}
