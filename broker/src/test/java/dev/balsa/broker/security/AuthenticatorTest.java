package dev.balsa.broker.security;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.crypto.MACSigner;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.PlainJWT;
import com.nimbusds.jwt.SignedJWT;
import dev.balsa.broker.config.AuthenticationMethod;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.security.access.Principal;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class AuthenticatorTest implements UserDirectory {
    private static final String HOST = "10.0.0.1";
    private static final int MAX_QUEUED = 200;

    @TempDir
    private Path directory;

    private final Queue<Runnable> work = new ArrayDeque<>();
    private final List<String> audit = new ArrayList<>();
    private String prefix = "";
    private Instant now = Instant.parse("2030-01-01T00:00:00Z");
    private String password = "s3cret";
    private int hashes;
    private TestIssuer issuer;
    private Authenticator authenticator;

    @BeforeEach
    void create() throws Exception {
        issuer = new TestIssuer(directory);
        authenticator = accepting(AuthenticationMethod.PASSWORD, AuthenticationMethod.JWT);
    }

    @Test
    void aPasswordIsHashedOnAWorkerAndOncePerConnection() {
        LoginSession session = session(HOST);
        CompletableFuture<Principal> first = session.authenticate(basic("alice", password));
        CompletableFuture<Principal> second = session.authenticate(basic("alice", password));
        assertFalse(first.isDone());
        assertEquals("User:alice", outcome(first));
        assertEquals("User:alice", outcome(second));
        assertTrue(session.authenticate(basic("alice", password)).isDone());
        assertEquals(1, hashes);
        assertEquals("CREDENTIALS_INVALID", outcome(session.authenticate(basic("alice", "guess"))));
        assertEquals("CREDENTIALS_MISSING", outcome(session.authenticate(null)));
    }

    @Test
    void aChangedPasswordEndsTheLoginOfAnOpenConnection() {
        LoginSession session = session(HOST);
        String old = basic("alice", password);
        assertEquals("User:alice", outcome(session.authenticate(old)));
        password = "with:colon";
        assertEquals("CREDENTIALS_INVALID", outcome(session.authenticate(old)));
        assertEquals("User:alice", outcome(session.authenticate(basic("alice", password))));
    }

    @Test
    void parallelGuessesAreLimitedPerHostAndUser() {
        LoginSession established = session(HOST);
        assertEquals("User:alice", outcome(established.authenticate(basic("alice", password))));
        List<CompletableFuture<Principal>> guesses = Stream.generate(
                        () -> session(HOST).authenticate(basic("alice", "guess")))
                .limit(50)
                .toList();
        assertEquals(
                40,
                guesses.stream()
                        .map(this::outcome)
                        .filter("TOO_MANY_FAILED_LOGINS"::equals)
                        .count());
        assertEquals(11, hashes);
        assertEquals("TOO_MANY_FAILED_LOGINS", login(basic("alice", password)));

        assertEquals("User:alice", outcome(established.authenticate(basic("alice", password))));
        assertEquals("User:alice", outcome(session("10.0.0.2").authenticate(basic("alice", password))));
        assertEquals("User:bob", login(basic("bob", password)));
        now = now.plusSeconds(1);
        assertEquals("User:alice", login(basic("alice", password)));
        assertEquals(10, audit.size());
        assertFalse(audit.toString().contains("guess"), audit::toString);
    }

    @Test
    void guessesForManyUsersAreLimitedPerHost() {
        for (int i = 0; i < 100; i++) {
            assertEquals("CREDENTIALS_INVALID", login(basic("user-" + i, "guess")));
        }
        assertEquals("TOO_MANY_FAILED_LOGINS", login(basic("another", "guess")));
    }

    @Test
    void aFullQueueIsRetriable() {
        for (int i = 0; i < MAX_QUEUED; i++) {
            assertFalse(session(HOST).authenticate(basic("alice", password)).isDone());
        }
        assertEquals("AUTHENTICATION_UNAVAILABLE", login(basic("alice", password)));
    }

    @Test
    void wrongCredentialsDoNotFallBackToAnonymous() throws Exception {
        authenticator = accepting(AuthenticationMethod.PASSWORD, AuthenticationMethod.ANONYMOUS);
        assertEquals("User:ANONYMOUS", login(null));
        for (String header : List.of(basic("alice", "guess"), bearer(claims()), "", "Basic", "Basic !", "Digest x")) {
            assertEquals("CREDENTIALS_INVALID", login(header), header);
        }
    }

    @Test
    void aTokenNeedsTheRightSignatureAndClaims() throws Exception {
        assertEquals("User:carol", login(bearer(claims())));
        SignedJWT symmetric = new SignedJWT(new JWSHeader(JWSAlgorithm.HS256), claims().build());
        symmetric.sign(new MACSigner(Files.readAllBytes(directory.resolve("jwks.json"))));
        String[] valid = issuer.sign(claims().build()).split("[.]", -1);
        String[] other = issuer.sign(claims().subject("admin").build()).split("[.]", -1);
        for (String header : List.of(
                bearer(claims().issuer("https://other.test")),
                bearer(claims().audience("other")),
                bearer(claims().expirationTime(null)),
                bearer(claims().subject(null)),
                bearer(claims().subject("*")),
                bearer(claims().subject("ANONYMOUS")),
                bearer(claims().subject("line\nbreak")),
                "Bearer " + valid[0] + "." + other[1] + "." + valid[2],
                "Bearer " + symmetric.serialize(),
                "Bearer " + new PlainJWT(claims().build()).serialize(),
                "Bearer nonsense")) {
            assertEquals("CREDENTIALS_INVALID", login(header), header);
        }
    }

    @Test
    void anIssuerWithAPrefixCannotNameOtherUsers() throws Exception {
        prefix = "partner-";
        authenticator = accepting(AuthenticationMethod.JWT);
        assertEquals("User:partner-admin", login(bearer(claims().subject("admin"))));
    }

    @Test
    void aTokenExpiresOnAnOpenConnectionWithoutThrottlingOthers() throws Exception {
        LoginSession session = session(HOST);
        String header = bearer(claims());
        assertEquals("User:carol", outcome(session.authenticate(header)));
        now = now.plus(Duration.ofMinutes(6));
        for (int i = 0; i < 10; i++) {
            assertEquals("CREDENTIALS_EXPIRED", outcome(session.authenticate(header)));
        }
        assertEquals("User:carol", outcome(session.authenticate(bearer(claims()))));
    }

    @Test
    void missingKeysAreRetriableAndNewOnesAreFetched() throws Exception {
        Files.delete(directory.resolve("jwks.json"));
        assertEquals("AUTHENTICATION_UNAVAILABLE", login(bearer(claims())));
        for (int rotation = 0; rotation < 2; rotation++) {
            issuer = new TestIssuer(directory);
            String header = bearer(claims());
            Awaitility.await()
                    .atMost(Duration.ofMinutes(1))
                    .until(() -> login(header).equals("User:carol"));
        }
        assertEquals(List.of(), audit);
    }

    private Authenticator accepting(AuthenticationMethod... methods) throws Exception {
        ListenerSecuritySettings.Jwt jwt = List.of(methods).contains(AuthenticationMethod.JWT)
                ? new ListenerSecuritySettings.Jwt(
                        URI.create(issuer.jwksUrl()).toURL(), TestIssuer.ISSUER, TestIssuer.AUDIENCE, "sub", prefix)
                : null;
        return new Authenticator(
                new ListenerSecuritySettings(null, Set.of(methods), Set.of(), false, jwt),
                null,
                this,
                new LoginThrottle(() -> now.toEpochMilli() * 1_000_000),
                new Authenticator.Workers(this::enqueue, this::enqueue),
                () -> now);
    }

    private void enqueue(Runnable task) {
        if (work.size() == MAX_QUEUED) {
            throw new RejectedExecutionException();
        }
        work.add(task);
    }

    private LoginSession session(String host) {
        return authenticator.newSession("grpc", host, List.of());
    }

    private String login(@Nullable String header) {
        return outcome(session(HOST).authenticate(header));
    }

    /** Runs the workers, and returns the principal or the reason. */
    private String outcome(CompletableFuture<Principal> login) {
        while (!work.isEmpty()) {
            work.remove().run();
        }
        return login.isCompletedExceptionally()
                ? assertInstanceOf(FailureException.class, login.exceptionNow())
                        .failure()
                        .reason()
                        .name()
                : login.resultNow().name();
    }

    private JWTClaimsSet.Builder claims() {
        return TestIssuer.claims("carol", now.plus(Duration.ofMinutes(5)));
    }

    private String bearer(JWTClaimsSet.Builder claims) throws Exception {
        return "Bearer " + issuer.sign(claims.build());
    }

    private static String basic(String user, String password) {
        return "Basic " + Base64.getEncoder().encodeToString((user + ":" + password).getBytes(StandardCharsets.UTF_8));
    }

    @Override
    public @Nullable Principal verify(String user, String given) {
        hashes++;
        return given.equals(password) ? new Principal("User:" + user, password.hashCode()) : null;
    }

    @Override
    public boolean isCurrent(Principal principal) {
        return principal.credentialId() == 0 || principal.credentialId() == password.hashCode();
    }

    @Override
    public void onLoginFailed(String user, String host, String listener, String cause) {
        audit.add(user + " " + host + " " + cause);
    }
}
