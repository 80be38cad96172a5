package dev.balsa.broker.security;

import dev.balsa.broker.config.AuthenticationMethod;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.security.access.Principal;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.common.tls.HandshakeErrors;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.InstantSource;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Turns the credentials of a client into a principal, for one listener. Thread-safe; never blocks the caller. */
public final class Authenticator {
    /** The origin of a login. */
    record Client(String listener, String host, List<X509Certificate> chain) {}

    /**
     * Separate, so that an unreachable identity provider does not delay passwords. Each has one thread, which bounds
     * the CPU that unauthenticated clients can take, and records a failure before it checks the next guess.
     */
    record Workers(Executor passwords, Executor tokens) {}

    @FunctionalInterface
    private interface Check {
        Principal run() throws FailureException;
    }

    private static final String CERTIFICATE_PREFIX = "certificate:";
    private static final int MAX_NAME_LENGTH = 255;
    private static final long BUSY_RETRY_MS = 200;

    private final Set<AuthenticationMethod> methods;
    private final Set<String> saslMechanisms;
    private final boolean requiresCertificate;
    private final @Nullable ListenerTls tls;
    private final @Nullable TokenVerifier tokens;
    private final UserDirectory users;
    private final LoginThrottle throttle;
    private final Workers workers;
    private final InstantSource clock;

    Authenticator(
            ListenerSecuritySettings settings,
            @Nullable ListenerTls tls,
            UserDirectory users,
            LoginThrottle throttle,
            Workers workers,
            InstantSource clock) {
        ListenerSecuritySettings.Jwt jwt = settings.jwt();
        this.methods = settings.methods();
        this.saslMechanisms = settings.saslMechanisms();
        this.requiresCertificate = settings.requiresCertificate();
        this.tls = tls;
        this.tokens = jwt == null ? null : new TokenVerifier(jwt, clock);
        this.users = users;
        this.throttle = throttle;
        this.workers = workers;
        this.clock = clock;
    }

    /** False if every client is anonymous, whatever it sends. */
    public boolean isEnabled() {
        return !methods.equals(Set.of(AuthenticationMethod.ANONYMOUS));
    }

    public boolean accepts(AuthenticationMethod method) {
        return methods.contains(method);
    }

    /** The mechanisms to offer to a Kafka client. */
    public Set<String> saslMechanisms() {
        return saslMechanisms;
    }

    /** The limit on failed logins, for a listener that runs an exchange of its own, such as SCRAM. */
    public LoginThrottle throttle() {
        return throttle;
    }

    /**
     * Starts the authentication session of one connection.
     *
     * @param host the client's IP address
     * @param chain from {@link ListenerTls#certificates}
     */
    public LoginSession newSession(String listener, String host, List<X509Certificate> chain) {
        return new LoginSession(this, new Client(listener, host, chain));
    }

    /**
     * Audits the certificate that has failed a handshake of {@link ListenerTls#kafkaListenerContext}.
     *
     * @return why the certificate was rejected; empty if the error has another cause
     */
    public Optional<String> onHandshakeError(String listener, String host, Throwable error) {
        for (Throwable cause = error; cause != null; cause = cause.getCause()) {
            if (cause instanceof ImmediateTrust.RejectedException rejected) {
                String reason = String.valueOf(rejected.getMessage());
                users.onLoginFailed(Printable.of(CERTIFICATE_PREFIX + rejected.commonName()), host, listener, reason);
                return Optional.of(reason);
            }
        }
        return Optional.empty();
    }

    /** Whether a login still stands: its token has not expired, and its password has not been changed or deleted. */
    public boolean isCurrent(Principal login) {
        return remainingMs(login) > 0 && users.isCurrent(login);
    }

    /** The time until a login expires. */
    public long remainingMs(Principal login) {
        return login.expiresAtMs() == Principal.NEVER ? Long.MAX_VALUE : login.expiresAtMs() - clock.millis();
    }

