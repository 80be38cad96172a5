package dev.balsa.client.net;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.client.admin.AdminOptions;
import dev.balsa.client.config.ConfigException;
import dev.balsa.client.config.SecurityRules;
import dev.balsa.common.net.ChannelSecurity;
import dev.balsa.common.net.Urls;
import java.io.IOException;
import java.io.StringReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

class ClientSecurityTest {
    private static final Map<String, String> NAMES = Map.of(
            "bootstrap", "bootstrap.servers",
            "ca_file", "ssl.ca.location",
            "certificate_file", "ssl.certificate.location",
            "key_file", "ssl.key.location",
            "user", "sasl.username",
            "token_file", "sasl.oauthbearer.token.file");

    @TempDir
    private Path directory;

    private static List<Arguments> cases(String kind) throws IOException {
        return Files.readAllLines(Path.of("conformance/security-cases.txt")).stream()
                .filter(line -> line.startsWith(kind))
                .map(line -> line.split(" [|] ", -1))
                .map(row -> Arguments.of(row[1].strip(), row[2].strip()))
                .toList();
    }

    static List<Arguments> options() throws IOException {
        return cases("options");
    }

    static List<Arguments> texts() throws IOException {
        return cases("redact");
    }

    @ParameterizedTest
    @MethodSource("texts")
    void redactsLikeAllClients(String text, String expected) {
        assertEquals(expected, Urls.redact(text));
    }

    @ParameterizedTest
    @MethodSource("options")
    void appliesOptionsLikeAllClients(String given, String expected) throws IOException {
        Map<String, String> options = new HashMap<>();
        for (String option : given.split(" ", -1)) {
            String[] parts = option.split("=", 2);
            options.put(NAMES.getOrDefault(parts[0], "sasl." + parts[0]), parts[1]);
        }
        String tls = options.remove("sasl.tls");
        boolean logsIn = options.keySet().stream().anyMatch(name -> name.startsWith("sasl."));
        options.put(
                "security.protocol",
                switch (tls == null ? "true" : tls) {
                    case "true" -> logsIn ? "SASL_SSL" : "SSL";
                    case "false" -> "SASL_PLAINTEXT";
                    default -> Objects.requireNonNull(tls);
                });
        expect(expected, options);
    }

