package dev.balsa.broker.security;

import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.limit.Holding;
import dev.balsa.broker.limit.Limit;
import dev.balsa.broker.limit.LimitSource;
import dev.balsa.broker.limit.LimitUsage;
import dev.balsa.broker.limit.Rejections;
import dev.balsa.broker.security.Authenticator.Client;
import dev.balsa.broker.security.access.Principal;
import dev.balsa.common.error.ErrorReason;
import java.time.InstantSource;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The login work of all listeners of a node: its queues, its caches and the limits on failures. Thread-safe; never
 * blocks the caller.
 */
public final class Logins implements LimitSource {
    /** Separate, since a forged token cannot be told from a valid one without verifying it. */
    record Workers(LoginQueue.Worker passwords, LoginQueue.Worker tokens) {}

    private record RightPassword(Fingerprint fingerprint, Principal principal) {}

    private record TokenKey(TokenVerifier verifier, Fingerprint fingerprint) {}

    private record ValidToken(Principal principal, long keysVersion) {}

    /** @param credentialId of the user when the login arrived; 0 if there is no such user */
    private record Attempt(Client client, Credentials.Password given, Fingerprint fingerprint, long credentialId) {}

    /** @param passwords to the id of the credential that each did not match */
    private record Failures(LoginThrottle throttle, LruMap<Fingerprint, Long> passwords) {}

    /** Of each cache and throttle. As many as a cluster has users. */
    static final int MAX_ENTRIES = 5_000;

    private final UserDirectory users;
    private final Set<String> administrators;
    private final InstantSource clock;
    private final Fingerprint.Key key = new Fingerprint.Key();
    private final Rejections rejections = new Rejections();
    private final LoginQueue passwordQueue;
    private final LoginQueue tokenQueue;

    private final LruMap<String, RightPassword> rightPasswords = new LruMap<>(MAX_ENTRIES);
    private final LruMap<TokenKey, ValidToken> validTokens = new LruMap<>(MAX_ENTRIES);
    private final LruMap<String, Boolean> tokenUsers = new LruMap<>(MAX_ENTRIES);

    // Apart, so that failures of one kind neither limit nor evict those of another.
    private final Failures knownUsers;
    private final Failures unknownUsers;
    private final LoginThrottle proofs;
    private final LoginThrottle signatures;
    private final LoginThrottle auditEvents;

    /** @param administrators the principals for which a part of each queue is reserved */
    Logins(UserDirectory users, Set<String> administrators, Workers workers, LongSupplier nanos, InstantSource clock) {
        this.users = users;
        this.administrators = administrators;
        this.clock = clock;
        passwordQueue = new LoginQueue(workers.passwords(), nanos);
        tokenQueue = new LoginQueue(workers.tokens(), nanos);
        knownUsers = new Failures(new LoginThrottle(nanos, MAX_ENTRIES), new LruMap<>(MAX_ENTRIES));
        // Invented names fail like real ones, since another error would tell which exist.
        unknownUsers =
                new Failures(new LoginThrottle(nanos, MAX_ENTRIES, knownUsers.throttle()), new LruMap<>(MAX_ENTRIES));
        proofs = new LoginThrottle(nanos, MAX_ENTRIES);
        signatures = new LoginThrottle(nanos, MAX_ENTRIES);
        auditEvents = new LoginThrottle(nanos, MAX_ENTRIES);
    }

    @Override
    public List<LimitUsage> limits() {
        return List.of(rejections
                .usage(Limit.LOGINS, passwordQueue.size() + tokenQueue.size(), 2L * LoginQueue.CAPACITY)
                .heldBy(largestHolder()));
    }

    /** Returns the address or user with the most waiting logins, and the address in a tie. */
    private Holding largestHolder() {
        List<LoginQueue.Owner> owners = Stream.concat(passwordQueue.owners().stream(), tokenQueue.owners().stream())
                .toList();
        Map<String, Long> held = new LinkedHashMap<>();
        owners.forEach(owner -> held.merge(owner.host(), 1L, Long::sum));
        owners.stream()
                .filter(owner -> !owner.user().isEmpty())
                .forEach(owner -> held.merge(Principal.USER_PREFIX + owner.user(), 1L, Long::sum));
        return held.entrySet().stream()
                .max(Map.Entry.comparingByValue())
                .map(holder -> new Holding(holder.getKey(), holder.getValue(), /* isNearShare= */ false))
                .orElse(Holding.NONE);
    }

