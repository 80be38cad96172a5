package dev.balsa.broker.cluster.health;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.balsa.broker.config.BrokerConfig;
import dev.balsa.broker.config.ConfigReader;
import dev.balsa.broker.config.ListenerConfig;
import dev.balsa.broker.security.BrokerSecurity;
import dev.balsa.broker.security.SecuritySettings;
import dev.balsa.broker.security.TestIssuer;
import dev.balsa.broker.security.UserDirectory;
import dev.balsa.broker.security.WrongPortLog;
import dev.balsa.broker.security.access.ScramCredential;
import dev.balsa.broker.security.access.ScramUser;
import dev.balsa.broker.security.access.SecurityImage;
import dev.balsa.broker.server.BrokerSettings;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LoginHealthTest {
    private final AtomicLong nanos = new AtomicLong();
    private SecurityImage users = SecurityImage.EMPTY;

    @Test
    void followsTheKeysForTokensWithoutAnyLogin(@TempDir Path directory) throws Exception {
        Path keys = directory.resolve("jwks.json");
        SecuritySettings settings = settings(Map.of(
                "sasl.enabled.mechanisms", "OAUTHBEARER",
                "jwt.issuer", "a",
                "jwt.audience", "b",
                "jwt.jwks.url", keys.toUri().toString()));
        try (BrokerSecurity security = start(settings)) {
            assertEquals(List.of("ERROR TOKEN_KEYS_UNUSABLE"), problems(security, settings));
            var _ = new TestIssuer(directory);
            awaitProblems(security, settings);
            Files.writeString(keys, "<html>");
            awaitProblems(security, settings, "WARNING TOKEN_KEYS_UNUSABLE");
            Files.writeString(keys, "{\"keys\":[]}");
            awaitProblems(security, settings, "ERROR TOKEN_KEYS_UNUSABLE");
        }
    }

    @Test
    void reportsMissingUsersAndALostBootstrapPassword(@TempDir Path directory) throws Exception {
        Path password = Files.writeString(directory.resolve("password"), "s3cret");
        SecuritySettings settings = settings(Map.of(
                "sasl.enabled.mechanisms", "SCRAM-SHA-512", "bootstrap.admin.password.file", password.toString()));
        try (BrokerSecurity security = start(settings)) {
            List<ScramCredential> credentials = ScramCredential.ofPassword("s3cret", UUID::randomUUID);
            setUser(credentials.subList(0, 1));
            assertEquals(List.of("WARNING LOGIN_IMPOSSIBLE"), problems(security, settings));
            setUser(credentials);
            assertEquals(List.of(), problems(security, settings));
            Files.delete(password);
            security.reloadSoon().get();
            assertEquals(List.of("ERROR BOOTSTRAP_PASSWORD_UNUSABLE"), problems(security, settings));
        }
    }

    private void setUser(List<ScramCredential> credentials) {
        var user = new ScramUser("alice", credentials);
        users = new SecurityImage(new TreeMap<>(Map.of(user.key(), user)));
    }

    private static SecuritySettings settings(Map<String, String> more) throws Exception {
        Map<String, String> options = new HashMap<>(more);
        options.put("listeners", "SASL_PLAINTEXT://localhost:1");
        BrokerConfig config =
                new ConfigReader(BrokerSettings.OPTIONS).overrides(options).read();
        List<String> problems = new ArrayList<>();
        SecuritySettings settings = SecuritySettings.of(config, ListenerConfig.all(config, problems), problems);
        assertEquals(List.of(), problems);
        return settings;
    }

    private BrokerSecurity start(SecuritySettings settings) throws Exception {
        return BrokerSecurity.start(
                settings,
                UserDirectory.EMPTY,
                new WrongPortLog(Map.of(), nanos::get),
                new BrokerSecurity.Dependencies(
                        nanos::get, InstantSource.system(), _ -> Executors.newSingleThreadScheduledExecutor()));
    }

    private void awaitProblems(BrokerSecurity security, SecuritySettings settings, String... expected) {
        await().atMost(Duration.ofMinutes(1)).untilAsserted(() -> {
            nanos.addAndGet(Duration.ofSeconds(2).toNanos());
            assertEquals(List.of(expected), problems(security, settings));
        });
    }

    private List<String> problems(BrokerSecurity security, SecuritySettings settings) {
        return new LoginHealth(security::loginFaults, settings, Set.of("SASL_PLAINTEXT"), () -> users)
                .checkBroker(1).stream()
                        .map(problem -> problem.severity() + " " + problem.kind())
                        .toList();
    }
}