    /** LOGIN stands for a user name and password, and JAAS for the same in a login module. */
    @ParameterizedTest
    @CsvSource(delimiterString = " | ", quoteCharacter = '`', textBlock = """
            PLAINTEXT      | ssl.protocol=TLSv1.3 & sasl.kerberos.service.name= & ssl.ca.location= | plaintext none
            SSL            | schema.registry.ssl.truststore.location=a & registry.security.protocol=SSL | tls none
            SSL            | enable.ssl.certificate.verification=true & ssl.enabled.protocols=TLSv1.1,TLSv1.2 | tls none
            sasl_ssl       | LOGIN & sasl.mechanisms=plain & sasl.mechanism=PLAIN | tls Basic YTpzM2NyZXQ=
            SASL_SSL       | sasl.jaas.config=a.b.PlainLoginModule JAAS | tls Basic YTpzM2NyZXQ=
            SASL_SSL       | sasl.mechanisms=OAUTHBEARER & sasl.oauthbearer.token.endpoint.url=file:TOKEN | tls Bearer t0ken
            SASL_SSL       | sasl.jaas.config=OAuthBearerLoginModule required ; & sasl.oauthbearer.token.file=TOKEN | tls Bearer t0ken
            SASL_PLAINTEXT | LOGIN & sasl.mechanism=SCRAM-SHA-512 | error no SCRAM.*unencrypted
            SASL_PLAINTEXT | LOGIN & sasl.mechanisms=\\ scram-sha-256\\t | error no SCRAM
            SASL_SSL       | LOGIN & sasl.mechanism=SCRAM-SHA-512 | error no SCRAM.*sasl.mechanism=PLAIN
            SASL_PLAINTEXT | sasl.jaas.config=a.ScramLoginModule JAAS | error no SCRAM
            SASL_PLAINTEXT | sasl.jaas.config=a.ScramLoginModule JAAS & sasl.mechanism=PLAIN | error conflicts
            SASL_PLAINTEXT | LOGIN & sasl.mechanism=PLAIN & sasl.mechanisms=SCRAM-SHA-512 | error conflict
            SASL_PLAINTEXT | LOGIN & sasl.mechanism=SCRAM-SHA-512 & sasl.mechanism=PLAIN | error two values
            SASL_PLAINTEXT | LOGIN & SASL_MECHANISM=SCRAM-SHA-512 | error did you mean sasl.mechanism
            SASL_PLAINTEXT | LOGIN & sasl.mechanism\\ =SCRAM-SHA-512 | error did you mean sasl.mechanism
            SASL_PLAINTEXT | LOGIN & sals.mechanism=SCRAM-SHA-512 | error did you mean sasl.mechanism
            SASL_PLAINTEXT | LOGIN & producer.sasl.mechanism=SCRAM-SHA-512 | error did you mean sasl.mechanism
            SASL_SSL       | LOGIN & sasl.mechanisms=GSSAPI | error not supported
            ``             | securty.protocol=SSL | error did you mean security.protocol
            ``             | securityProtocol=SSL | error did you mean security.protocol
            ``             | \\ufeffsecurity.protocol=SSL | error did you mean security.protocol
            ``             | spring.kafka.security.protocol=SSL | error did you mean security.protocol
            ``             | ssl=true | error 'ssl' is unknown
            ``             | tls.enabled=true | error 'tls.enabled' is unknown
            ``             | ssl.truststore.certificates=a | error no effect with security.protocol=PLAINTEXT
            SSL            | LOGIN | error no effect with security.protocol=SSL
            SSL            | ssl.key.pem=s3cret | error did you mean ssl.keystore.key
            SSL            | ssl.crl.location=a | error not supported
            SSL            | enable.ssl.certificate.verification=false | error not supported
            SSL            | ssl.truststore.password=s3cret | error without ssl.truststore.location
            SSL            | ssl.enabled.protocols=TLSv1.2,TLS1.3 | error unsupported version
            SSL            | ssl.cipher.suites=TLS_AES_128_GCM_SHA256,HIGH | error unsupported suite 'HIGH'
            SASL_SSL       | LOGIN & sasl.client.callback.handler.class=a | error not supported
            SASL_SSL       | LOGIN & sasl.password.file=TOKEN | error conflict
            SASL_SSL       | LOGIN & sasl.mechanism=OAUTHBEARER | error needs sasl.oauthbearer.token.file
            SASL_SSL       | sasl.mechanism=PLAIN & sasl.oauthbearer.token.file=TOKEN | error conflicts
            SASL_SSL       | sasl.oauthbearer.token.endpoint.url=https://a:s3cret@b | error does not request tokens
            SASL_SSL       | sasl.oauthbearer.token.endpoint.url=file://a:s3cret@b/ c | error endpoint.url
            SASL_SSL       | LOGIN & sasl.jaas.config=PlainLoginModule JAAS | error conflict
            SASL_SSL       | sasl.password=b & sasl.jaas.config=PlainLoginModule JAAS | error conflict
            SASL_SSL       | sasl.jaas.config=Krb5LoginModule JAAS | error no supported login module
            SASL_SSL       | sasl.jaas.config=PlainLoginModule JAAS ScramLoginModule JAAS | error several
            SASL_SSL       | sasl.jaas.config=PlainLoginModule required username=a password=b s3cret; | error malformed
            SASL_SSL       | sasl.jaas.config=PlainLoginModule required username=a password=b tokenauth=true; | error unsupported option
            SASL_SSL       | sasl.jaas.config=OAuthBearerLoginModule required clientSecret="s3cret"; | error unsupported option
            """)
    void appliesOrRejectsKafkasOptions(String protocol, String lines, String expected) throws IOException {
        String file = (protocol.isEmpty() ? "" : "security.protocol=" + protocol + "\n")
                + lines.replace("LOGIN", "sasl.username=a & sasl.password=s3cret")
                        .replace("JAAS", "required username='a' password=\"s3cret\";")
                        .replace(" & ", "\n");
        Map<String, String> options;
        try {
            options = SecurityRules.load(new StringReader(file), "file");
        } catch (ConfigException e) {
            assertError(expected, e);
            return;
        }
        expect(expected, options);
    }

    @Test
    void noOtherOptionOfKafkaIsTakenForAMisspelledSecurityOption() {
        Stream.of(ProducerConfig.configNames(), ConsumerConfig.configNames(), AdminClientConfig.configNames())
                .flatMap(names -> names.stream())
                .forEach(name -> assertEquals(
                        name.matches("(ssl|sasl|security)[.].*"), SecurityRules.isSecurityOption(name), name));
    }

    private void expect(String expected, Map<String, String> options) throws IOException {
        String token = Files.writeString(directory.resolve("token"), "t0ken\n").toString();
        options.replaceAll((name, value) -> value.replace("TOKEN", token));
        options.putIfAbsent("bootstrap.servers", "127.0.0.1:1");
        if (expected.startsWith("error ")) {
            assertError(expected, assertThrows(ConfigException.class, () -> outcome(options)));
        } else {
            assertEquals(expected, outcome(options));
        }
    }

    private static void assertError(String expected, ConfigException error) {
        String message = String.valueOf(error.getMessage());
        Pattern pattern = Pattern.compile(expected.substring("error ".length()), Pattern.CASE_INSENSITIVE);
        assertTrue(pattern.matcher(message).find(), message);
        assertFalse(message.contains("s3cret"), message);
    }

    private static String outcome(Map<String, String> options) {
        Map<String, String> selected = AdminOptions.selectFrom(options);
        var values = AdminOptions.TABLE.read(selected);
        assertEquals(List.of(), values.warnings());
        ChannelSecurity security = ClientSecurity.of(selected);
        assertFalse((values + " " + security).matches("(?s).*(s3cret|YTpz|t0ken).*"));
        Supplier<String> header = security.authorization();
        return (security.isEncrypted() ? "tls " : "plaintext ") + (header == null ? "none" : header.get());
    }
}
