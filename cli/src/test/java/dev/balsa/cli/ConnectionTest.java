package dev.balsa.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.client.config.ConfigException;
import dev.balsa.client.net.ClientSecurity;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

class ConnectionTest {
    @TempDir
    private Path directory;

    @Test
    void aCredentialOnTheCommandLineReplacesThatOfTheProfile() throws IOException {
        assertEquals(
                Map.of(
                        "bootstrap.servers", "127.0.0.1:1,127.0.0.1:2",
                        "client.id", "balsa-cli",
                        "security.protocol", "SASL_SSL",
                        "ssl.ca.location", "ca.pem",
                        "sasl.username", "alice",
                        "sasl.password.file", "secret"),
                options("--profile", profile().toString(), "--user", "alice", "--password-file", "secret"));
        assertEquals(
                "bob.key",
                options("--profile", profile().toString(), "--cert", "bob.pem").get("ssl.key.location"));
    }

    @Test
    void theDefaultProfileAppliesOnlyToItsOwnBrokers() throws IOException {
        Profile profile = Profile.load(profile());
        assertTrue(Connection.appliesTo(profile, "localhost:2"));
        assertFalse(Connection.appliesTo(profile, "127.0.0.1:1,elsewhere:1"));
    }

    @Test
    void aPlaintextClusterClearsTheSecurityOptionsOfTheProfile() throws IOException {
        Path file = profile();
        Profile.load(file).save("127.0.0.1:3", directory, Map.of());
        assertEquals(
                Map.of("bootstrap.servers", "127.0.0.1:3"), Profile.load(file).clientOptions());
    }

    @Test
    void secretsAreRejectedAsArgumentsAndNotRepeated() {
        CommandFailure failure =
                assertThrows(CommandFailure.class, () -> options("-b", "a:1", "-X", "sasl.password=s3cret"));
        assertEquals(ExitCode.USAGE, failure.exitCode());
        assertFalse(failure.line().contains("s3cret"), failure::line);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "sasl.mechanism=SCRAM-SHA-512",
                "sasl.mechanisms=scram-sha-512 ",
                "sasl.mechanism=SCRAM-SHA512",
                "sasl.mechanizm=SCRAM-SHA-512",
                "sasl.jaas.config=a.ScramLoginModule required username=a password=b;"
            })
    void aCredentialOnTheCommandLineDoesNotTurnOffTheScramOfTheProfile(String line) throws IOException {
        String file = Files.writeString(
                        directory.resolve("scram"), "bootstrap.servers=a:1\nsecurity.protocol=SASL_PLAINTEXT\n" + line)
                .toString();
        String secret = Files.writeString(directory.resolve("secret"), "s3cret").toString();
        assertThrows(
                ConfigException.class,
                () -> ClientSecurity.of(options("--profile", file, "--user", "a", "--password-file", secret)));
        assertThrows(
                ConfigException.class, () -> ClientSecurity.of(options("--profile", file, "--token-file", secret)));
    }

    @Test
    void aProtocolOnTheCommandLineReplacesTheTlsOfTheProfileButConflictsWithAFlag() throws IOException {
        String file = profile().toString();
        assertFalse(
                options("--profile", file, "-X", "security.protocol=PLAINTEXT").containsKey("ssl.ca.location"));
        assertThrows(
                ConfigException.class,
                () -> options("--profile", file, "--ca", "ca.pem", "-X", "security.protocol=PLAINTEXT"));
    }

    @Test
    void anAddressWithCredentialsIsRejectedBeforeItCanBeSaved() {
        var error = assertThrows(ConfigException.class, () -> options("-b", "a:s3cret@host:1"));
        assertFalse(String.valueOf(error.getMessage()).contains("s3cret"));
    }

    @Test
    void aMissingFileInTheEnvironmentIsNoEmptyProfile() {
        var profiles = new Profiles(
                Map.of("BALSA_PROFILE", directory.resolve("missing.properties").toString()));
        assertThrows(CommandFailure.class, profiles::current);
    }

    private Path profile() throws IOException {
        return Files.writeString(directory.resolve("profile"), """
                bootstrap.servers=127.0.0.1:1,127.0.0.1:2
                cluster.dir=/cluster
                security.protocol=SSL
                ssl.ca.location=ca.pem
                ssl.certificate.location=admin.pem
                ssl.key.location=admin.key
                """);
    }

    private static Map<String, String> options(String... arguments) throws IOException {
        return CommandLine.populateCommand(new Connection(), arguments).options();
    }
}