    CompletableFuture<Principal> authenticate(Client client, @Nullable String authorization) {
        if (requiresCertificate && (tls == null || client.chain().isEmpty())) {
            return Futures.failed(ErrorReason.CREDENTIALS_MISSING, "this listener requires a client certificate");
        }
        if (authorization != null && isEnabled()) {
            Credentials credentials = Credentials.parse(authorization);
            Executor worker = credentials instanceof Credentials.Token ? workers.tokens() : workers.passwords();
            return attempt(client, credentials.user(), worker, () -> {
                if (requiresCertificate) {
                    validate(Objects.requireNonNull(tls), client);
                }
                return verify(credentials);
            });
        }
        if (tls != null
                && accepts(AuthenticationMethod.CERTIFICATE)
                && !client.chain().isEmpty()) {
            // Named apart, so that wrong passwords for a user do not throttle its certificate.
            String name = CERTIFICATE_PREFIX + CommonName.of(client.chain().getFirst());
            // On the caller's thread, like the handshake that this completes.
            return attempt(client, name, Runnable::run, () -> verify(tls, client));
        }
        return accepts(AuthenticationMethod.ANONYMOUS)
                ? CompletableFuture.completedFuture(Principal.ANONYMOUS)
                : Futures.failed(ErrorReason.CREDENTIALS_MISSING, "no credentials were sent; " + accepted());
    }

    private CompletableFuture<Principal> attempt(Client client, String user, Executor worker, Check check) {
        CompletableFuture<Principal> login = new CompletableFuture<>();
        try {
            throttle.check(client.host(), user);
            worker.execute(() -> {
                try {
                    // Again, since earlier guesses may have failed while this one was queued.
                    throttle.check(client.host(), user);
                    login.complete(recordingFailure(client, user, check));
                } catch (FailureException | RuntimeException e) {
                    login.completeExceptionally(e);
                }
            });
        } catch (FailureException e) {
            login.completeExceptionally(e);
        } catch (RejectedExecutionException e) {
            login.completeExceptionally(
                    Failure.of(ErrorReason.AUTHENTICATION_UNAVAILABLE, "too many logins are waiting; retry shortly")
                            .withRetryAfterMs(BUSY_RETRY_MS)
                            .toException());
        }
        return login;
    }

    private Principal recordingFailure(Client client, String user, Check check) throws FailureException {
        try {
            return check.run();
        } catch (FailureException e) {
            if (!e.failure().reason().isRetriable()) {
                throttle.recordFailure(client.host(), user);
                users.onLoginFailed(
                        Printable.of(user),
                        client.host(),
                        client.listener(),
                        e.failure().message());
            }
            throw e;
        }
    }

    private Principal verify(Credentials credentials) throws FailureException {
        return switch (credentials) {
            case Credentials.Password(String user, String password)
            when accepts(AuthenticationMethod.PASSWORD) -> {
                Principal principal = users.verify(user, password);
                if (principal == null) {
                    throw invalid("the user name or password is wrong");
                }
                yield principal;
            }
            case Credentials.Token(String text)
            when tokens != null -> {
                TokenVerifier.Token token = tokens.verify(text);
                yield principal(token.user()).expiringAt(token.expiresAtMs());
            }
            case Credentials.Malformed() ->
                throw invalid("the authorization header must be 'Basic base64(user:password)' or 'Bearer token'");
            default -> throw invalid("a " + credentials + " was sent, but " + accepted());
        };
    }

    private static Principal verify(ListenerTls tls, Client client) throws FailureException {
        validate(tls, client);
        X509Certificate certificate = client.chain().getFirst();
        return principal(tls.userName(certificate)
                .orElseThrow(() -> invalid("the subject "
                        + Printable.of(certificate.getSubjectX500Principal().getName())
                        + " matches none of ssl.principal.mapping.rules; use another certificate, or add a rule")));
    }

    private static void validate(ListenerTls tls, Client client) throws FailureException {
        try {
            tls.validateClient(client.chain());
        } catch (CertificateException e) {
            throw new FailureException(
                    HandshakeErrors.isExpired(e) ? ErrorReason.CREDENTIALS_EXPIRED : ErrorReason.CREDENTIALS_INVALID,
                    "the client certificate " + Printable.of(HandshakeErrors.describeCertificate(e)));
        }
    }

    private static Principal principal(String user) throws FailureException {
        if (user.isBlank()
                || user.length() > MAX_NAME_LENGTH
                || !Printable.of(user).equals(user)
                || user.equals("*")
                || user.equals("ANONYMOUS")) {
            throw invalid("'" + Printable.of(user) + "' cannot be a user name");
        }
        return Principal.user(user);
    }

    private String accepted() {
        return "this listener accepts only: "
                + methods.stream()
                        .sorted()
                        .map(method -> method.name().toLowerCase(Locale.ROOT))
                        .collect(Collectors.joining(", "));
    }

    private static FailureException invalid(String message) {
        return new FailureException(ErrorReason.CREDENTIALS_INVALID, message);
    }
}
