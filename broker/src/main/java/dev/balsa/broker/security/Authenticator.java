package dev.balsa.broker.security;

import dev.balsa.broker.config.AuthenticationMethod;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.security.access.Principal;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.common.tls.HandshakeErrors;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Turns the credentials of a client into a principal, for one listener. Thread-safe; never blocks the caller. */
public final class Authenticator {
    /**
     * The origin of a login.
     *
     * @param connection differs between connections
     */
    record Client(String listener, String host, List<X509Certificate> chain, Object connection) {}

    private static final String CERTIFICATE_PREFIX = "certificate:";
    private static final int MAX_NAME_LENGTH = 255;

    private final Set<AuthenticationMethod> methods;
    private final Set<String> saslMechanisms;
    private final boolean requiresCertificate;
    private final @Nullable ListenerTls tls;
    private final @Nullable TokenVerifier tokens;
    private final Logins logins;

    Authenticator(
            ListenerSecuritySettings settings,
            @Nullable ListenerTls tls,
            @Nullable TokenVerifier tokens,
            Logins logins) {
        this.methods = settings.methods();
        this.saslMechanisms = settings.saslMechanisms();
        this.requiresCertificate = settings.requiresCertificate();
        this.tls = tls;
        this.tokens = tokens;
        this.logins = logins;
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

    /**
     * Starts the authentication session of one connection.
     *
     * @param host the client's IP address
     * @param chain from {@link ListenerTls#certificates}
     */
    public LoginSession newSession(String listener, String host, List<X509Certificate> chain) {
        return new LoginSession(this, logins, new Client(listener, host, chain, new Object()));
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
                logins.audit(
                        new Client(listener, host, List.of(), error),
                        CERTIFICATE_PREFIX + rejected.commonName(),
                        reason);
                return Optional.of(reason);
            }
        }
        return Optional.empty();
    }

    /** Whether a login still stands: its token has not expired, and its password has not been changed or deleted. */
    public boolean isCurrent(Principal login) {
        return logins.isCurrent(login);
    }

    /** The time until a login expires. */
    public long remainingMs(Principal login) {
        return logins.remainingMs(login);
    }

    /** Changes when the keys for tokens do. */
    long keysVersion() {
        return tokens == null ? 0 : tokens.keysVersion();
    }

    /** Returns a complete future, which has failed if the listener requires a valid certificate and there is none. */
    CompletableFuture<Principal> checkRequiredCertificate(Client client) {
        if (!requiresCertificate) {
            return CompletableFuture.completedFuture(Principal.ANONYMOUS);
        }
        if (tls == null || client.chain().isEmpty()) {
            return Futures.failed(ErrorReason.CREDENTIALS_MISSING, "this listener requires a client certificate");
        }
        return checkCertificate(client, () -> {
            validate(tls, client);
            return Principal.ANONYMOUS;
        });
    }

    /** Authenticates a client that has sent no header. The future is complete. */
    CompletableFuture<Principal> authenticate(Client client) {
        if (tls != null
                && accepts(AuthenticationMethod.CERTIFICATE)
                && !client.chain().isEmpty()) {
            return checkCertificate(client, () -> verify(tls, client));
        }
        return accepts(AuthenticationMethod.ANONYMOUS)
                ? CompletableFuture.completedFuture(Principal.ANONYMOUS)
                : Futures.failed(ErrorReason.CREDENTIALS_MISSING, "no credentials were sent; " + accepted());
    }

    /** On the caller's thread, like the handshake that this completes. */
    private CompletableFuture<Principal> checkCertificate(Client client, Futures.Computation<Principal> check) {
        // Limited per connection, since anyone can make a certificate with the name of another.
        return logins.reported(
                client,
                CERTIFICATE_PREFIX + CommonName.of(client.chain().getFirst()),
                () -> CompletableFuture.completedFuture(logins.verifySigned(client, client.connection(), check)));
    }

    CompletableFuture<Principal> authenticate(Client client, String authorization) {
        Credentials credentials = Credentials.parse(authorization);
        return logins.reported(client, credentials.user(), () -> switch (credentials) {
            case Credentials.Password given
            when accepts(AuthenticationMethod.PASSWORD) -> logins.password(client, given);
            case Credentials.Token(String text) when tokens != null -> logins.token(client, tokens, text);
            case Credentials.Malformed() ->
                throw invalid("the authorization header must be 'Basic base64(user:password)' or 'Bearer token'");
            default -> throw invalid("a " + credentials + " was sent, but " + accepted());
        });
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

    static Principal principal(String user) throws FailureException {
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
