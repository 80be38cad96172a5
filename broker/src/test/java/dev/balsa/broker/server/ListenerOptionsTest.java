package dev.balsa.broker.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.config.BrokerConfig;
import dev.balsa.broker.config.ConfigException;
import dev.balsa.broker.config.ConfigReader;
import dev.balsa.broker.config.SecurityProtocol;
import dev.balsa.broker.config.TlsKeys;
import dev.balsa.broker.security.ListenerSecuritySettings;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** How the simple and the named listener options combine. The options of a row are separated by spaces. */
class ListenerOptionsTest {
    private static final String TLS =
            "ssl.certificate.location=c ssl.key.location=k ssl.ca.location=a peer.ssl.ca.location=p ";

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            node.id=1 | GRPC GRPC 127.0.0.1:9092
            listeners=plaintext://a:1 | GRPC GRPC 127.0.0.1:9092, PLAINTEXT KAFKA a:1
            listeners=PLAINTEXT://[::1]:1 grpc.listener.names=plaintext | PLAINTEXT GRPC [::1]:1
            listeners=GRPC://a:1,KAFKA://:2 advertised.listeners=kafka://b:3 | GRPC GRPC a:1, KAFKA KAFKA b:3
            listener=a:1 listeners=PLAINTEXT://a:2 grpc.listener.names=PLAINTEXT | GRPC GRPC a:1, PLAINTEXT GRPC a:2
            listener=0.0.0.0:1 advertised.listener=a:9 kafka.listener=0.0.0.0:2 | GRPC GRPC a:9, KAFKA KAFKA a:2
            advertised.listener=a:9 listeners=PLAINTEXT://:2 | GRPC GRPC a:9, PLAINTEXT KAFKA a:2
            """)
    void listenersHaveANameAProtocolAndAnAdvertisedAddress(String options, String expected) throws ConfigException {
        assertEquals(
                expected,
                settings(options).listeners().stream()
                        .map(listener -> listener.name() + " " + listener.protocol() + " " + listener.advertised())
                        .collect(Collectors.joining(", ")));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            PLAINTEXT | authentication.methods=certificate,password | [ANONYMOUS] [] false
            SSL | node.id=1 | [ANONYMOUS] [] false
            SSL | authentication.methods=certificate,password | [CERTIFICATE] [] false
            SSL | authentication.methods=certificate ssl.client.auth=none | [CERTIFICATE] [] false
            SSL | authentication.methods=certificate listener.name.a.ssl.client.auth=none | [ANONYMOUS] [] false
            SSL | ssl.client.auth=requested | [ANONYMOUS, CERTIFICATE] [] false
            SSL | ssl.client.auth=required | [CERTIFICATE] [] true
            SASL_PLAINTEXT | node.id=1 | [PASSWORD] [PLAIN, SCRAM-SHA-256, SCRAM-SHA-512] false
            SASL_PLAINTEXT | authentication.methods=anonymous,certificate sasl.enabled.mechanisms=PLAIN | [PASSWORD] [PLAIN] false
            SASL_SSL | authentication.methods=anonymous,certificate sasl.enabled.mechanisms=PLAIN | [CERTIFICATE, PASSWORD] [PLAIN] false
            SASL_SSL | ssl.client.auth=required sasl.enabled.mechanisms=PLAIN | [PASSWORD] [PLAIN] false
            SASL_SSL | listener.name.A.ssl.client.auth=required sasl.enabled.mechanisms=PLAIN | [PASSWORD] [PLAIN] true
            SASL_SSL | listener.name.a.ssl.client.auth=required listener.name.a.authentication.methods=certificate,password sasl.enabled.mechanisms=PLAIN | [PASSWORD] [PLAIN] true
            SASL_SSL | listener.name.a.authentication.methods=anonymous,password sasl.enabled.mechanisms=PLAIN | [ANONYMOUS, PASSWORD] [PLAIN] false
            """)
    void aListenerAcceptsWhatFitsItsSecurityProtocol(SecurityProtocol protocol, String options, String expected)
            throws ConfigException {
        ListenerSecuritySettings security = settings(
                        TLS + "listeners=A://a:1 listener.security.protocol.map=A:" + protocol + " " + options)
                .security()
                .listener("A");
        assertEquals(protocol.usesTls(), security.tls() != null);
        assertEquals(
                expected,
                security.methods().stream().map(Enum::name).sorted().toList() + " "
                        + new TreeSet<>(security.saslMechanisms()) + " " + security.requiresCertificate());
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            listeners=a:1 | NAME://HOST:PORT
            listeners=A.B://a:1 | is not a listener name
            listeners=A://a:1,a://a:2 | A is listed twice
            listeners=A://a:1 | A has no security protocol
            listener.security.protocol.map=A:TLS | is not a security protocol
            listeners=PLAINTEXT://0.0.0.0:1 | set PLAINTEXT in advertised.listeners
            advertised.listener=0.0.0.0:1 | is a wildcard address
            advertised.listener=[::0]:1 | is a wildcard address
            advertised.listener=$(POD_IP):1 | is no host name
            listeners=PLAINTEXT://a:1 listener.name.plaintext.sasl.enabled.mechanisms=PLAIN | make it SASL_PLAINTEXT
            listeners=PLAINTEXT://0.0.0.0:9092 | listener=127.0.0.1:9092 (the default)
            advertised.listeners=B://b:1 | advertised.listeners names the listener B
            grpc.listener.names=B | grpc.listener.names names the listener B
            listener.name.b.ssl.client.auth=required | names the listener B, but the listeners are GRPC
            listener.name.grpc.log.dir=x | can be followed by authentication.methods
            listener.security.protocol.map=GRCP:SASL_PLAINTEXT | names the listener GRCP
            listener= | there is no gRPC listener
            listener=a:1 listeners=GRPC://a:2 | both define the listener GRPC
            listeners=C://a:1 controller.listener.names=c listener.security.protocol.map=C:PLAINTEXT | peer.listener
            listeners=peer://a:1 listener.security.protocol.map=PEER:PLAINTEXT | peer.listener
            listeners=SSL://a:1 | set ssl.certificate.location
            listeners=PLAINTEXT://a:1 listener.name.plaintext.authentication.methods=password | make it SASL_PLAINTEXT
            listeners=PLAINTEXT://a:1 listener.name.plaintext.ssl.certificate.location=c | make it SSL
            listeners=PLAINTEXT://a:1 listener.name.plaintext.ssl.client.auth=required | needs TLS
            listeners=SASL_PLAINTEXT://a:1 listener.name.sasl_plaintext.authentication.methods=anonymous | name password
            TLS listeners=SSL://a:1 authentication.methods=password | fits none of authentication.methods
            """)
    void aMistakeIsNamedWithItsRemedy(String options, String expected) {
        ConfigException error = assertThrows(ConfigException.class, () -> settings(options.replace("TLS ", TLS)));
        assertTrue(error.problems().toString().contains(expected), error.problems()::toString);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            node.id=1 | true
            sasl.enabled.mechanisms=SCRAM-SHA-256,PLAIN | true
            sasl.enabled.mechanisms=SCRAM-SHA-256 | false
            sasl.enabled.mechanisms=SCRAM-SHA-256 grpc.listener.names=SASL_PLAINTEXT | true
            """)
    void saslPlaintextWarnsUnlessOnlyScramIsOffered(String options, boolean warns) throws ConfigException {
        List<String> warnings =
                settings("listeners=SASL_PLAINTEXT://a:1 " + options).warnings();
        assertEquals(warns, warnings.toString().contains("can be read on the network"), warnings::toString);
    }

    @Test
    void aListenersOwnAuthorityNeedsItsOwnNames() throws ConfigException {
        String partner = TLS + "listeners=SSL://a:1 ssl.client.auth=required listener.name.ssl.ssl.ca.location=b";
        assertTrue(settings(partner).warnings().toString().contains("SHARED NAMES"));
        String rules = " listener.name.ssl.ssl.principal.mapping.rules=RULE:CN=(.*)/partner-$1/";
        assertFalse(settings(partner + rules).warnings().toString().contains("SHARED NAMES"));
    }

    /** The options A. and B. are those of the listeners A and B. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            jwt.principal.prefix=                                                                     | false
            A.jwt.issuer=other                                                                        | true
            A.jwt.jwks.url=file:other                                                                 | true
            A.jwt.principal.claim=email                                                               | true
            A.jwt.issuer=other A.jwt.principal.prefix=p-                                              | false
            A.jwt.issuer=other jwt.principal.prefix=own-                                              | true
            A.jwt.issuer=other A.jwt.principal.prefix= jwt.principal.prefix=own-                      | true
            A.jwt.issuer=a A.jwt.principal.prefix=p- B.jwt.issuer=b B.jwt.principal.prefix=p-b-       | true
            A.jwt.issuer=a A.jwt.principal.prefix=p- B.jwt.issuer=a B.jwt.principal.prefix=p-         | false
            A.ssl.ca.location=b A.ssl.principal.mapping.rules=RULE:CN=(.*)/$1/                        | true
            A.ssl.ca.location=b A.ssl.principal.mapping.rules=RULE:CN=(.*)/p-$1/,DEFAULT              | true
            A.ssl.ca.location=b A.ssl.principal.mapping.rules=RULE:CN=(.*)/$1@p/                      | false
            A.ssl.ca.location=b A.ssl.principal.mapping.rules=RULE:CN=(.*)/P-$1/L B.jwt.principal.prefix=p- | true
            """)
    void issuersThatCanNameTheUsersOfAnotherAreReported(String options, boolean warns) throws ConfigException {
        String warnings = settings(TLS
                        + "listeners=A://a:1,B://a:2 listener.security.protocol.map=A:SASL_SSL,B:SASL_SSL"
                        + " authentication.methods=certificate,jwt jwt.issuer=own jwt.audience=a jwt.jwks.url=file:k"
                        + (" " + options).replace(" A.", " listener.name.a.").replace(" B.", " listener.name.b."))
                .warnings()
                .toString();
        assertEquals(warns, warnings.contains("SHARED NAMES"), warnings);
    }

    @Test
    void aVariableSetsAnOptionOfOneListener() throws ConfigException {
        BrokerConfig config = new ConfigReader(BrokerSettings.OPTIONS)
                .environment(Map.of("BALSA_LISTENER_NAME_SASL_SSL_SSL_CLIENT_AUTH", "required"))
                .read();
        assertEquals("required", config.forListener("SASL_SSL").get(TlsKeys.CLIENT_AUTH));
        assertEquals("none", config.forListener("SSL").get(TlsKeys.CLIENT_AUTH));
    }

    private static BrokerSettings settings(String options) throws ConfigException {
        Map<String, String> values = Stream.of(("log.dir=data " + options).split(" ", -1))
                .map(option -> option.split("=", 2))
                .collect(Collectors.toMap(option -> option[0], option -> option[1]));
        return BrokerSettings.of(
                new ConfigReader(BrokerSettings.OPTIONS).overrides(values).read());
    }
}
