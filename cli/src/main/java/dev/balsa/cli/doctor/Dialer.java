package dev.balsa.cli.doctor;

import dev.balsa.broker.config.ListenerProtocol;
import dev.balsa.broker.http.listener.KafkaProbe;
import dev.balsa.broker.security.ListenerTls;
import dev.balsa.common.net.Endpoint;
import dev.balsa.common.tls.HandshakeErrors;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;

/** Connects to one address, and finds out what it speaks. It sends no password or token. Blocking; not thread-safe. */
final class Dialer {

    /** The connection preface and an empty SETTINGS frame (RFC 9113, section 3.4). */
    private static final String HTTP2_PREFACE = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\4\0\0\0\0\0";

    private static final int FRAME_TYPE_POSITION = 3;
    private static final int SETTINGS = 4;

    private final Target target;
    private final Endpoint endpoint;
    private final ClientSettings client;
    private final KafkaProbe kafka;
    private final List<InetAddress> addresses;
    private List<X509Certificate> chain = List.of();

    /** Resolves the host. */
    Dialer(Target target, ClientSettings client, KafkaProbe kafka) throws StepFailure {
        this.target = target;
        this.endpoint = Endpoint.parse(target.address());
        this.client = client;
        this.kafka = kafka;
        try {
            addresses = new ArrayList<>(List.of(InetAddress.getAllByName(endpoint.host())));
        } catch (UnknownHostException _) {
            throw new StepFailure(
                    Step.DNS,
                    "this machine cannot resolve " + endpoint.host(),
                    "set " + target.option() + " to a name that it can resolve, or add the name to DNS");
        }
    }

    /** The broker's certificates in the last handshake; empty without TLS. */
    List<X509Certificate> chain() {
        return chain;
    }

    /** Tries the likely protocol first, since a broker logs every connection in the wrong one. */
    ListenerProtocol detect(ListenerProtocol likely) throws StepFailure {
        boolean usesTls = client.security().isEncrypted();
        var protocols =
                List.of(likely, likely == ListenerProtocol.GRPC ? ListenerProtocol.KAFKA : ListenerProtocol.GRPC);
        for (ListenerProtocol protocol : protocols) {
            if (speaks(protocol, usesTls)) {
                return protocol;
            }
        }
        if (!chain.isEmpty()) {
            // In TLS 1.3 the client's handshake ends first, and a reset can overtake the broker's alert.
            throw rejectedClient("the connection was closed after the TLS handshake");
        }
        for (ListenerProtocol protocol : protocols) {
            if (speaks(protocol, !usesTls)) {
                throw tlsMismatch();
            }
        }
        throw new StepFailure(
                Step.PROTOCOL,
                "the port accepts connections, but speaks neither gRPC nor Kafka's protocol",
                "correct the port of " + target.option() + "; if it is right, check that " + target.broker()
                        + " is ready and below its limit of connections, and any proxy in front of it");
    }

    StepFailure tlsMismatch() {
        boolean usesTls = client.security().isEncrypted();
        return new StepFailure(
                Step.TLS,
                usesTls ? "the listener does not use TLS" : "the listener requires TLS",
                target.securityRemedy(
                        usesTls
                                ? "use the port of a TLS listener, or set security.protocol to PLAINTEXT or SASL_PLAINTEXT"
                                : "pass --ca FILE, or set security.protocol to SSL or SASL_SSL",
                        "listener.security.protocol.map and ssl.certificate.location"));
    }