    Fingerprint fingerprint(String secret) {
        return key.of(secret);
    }

    /** False once the login's token has expired, or its password has been changed or deleted. */
    boolean isCurrent(Principal login) {
        return remainingMs(login) > 0 && users.isCurrent(login);
    }

    long remainingMs(Principal login) {
        return login.expiresAtMs() == Principal.NEVER ? Long.MAX_VALUE : login.expiresAtMs() - clock.millis();
    }

    /** Synchronized, so that each guess is counted before the next one can be compared with the cache. */
    synchronized CompletableFuture<Principal> password(Client client, Credentials.Password given)
            throws FailureException {
        var attempt = new Attempt(
                client, given, key.of(given.user() + ":" + given.password()), users.credentialId(given.user()));
        Principal cached = recall(attempt);
        if (cached != null) {
            return CompletableFuture.completedFuture(cached);
        }
        LoginQueue.Owner owner = owner(client, given.user(), attempt.credentialId() != 0);
        if (rightPassword(attempt) != null) {
            // The miss tells the client that its guess is wrong, even if the queue drops it. It is still hashed, so
            // that the response does not reveal who has logged in.
            recordWrong(attempt);
            return passwordQueue.submit(owner, () -> true, () -> hash(attempt));
        }
        return passwordQueue.submit(owner, () -> true, () -> {
            // Again, since other logins have been checked while this one was queued.
            Principal meanwhile = recall(attempt);
            return meanwhile == null ? hash(attempt) : meanwhile;
        });
    }

    /** Returns null if the password has to be hashed. */
    private @Nullable Principal recall(Attempt attempt) throws FailureException {
        String host = attempt.client().host();
        failures(attempt).throttle().check(host, subject(attempt));
        RightPassword right = rightPassword(attempt);
        if (right != null && right.fingerprint().equals(attempt.fingerprint())) {
            return right.principal();
        }
        if (isKnownWrong(attempt)) {
            throw wrongPassword();
        }
        if (attempt.credentialId() == 0 && !unknownUsers.throttle().allows(host)) {
            // The usual error, since another one would tell which names exist.
            rejections.count(Limit.LOGINS);
            recordWrong(attempt);
            throw wrongPassword();
        }
        return null;
    }

    private Principal hash(Attempt attempt) throws FailureException {
        Principal principal =
                users.verify(attempt.given().user(), attempt.given().password());
        if (principal == null) {
            recordWrong(attempt);
            throw wrongPassword();
        }
        rightPasswords.put(attempt.given().user(), new RightPassword(attempt.fingerprint(), principal));
        failures(attempt).passwords().remove(attempt.fingerprint());
        return principal;
    }

    private @Nullable RightPassword rightPassword(Attempt attempt) {
        RightPassword right = rightPasswords.get(attempt.given().user());
        return right != null
                        && right.principal().credentialId() == attempt.credentialId()
                        && users.isCurrent(right.principal())
                ? right
                : null;
    }

    private boolean isKnownWrong(Attempt attempt) {
        return Objects.equals(failures(attempt).passwords().get(attempt.fingerprint()), attempt.credentialId());
    }

    /** A repetition is no guess. */
    private synchronized void recordWrong(Attempt attempt) {
        if (!isKnownWrong(attempt)) {
            failures(attempt).passwords().put(attempt.fingerprint(), attempt.credentialId());
            failures(attempt).throttle().recordFailure(attempt.client().host(), subject(attempt));
        }
    }

    private Failures failures(Attempt attempt) {
        return attempt.credentialId() == 0 ? unknownUsers : knownUsers;
    }

    /** An invented name can be long. */
    private Object subject(Attempt attempt) {
        return attempt.credentialId() == 0
                ? key.of(attempt.given().user())
                : attempt.given().user();
    }

    private static FailureException wrongPassword() {
        return new FailureException(ErrorReason.CREDENTIALS_INVALID, "the user name or password is wrong");
    }

