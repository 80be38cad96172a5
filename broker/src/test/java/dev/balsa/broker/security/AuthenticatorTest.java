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
import dev.balsa.broker.limit.Holding;
import dev.balsa.broker.limit.LimitUsage;
import dev.balsa.broker.security.access.Principal;
import dev.balsa.common.error.ErrorReason;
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
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AuthenticatorTest implements UserDirectory {
    private static final String HOST = "10.0.0.1";

    @TempDir
    private Path directory;

    private final Queue<Runnable> work = new ArrayDeque<>();
    private final List<Runnable> delayed = new ArrayList<>();
    private final List<String> hashed = new ArrayList<>();
    private final List<String> audit = new ArrayList<>();
    private String prefix = "";
    private Instant now = Instant.parse("2030-01-01T00:00:00Z");
    private String password = "s3cret";
    private TestIssuer issuer;
    private TokenKeys keys;
    private Logins logins;
    private Authenticator authenticator;

    @BeforeEach
    void create() throws Exception {
        issuer = new TestIssuer(directory);
        keys = new TokenKeys(URI.create(issuer.jwksUrl()).toURL(), this::nanos);
        keys.tick();
        LoginQueue.Worker worker = (task, delayMs) -> (delayMs == 0 ? work : delayed).add(task);
        logins = new Logins(this, Set.of("User:admin"), new Logins.Workers(worker, worker), this::nanos, () -> now);
        authenticator = accepting(AuthenticationMethod.PASSWORD, AuthenticationMethod.JWT);
    }

    @Test
    void aPasswordIsHashedOnAWorkerAndOnlyOnce() {
        LoginSession session = session(HOST);
        CompletableFuture<Principal> first = session.authenticate(basic("alice", password));
        CompletableFuture<Principal> second = session(HOST).authenticate(basic("alice", password));
        assertFalse(first.isDone());
        assertEquals("User:alice", outcome(first));
        assertEquals("User:alice", outcome(second));
        assertTrue(session.authenticate(basic("alice", password)).isDone());
        assertTrue(session("10.0.0.2").authenticate(basic("alice", password)).isDone());
        assertEquals(List.of("alice"), hashed);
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
        List<CompletableFuture<Principal>> guesses = IntStream.range(0, 50)
                .mapToObj(i -> session(HOST).authenticate(basic("alice", "guess-" + i)))
                .toList();
        assertEquals(
                40,
                guesses.stream()
                        .map(this::outcome)
                        .filter("TOO_MANY_FAILED_LOGINS"::equals)
                        .count());
        assertEquals(11, hashed.size());
        assertEquals(40, usage().rejections());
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
    void parallelGuessesAreLimitedBeforeTheUserHasLoggedIn() {
        IntStream.range(0, 50)
                .mapToObj(i -> session(HOST).authenticate(basic("alice", "guess-" + i)))
                .toList()
                .forEach(this::outcome);
        assertEquals(10, hashed.size());
    }

    @Test
    void guessesCannotBeTestedAgainstTheCacheOfASharedConnection() {
        LoginSession proxy = session(HOST);
        assertEquals("User:alice", outcome(proxy.authenticate(basic("alice", password))));
        // None of them is hashed yet.
        for (int i = 0; i < 10; i++) {
            assertFalse(proxy.authenticate(basic("alice", "guess-" + i)).isDone());
        }
        // Right and wrong passwords get the same error, which an established client retries.
        assertEquals("AUTHENTICATION_UNAVAILABLE", outcome(proxy.authenticate(basic("alice", password))));
        assertEquals("AUTHENTICATION_UNAVAILABLE", outcome(proxy.authenticate(basic("alice", "guess"))));
    }

    @Test
    void guessesOnAnotherConnectionSpareTheUsersOfAProxy() {
        LoginSession proxy = session(HOST);
        Runnable takeTurns = () -> List.of("alice", "bob")
                .forEach(user -> assertEquals("User:" + user, outcome(proxy.authenticate(basic(user, password)))));
        takeTurns.run();
        takeTurns.run();
        IntStream.range(0, 20).forEach(i -> login(basic("alice", "guess-" + i)));

        assertEquals("TOO_MANY_FAILED_LOGINS", login(basic("alice", password)));
        takeTurns.run();
    }

    @Test
    void usersThatTakeTurnsOnOneConnectionAreHashedOnce() {
        LoginSession proxy = session(HOST);
        for (int i = 0; i < 3_000; i++) {
            assertEquals("User:u" + i % 1_000, outcome(proxy.authenticate(basic("u" + i % 1_000, password))));
        }
        assertEquals(1_000, hashed.size());
    }

    @Test
    void repeatingStalePasswordsDoesNotBlockTheRightOne() {
        for (int round = 0; round < 3; round++) {
            IntStream.range(0, 90)
                    .mapToObj(i -> session(HOST).authenticate(basic("alice", "stale-" + i % 3)))
                    .toList()
                    .forEach(stale -> assertEquals("CREDENTIALS_INVALID", outcome(stale)));
            assertEquals("User:alice", login(basic("alice", password)));
        }
        assertEquals(4, hashed.size());
        assertEquals(10, audit.size());
    }

    @Test
    void aWrongPasswordWorksOnceItIsSet() {
        assertEquals("User:alice", login(basic("alice", password)));
        assertEquals("CREDENTIALS_INVALID", login(basic("alice", "next")));
        String old = password;
        password = "next";
        assertEquals("User:alice", login(basic("alice", "next")));
        assertEquals("CREDENTIALS_INVALID", login(basic("alice", old)));
    }

    @Test
    void guessesForManyUsersAreLimitedPerHostButSpareItsOtherUsers() {
        for (int i = 0; i < 100; i++) {
            assertEquals("CREDENTIALS_INVALID", login(basic("user-" + i, "guess")));
        }
        assertEquals("TOO_MANY_FAILED_LOGINS", login(basic("user-0", "another")));
        assertEquals("User:bob", login(basic("bob", password)));
    }

    @Test
    void inventedNamesAreHashedOnlyUpToALimitAndSpareRealUsers() {
        assertEquals("CREDENTIALS_INVALID", login(basic("alice", "typo")));
        for (int i = 0; i < 2 * Logins.MAX_ENTRIES; i++) {
            assertEquals("CREDENTIALS_INVALID", login(basic("absent-" + i, "guess")));
        }
        assertEquals("CREDENTIALS_INVALID", login(basic("alice", "typo")));
        assertEquals(101, hashed.size());
        assertEquals("User:alice", login(basic("alice", password)));
        for (String name : List.of("bob", "absent")) {
            assertEquals("CREDENTIALS_INVALID", login(basic(name, "first")));
            assertEquals("CREDENTIALS_INVALID", login(basic(name, "second")), "the error must not reveal " + name);
        }
    }

    @ParameterizedTest
    @CsvSource({
        "absent-%d, 10.0.0.1, bob, 10.0.0.1",
        "absent-%d, 10.1.0.%d, bob,",
        "alice, 10.1.0.%d, bob, User:alice",
        "alice, 10.1.0.1, alice, User:alice",
        "admin, 10.1.0.%d, bob, User:admin",
        "user-%d, 10.1.0.%d, admin,"
    })
    void aFloodNeitherDropsNorDelaysAnotherLogin(String names, String hosts, String user, @Nullable String holder) {
        List<CompletableFuture<Principal>> flood = new ArrayList<>();
        IntConsumer guess = i -> flood.add(
                session(hosts.replace("%d", "" + i)).authenticate(basic(names.replace("%d", "" + i), "guess-" + i)));
        IntStream.range(0, 500).forEach(guess);
        CompletableFuture<Principal> login = session(HOST).authenticate(basic(user, password));
        IntStream.range(500, 1_000).forEach(guess);

        assertEquals(LoginQueue.CAPACITY, usage().used());
        if (holder != null) {
            assertEquals(holder, usage().largest().holder());
        }
        while (!login.isDone()) {
            work.remove().run();
        }
        assertTrue(hashed.size() <= 2, hashed::toString);
        assertEquals("User:" + user, outcome(login));
        assertEquals("AUTHENTICATION_UNAVAILABLE", outcome(flood.getLast()));
        assertEquals(Holding.NONE, usage().largest());
        assertTrue(usage().rejections() >= 1_001 - LoginQueue.CAPACITY);
    }

    @Test
    void forgedTokensDoNotBlockAValidOneFromTheSameAddress() throws Exception {
        LoginSession flood = session(HOST);
        String signature = bearer(claims()).replaceFirst(".*[.]", ".");
        for (int i = 0; i < 300; i++) {
            var _ = flood.authenticate(bearer(claims().subject("u" + i)).replaceFirst("[.][^.]*$", signature));
        }
        assertEquals(new Holding(HOST, LoginQueue.CAPACITY, false), usage().largest());
        assertEquals("User:carol", login(bearer(claims())));
        assertEquals("User:dave", login(bearer(claims().subject("dave"))));
    }

    @Test
    void proofsBeyondTheLimitWaitForTheirTurn() {
        for (int i = 0; i < 10; i++) {
            assertEquals("CREDENTIALS_INVALID", outcome(proof(false, true)));
        }
        CompletableFuture<Principal> abandoned = proof(false, false);
        CompletableFuture<Principal> stale = proof(false, true);
        CompletableFuture<Principal> right = proof(true, true);
        CompletableFuture<Principal> later = proof(false, true);
        assertEquals("AUTHENTICATION_UNAVAILABLE", outcome(abandoned));
        assertEquals("User:alice", login(basic("alice", password)));
        assertFalse(stale.isDone());

        advance(Duration.ofSeconds(1));
        assertEquals("CREDENTIALS_INVALID", outcome(stale));
        assertFalse(right.isDone());
        advance(Duration.ofSeconds(1));
        assertEquals("User:alice", outcome(right));
        assertEquals("CREDENTIALS_INVALID", outcome(later));

        CompletableFuture<Principal> overdue = proof(true, true);
        advance(LoginQueue.MAX_WAIT);
        assertEquals("AUTHENTICATION_UNAVAILABLE", outcome(overdue));
    }

    private CompletableFuture<Principal> proof(boolean isRight, boolean isConnected) {
        return session(HOST).checkProof("alice", () -> isConnected, () -> {
            if (!isRight) {
                throw new FailureException(ErrorReason.CREDENTIALS_INVALID, "wrong");
            }
            return Principal.user("alice");
        });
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
        advance(Duration.ofMinutes(6));
        for (int i = 0; i < 10; i++) {
            assertEquals("CREDENTIALS_EXPIRED", outcome(session.authenticate(header)));
        }
        assertEquals("User:carol", outcome(session.authenticate(bearer(claims()))));
    }

    @Test
    void aTokenIsCachedForItsListenerUntilItsKeyIsWithdrawn() throws Exception {
        LoginSession session = session(HOST);
        String header = bearer(claims());
        assertEquals("User:carol", outcome(session.authenticate(header)));
        assertTrue(session("10.0.0.2").authenticate(header).isDone());
        prefix = "partner-";
        authenticator = accepting(AuthenticationMethod.JWT);
        assertEquals("User:partner-carol", login(header));

        issuer = new TestIssuer(directory);
        advance(Duration.ofSeconds(5));
        CompletableFuture<Principal> login = session.authenticate(header);
        advance(TokenKeys.MIN_INTERVAL);
        assertEquals("CREDENTIALS_INVALID", outcome(login));
    }

    @Test
    void onlyTheTokenOfANewKeyWaitsForTheKeys() throws Exception {
        String known = bearer(claims());
        issuer = new TestIssuer(directory);
        CompletableFuture<Principal> rotated = session(HOST).authenticate(bearer(claims()));
        assertEquals("User:carol", login(known));
        assertFalse(rotated.isDone());
        advance(TokenKeys.MIN_INTERVAL);
        assertEquals("User:carol", outcome(rotated));
    }

    @Test
    void theLastKeysOutlastAnOutageForAnHour() throws Exception {
        Files.delete(directory.resolve("jwks.json"));
        advance(Duration.ofMinutes(59));
        assertTrue(keys.problem().orElseThrow().contains("jwks.json"));
        assertEquals("User:carol", login(bearer(claims())));
        advance(Duration.ofMinutes(2));
        CompletableFuture<Principal> login = session(HOST).authenticate(bearer(claims()));
        advance(TokenKeys.MIN_INTERVAL);
        assertEquals("AUTHENTICATION_UNAVAILABLE", outcome(login));

        issuer = new TestIssuer(directory);
        advance(Duration.ofSeconds(5));
        assertEquals(Optional.empty(), keys.problem());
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
                jwt == null ? null : new TokenVerifier(jwt, keys, () -> now),
                logins);
    }

    private LimitUsage usage() {
        return logins.limits().getFirst();
    }

    private long nanos() {
        return now.toEpochMilli() * 1_000_000;
    }

    private void advance(Duration time) {
        now = now.plus(time);
        keys.tick();
        work.addAll(delayed);
        delayed.clear();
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
        hashed.add(user);
        return given.equals(password) && credentialId(user) != 0
                ? new Principal("User:" + user, password.hashCode())
                : null;
    }

    @Override
    public long credentialId(String user) {
        return user.startsWith("absent") ? 0 : password.hashCode();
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