    private boolean speaks(ListenerProtocol protocol, boolean usesTls) throws StepFailure {
        try (Socket socket = open(protocol, usesTls)) {
            if (protocol == ListenerProtocol.KAFKA) {
                kafka.greet(socket);
                return true;
            }
            socket.getOutputStream().write(HTTP2_PREFACE.getBytes(StandardCharsets.US_ASCII));
            byte[] frame = socket.getInputStream().readNBytes(FRAME_TYPE_POSITION + 1);
            return frame.length > FRAME_TYPE_POSITION && frame[FRAME_TYPE_POSITION] == SETTINGS;
        } catch (SocketTimeoutException _) {
            throw silence(target);
        } catch (IOException e) {
            if (e instanceof SSLException && String.valueOf(e.getMessage()).contains("internal_error")) {
                throw new StepFailure(
                        Step.TLS,
                        "the broker cannot complete a TLS handshake: " + e.getMessage(),
                        "correct the certificate in ssl.certificate.location on " + target.broker()
                                + " (or in the listener's override); its log and balsa cluster health name the cause");
            }
            String cause = HandshakeErrors.describe(e);
            if (cause == null || cause.contains("application_protocol")) {
                return false;
            }
            throw client.security().isEncrypted() ? handshakeFailure(cause, e) : tlsMismatch();
        }
    }

    static StepFailure silence(Target target) {
        return new StepFailure(
                Step.PROTOCOL,
                "the port accepts connections, but does not respond in time",
                "check that " + target.broker()
                        + " is not paused or overloaded, any proxy in front of it, and the port of " + target.option());
    }

    private StepFailure handshakeFailure(String cause, IOException error) {
        if (!(error.getCause() instanceof CertificateException rejected)) {
            return rejectedClient(cause);
        }
        String file = "the certificate in ssl.certificate.location on " + target.broker()
                + " (or in the listener's override)";
        String remedy;
        if (HandshakeErrors.isForAnotherHost(rejected)) {
            remedy = "add " + endpoint.host() + " to " + file + ", or set " + target.option()
                    + " to a host that it names";
        } else if (HandshakeErrors.isOutsideValidity(rejected)) {
            remedy = "replace " + file + ", or correct the clock of this machine";
        } else {
            remedy = "add its CA to --ca (ssl.ca.location), or correct " + file
                    + ", which any intermediate CAs must follow";
        }
        return new StepFailure(Step.TLS, cause, remedy);
    }

    private StepFailure rejectedClient(String cause) {
        return new StepFailure(
                Step.TLS,
                cause,
                target.securityRemedy(
                        "pass --cert with a valid certificate from a CA in the broker's ssl.ca.location, and check that"
                                + " --bootstrap names a client listener",
                        "ssl.ca.location and ssl.client.auth"));
    }

    /** @throws IOException if the TLS handshake fails */
    Socket open(ListenerProtocol protocol, boolean usesTls) throws StepFailure, IOException {
        Socket socket = connect();
        if (!usesTls) {
            return socket;
        }
        try {
            var secure = (SSLSocket)
                    client.tls().getSocketFactory().createSocket(socket, endpoint.host(), endpoint.port(), true);
            SSLParameters parameters = client.tlsParameters().get();
            parameters.setEndpointIdentificationAlgorithm("HTTPS");
            if (protocol == ListenerProtocol.GRPC) {
                parameters.setApplicationProtocols(new String[] {"h2"});
            }
            secure.setSSLParameters(parameters);
            secure.startHandshake();
            chain = ListenerTls.certificates(secure.getSession());
            return secure;
        } catch (IOException e) {
            socket.close();
            throw e;
        }
    }

    /** Like a client, it tries each address of the host. Those that fail are not tried again. */
    private Socket connect() throws StepFailure, IOException {
        int timeoutMs = Math.max(1, client.timeoutMs() / addresses.size());
        while (true) {
            Socket socket = new Socket();
            try {
                socket.setSoTimeout(client.timeoutMs());
                socket.connect(new InetSocketAddress(addresses.getFirst(), endpoint.port()), timeoutMs);
                return socket;
            } catch (IOException e) {
                socket.close();
                InetAddress failed = addresses.removeFirst();
                if (addresses.isEmpty()) {
                    throw new StepFailure(
                            Step.TCP,
                            "cannot connect to " + new Endpoint(failed.getHostAddress(), endpoint.port()) + " ("
                                    + e.getMessage() + ")",
                            target.unreachableRemedy());
                }
            }
        }
    }
}