    /** Proofs of one wrong password all differ, so beyond the limit they wait for their turn instead of failing. */
    <T> CompletableFuture<T> proof(
            Client client, String user, BooleanSupplier isConnected, Futures.Computation<T> check) {
        return passwordQueue.submit(
                owner(client, user, true),
                () -> !isConnected.getAsBoolean() || proofs.allows(client.host(), user),
                () -> {
                    if (!isConnected.getAsBoolean()) {
                        throw new FailureException(
                                ErrorReason.AUTHENTICATION_UNAVAILABLE, "the client has disconnected");
                    }
                    return recordingFailure(proofs, client, user, check);
                });
    }

    CompletableFuture<Principal> token(Client client, TokenVerifier verifier, String text) throws FailureException {
        var token = new TokenKey(verifier, key.of(text));
        Principal cached = recall(token);
        if (cached != null) {
            return CompletableFuture.completedFuture(cached);
        }
        signatures.check(client.host(), token);
        TokenVerifier.Claim claim = recordingFailure(signatures, client, token, () -> verifier.read(text));
        LoginQueue.Owner owner = owner(client, claim.user(), tokenUsers.get(claim.user()) != null);
        return tokenQueue.submit(owner, claim.keys()::isDone, () -> {
            Principal meanwhile = recall(token);
            if (meanwhile != null) {
                return meanwhile;
            }
            long keysVersion = verifier.keysVersion();
            Principal principal = verifySigned(client, token, () -> verifier.verify(claim));
            validTokens.put(token, new ValidToken(principal, keysVersion));
            tokenUsers.put(principal.userName(), true);
            return principal;
        });
    }

    private @Nullable Principal recall(TokenKey token) {
        ValidToken valid = validTokens.get(token);
        return valid != null && valid.keysVersion() == token.verifier().keysVersion() && isCurrent(valid.principal())
                ? valid.principal()
                : null;
    }

    /** Checks a token or certificate. They cannot be guessed, so a failure limits only its own repetition. */
    <T> T verifySigned(Client client, Object credential, Futures.Computation<T> check) throws FailureException {
        signatures.check(client.host(), credential);
        return recordingFailure(signatures, client, credential, check);
    }

    private static <T> T recordingFailure(
            LoginThrottle throttle, Client client, Object subject, Futures.Computation<T> check)
            throws FailureException {
        try {
            return check.compute();
        } catch (FailureException e) {
            if (!e.failure().reason().isRetriable()) {
                throttle.recordFailure(client.host(), subject);
            }
            throw e;
        }
    }

    private LoginQueue.Owner owner(Client client, String user, boolean isKnown) {
        boolean isAdministrator = administrators.contains(Principal.USER_PREFIX + user);
        return new LoginQueue.Owner(
                isAdministrator, isKnown || isAdministrator ? user : "", client.host(), client.connection());
    }

    /** Starts a login, and counts or audits its failure before the caller sees it. */
    <T> CompletableFuture<T> reported(Client client, String user, Futures.Start<T> login) {
        return Futures.attempt(login).whenComplete((_, thrown) -> {
            if (thrown != null && Futures.cause(thrown) instanceof FailureException e) {
                Failure failure = rejections.count(e.failure());
                if (failure.reason() == ErrorReason.TOO_MANY_FAILED_LOGINS) {
                    rejections.count(Limit.LOGINS);
                } else if (!failure.reason().isRetriable()) {
                    audit(client, user, failure.message());
                }
            }
        });
    }

    /** Limited per host, so that one client cannot crowd the events of others out of the audit log. */
    void audit(Client client, String user, String cause) {
        Fingerprint subject = key.of(user);
        if (auditEvents.allows(client.host(), subject) && (auditEvents.allows(client.host()) || exists(user))) {
            auditEvents.recordFailure(client.host(), subject);
            users.onLoginFailed(Printable.of(user), client.host(), client.listener(), cause);
        }
    }

    private boolean exists(String user) {
        try {
            return users.credentialId(user) != 0;
        } catch (FailureException _) {
            // No password is checked before the users are loaded, so there is no guess to record.
            return false;
        }
    }

    /** Call once the workers have stopped. */
    void close() {
        passwordQueue.rejectAll();
        tokenQueue.rejectAll();
    }
}
