package dev.balsa.broker.security;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JOSEObjectType;
import com.nimbusds.jose.jwk.JWKMatcher;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.proc.BadJOSEException;
import com.nimbusds.jose.proc.DefaultJOSEObjectTypeVerifier;
import com.nimbusds.jose.proc.JWSVerificationKeySelector;
import com.nimbusds.jose.proc.SecurityContext;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.SignedJWT;
import com.nimbusds.jwt.proc.DefaultJWTClaimsVerifier;
import com.nimbusds.jwt.proc.DefaultJWTProcessor;
import com.nimbusds.jwt.proc.ExpiredJWTException;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.security.access.Principal;
import dev.balsa.common.error.ErrorReason;
import java.text.ParseException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Date;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/** Verifies the signed JSON Web Tokens of one listener. Thread-safe; never waits for the identity provider. */
final class TokenVerifier {
    /**
     * A token that is not verified yet.
     *
     * @param user the name that it claims; empty if it has none
     * @param keys completes once its key is known, or the keys have been read again
     */
    record Claim(SignedJWT token, String user, CompletableFuture<Void> keys) {}

    /** The default of Kafka's {@code sasl.oauthbearer.clock.skew.seconds}. */
    static final Duration CLOCK_SKEW = Duration.ofSeconds(30);

    private final DefaultJWTProcessor<SecurityContext> processor = new DefaultJWTProcessor<>();
    private final ListenerSecuritySettings.Jwt settings;
    private final TokenKeys keys;

    TokenVerifier(ListenerSecuritySettings.Jwt settings, TokenKeys keys, InstantSource clock) {
        this.settings = settings;
        this.keys = keys;
        processor.setJWSKeySelector(new JWSVerificationKeySelector<>(
                TokenKeys.ALGORITHMS, (selector, _) -> selector.select(new JWKSet(keys.current()))));
        processor.setJWSTypeVerifier(
                new DefaultJOSEObjectTypeVerifier<>(JOSEObjectType.JWT, new JOSEObjectType("at+jwt"), null));
        DefaultJWTClaimsVerifier<SecurityContext> claims =
                new DefaultJWTClaimsVerifier<>(
                        settings.audience(),
                        new JWTClaimsSet.Builder().issuer(settings.issuer()).build(),
                        new HashSet<>(Set.of("exp"))) {
                    @Override
                    protected Date currentTime() {
                        return Date.from(clock.instant());
                    }
                };
        claims.setMaxClockSkew(Math.toIntExact(CLOCK_SKEW.toSeconds()));
        processor.setJWTClaimsSetVerifier(claims);
    }

    long keysVersion() {
        return keys.version();
    }

    /** Parses a token, and asks for the current keys if it names an unknown one. */
    Claim read(String text) throws FailureException {
        SignedJWT token;
        Object name;
        try {
            token = SignedJWT.parse(text);
            name = token.getJWTClaimsSet().getClaim(settings.principalClaim());
        } catch (ParseException | RuntimeException e) {
            // The parser's message may quote the token.
            throw invalid("it is not a signed JWT");
        }
        return new Claim(
                token,
                name instanceof String user ? settings.principalPrefix() + user : "",
                lacksKey(token) ? keys.refreshSoon() : CompletableFuture.completedFuture(null));
    }

    private boolean lacksKey(SignedJWT token) {
        return TokenKeys.ALGORITHMS.contains(token.getHeader().getAlgorithm())
                && keys.current().stream().noneMatch(JWKMatcher.forJWSHeader(token.getHeader())::matches);
    }

    /** The principal's expiry includes the allowance for clock skew. */
    Principal verify(Claim claim) throws FailureException {
        if (lacksKey(claim.token()) && keys.problem().isPresent()) {
            throw Failure.of(
                            ErrorReason.AUTHENTICATION_UNAVAILABLE,
                            "the broker cannot read the key that signed the token from jwt.jwks.url at the moment")
                    .withRetryAfterMs(TokenKeys.MIN_INTERVAL.toMillis())
                    .toException();
        }
        try {
            Date expiry = processor.process(claim.token(), null).getExpirationTime();
            if (expiry == null || claim.user().isEmpty()) {
                throw invalid("it needs the claims exp and " + settings.principalClaim());
            }
            return Authenticator.principal(claim.user())
                    .expiringAt(expiry.toInstant().plus(CLOCK_SKEW).toEpochMilli());
        } catch (ExpiredJWTException e) {
            throw new FailureException(ErrorReason.CREDENTIALS_EXPIRED, "the token has expired; obtain a new one");
        } catch (BadJOSEException | JOSEException e) {
            throw invalid(Printable.of(String.valueOf(e.getMessage())));
        }
    }

    private static FailureException invalid(String cause) {
        return new FailureException(ErrorReason.CREDENTIALS_INVALID, "the token is not valid: " + cause);
    }
}
