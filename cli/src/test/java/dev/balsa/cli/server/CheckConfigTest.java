package dev.balsa.cli.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.security.CertificateAuthority;
import dev.balsa.cli.Balsa;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class CheckConfigTest {
    @ParameterizedTest
    @ValueSource(
            strings = {
                "jwt.jwks.url",
                "listener.name.a.jwt.jwks.url",
                "object.store.s3.endpoint",
                "listener",
                "num.partitions"
            })
    void noOutputShowsTheCredentialsInAUrl(String option) {
        var output = new StringWriter();
        var writer = new PrintWriter(output, true);
        Balsa.commandLine()
                .setOut(writer)
                .setErr(writer)
                .execute("server", "check-config", "--override", option + "=https://a:s3cret@host/keys?key=s3cret");
        assertTrue(output.toString().contains(option), output::toString);
        assertFalse(output.toString().contains("s3cret"), output::toString);
    }

    @ParameterizedTest
    @CsvSource({
        "ssl.key.location, broker.key, 0, ''",
        "ssl.key.location, other.key, 2, does not belong to the certificate",
        "peer.ssl.key.location, other.key, 2, does not belong to the certificate",
        "peer.ssl.ca.location, foreign/ca.pem, 2, other brokers would reject this one",
        "ssl.key.location, absent.key, 2, absent.key cannot be read"
    })
    void tlsFilesAreLoadedAsAtAStart(String option, String file, int exitCode, String message, @TempDir Path directory)
            throws IOException {
        var ca = CertificateAuthority.openOrCreate(directory);
        for (String name : List.of("broker", "other")) {
            ca.issue(name, List.of("127.0.0.1"), Instant.now().plus(Duration.ofDays(30)));
        }
        CertificateAuthority.openOrCreate(directory.resolve("foreign"));
        Path config = Files.writeString(directory.resolve("broker.properties"), """
            node.id=1
            controller.quorum.voters=1@127.0.0.1:9192
            log.dirs=%1$s/data
            ssl.certificate.location=%1$s/broker.pem
            ssl.key.location=%1$s/broker.key
            peer.ssl.certificate.location=%1$s/broker.pem
            peer.ssl.key.location=%1$s/broker.key
            peer.ssl.ca.location=%1$s/ca.pem
            listeners=SSL://127.0.0.1:9393
            """.formatted(directory));
        String override = option + "=" + directory.resolve(file);

        assertChecked(config, override, exitCode, message);
    }

    /** FILE stands for a file with the given content. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            jwt.jwks.url=file:FILE                 |                                    | 2 | it cannot be read
            jwt.jwks.url=https://127.0.0.1:1/keys  |                                    | 2 | it cannot be read
            jwt.jwks.url=file:FILE                 | ''                                 | 2 | no JSON Web Key Set
            jwt.jwks.url=file:FILE                 | {"issuer":"a"}                     | 2 | no JSON Web Key Set
            jwt.jwks.url=file:FILE                 | {"keys":[]}                        | 0 | no RSA or ECDSA key
            jwt.jwks.url=file:FILE                 | {"keys":[{"kty":"oct","k":"AQ"}]}  | 0 | no RSA or ECDSA key
            jwt.jwks.url=file:FILE | {"keys":[{"kty":"RSA","use":"enc","n":"AQ","e":"AQ"}]} | 0 | no RSA or ECDSA key
            bootstrap.admin.password.file=FILE     |                                    | 2 | given cannot be read
            bootstrap.admin.password.file=FILE     | ''                                 | 2 | a password must have
            bootstrap.admin.password.file=FILE     | s3cret                             | 0 | accepts a password
            ssl.principal.mapping.rules=RULE:.*//  |                                    | 2 | no certificate a name
            ssl.ca.location=DIRECTORY/broker.pem   |                                    | 0 | holds no CA
            authentication.methods=certificate     |                                    | 0 | no client can log in
            """)
    void allThatALoginNeedsIsChecked(
            String override, @Nullable String content, int exitCode, String message, @TempDir Path directory)
            throws IOException {
        CertificateAuthority.openOrCreate(directory)
                .issue("broker", List.of("127.0.0.1"), Instant.now().plus(Duration.ofDays(30)));
        Path file = directory.resolve("given");
        if (content != null) {
            Files.writeString(file, content);
        }
        Files.writeString(directory.resolve("keys"), "{\"keys\":[{\"kty\":\"RSA\",\"n\":\"AQ\",\"e\":\"AQ\"}]}");
        Path config = Files.writeString(directory.resolve("broker.properties"), """
            node.id=1
            controller.quorum.voters=1@127.0.0.1:9192
            log.dirs=%1$s/data
            ssl.certificate.location=%1$s/broker.pem
            ssl.key.location=%1$s/broker.key
            ssl.ca.location=%1$s/ca.pem
            peer.ssl.ca.location=%1$s/ca.pem
            peer.ssl.allowed.names=broker
            http.listener=127.0.0.1:9292
            http.ssl.enable=false
            authentication.methods=certificate,jwt
            jwt.issuer=a
            jwt.audience=b
            jwt.jwks.url=file:%1$s/keys
            """.formatted(directory));
        assertChecked(
                config,
                override.replace("FILE", file.toString()).replace("DIRECTORY", directory.toString()),
                exitCode,
                message);
    }

    private static void assertChecked(Path config, String override, int exitCode, String message) {
        var err = new StringWriter();
        assertEquals(
                exitCode,
                Balsa.commandLine()
                        .setOut(new PrintWriter(new StringWriter()))
                        .setErr(new PrintWriter(err))
                        .execute("server", "check-config", "--config", config.toString(), "--override", override),
                err::toString);
        assertTrue(err.toString().contains(message), err::toString);
        if (message.contains("cannot be read")) {
            assertEquals(
                    0,
                    Balsa.commandLine()
                            .setOut(new PrintWriter(new StringWriter()))
                            .setErr(new PrintWriter(err))
                            .execute(
                                    "server",
                                    "check-config",
                                    "--config",
                                    config.toString(),
                                    "--override",
                                    override,
                                    "--skip-unreadable"));
        }
    }
}
