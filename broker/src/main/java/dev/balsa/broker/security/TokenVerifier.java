package dev.balsa.broker.security;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JOSEObjectType;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.KeySourceException;
import com.nimbusds.jose.jwk.source.JWKSource;
import com.nimbusds.jose.jwk.source.JWKSourceBuilder;
import com.nimbusds.jose.jwk.source.RateLimitReachedException;
import com.nimbusds.jose.proc.BadJOSEException;
import com.nimbusds.jose.proc.DefaultJOSEObjectTypeVerifier;
import com.nimbusds.jose.proc.JWSVerificationKeySelector;
import com.nimbusds.jose.proc.SecurityContext;
import com.nimbusds.jose.util.DefaultResourceRetriever;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.SignedJWT;
import com.nimbusds.jwt.proc.DefaultJWTClaimsVerifier;
import com.nimbusds.jwt.proc.DefaultJWTProcessor;
import com.nimbusds.jwt.proc.ExpiredJWTException;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.common.error.ErrorReason;
import java.text.ParseException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Date;
import java.util.HashSet;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Verifies signed JSON Web Tokens against a JWKS (RFC 7517). Thread-safe; blocks while it fetches the keys. */
final class TokenVerifier {
    /** @param expiresAtMs includes the allowance for clock skew */
    record Token(String user, long expiresAtMs) {}

    /** The default of Kafka's {@code sasl.oauthbearer.clock.skew.seconds}. */
    static final Duration CLOCK_SKEW = Duration.ofSeconds(30);

    private static final Logger LOG = LoggerFactory.getLogger(TokenVerifier.class);
    private static final int FETCH_TIMEOUT_MS = 3_000;
    private static final int MAX_JWKS_BYTES = 1 << 20;
    private static final long MIN_FETCH_INTERVAL_MS = 1_000;
    private static final Duration KEY_CACHE = Duration.ofMinutes(5);
    /** How long the last keys stay in use while their source is unreachable. */
    private static final Duration OUTAGE_TOLERANCE = Duration.ofHours(1);

    private final DefaultJWTProcessor<SecurityContext> processor = new DefaultJWTProcessor<>();
    private final ListenerSecuritySettings.Jwt settings;

    TokenVerifier(ListenerSecuritySettings.Jwt settings, InstantSource clock) {
        this.settings = settings;
        JWKSource<SecurityContext> keys = JWKSourceBuilder.<SecurityContext>create(
                        settings.keys(),
                        new DefaultResourceRetriever(FETCH_TIMEOUT_MS, FETCH_TIMEOUT_MS, MAX_JWKS_BYTES))
                .cache(KEY_CACHE.toMillis(), 2L * FETCH_TIMEOUT_MS)
                .refreshAheadCache(false)
                .rateLimited(MIN_FETCH_INTERVAL_MS)
                .outageTolerant(OUTAGE_TOLERANCE.toMillis())
                .build();
        // No HMAC: a public key must never serve as a shared secret.
        Set<JWSAlgorithm> algorithms = new HashSet<>(JWSAlgorithm.Family.RSA);
        algorithms.addAll(Set.of(JWSAlgorithm.ES256, JWSAlgorithm.ES384, JWSAlgorithm.ES512));
        processor.setJWSKeySelector(new JWSVerificationKeySelector<>(algorithms, keys));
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

    Token verify(String token) throws FailureException {
        try {
            JWTClaimsSet claims = processor.process(parse(token), null);
            Date expiry = claims.getExpirationTime();
            if (expiry == null || !(claims.getClaim(settings.principalClaim()) instanceof String user)) {
                throw invalid("it needs the claims exp and " + settings.principalClaim());
            }
            return new Token(
                    settings.principalPrefix() + user,
                    expiry.toInstant().plus(CLOCK_SKEW).toEpochMilli());
        } catch (ExpiredJWTException e) {
            throw new FailureException(ErrorReason.CREDENTIALS_EXPIRED, "the token has expired; obtain a new one");
        } catch (KeySourceException e) {
            if (!(e instanceof RateLimitReachedException)) {
                LOG.warn("Failed to read the keys from jwt.jwks.url: {}", e.getMessage());
            }
            throw Failure.of(
                            ErrorReason.AUTHENTICATION_UNAVAILABLE,
                            "the broker cannot read the key that signed the token from jwt.jwks.url at the moment")
                    .withRetryAfterMs(MIN_FETCH_INTERVAL_MS)
                    .toException();
        } catch (BadJOSEException | JOSEException e) {
            throw invalid(Printable.of(String.valueOf(e.getMessage())));
        }
    }

    private static SignedJWT parse(String token) throws FailureException {
        try {
            return SignedJWT.parse(token);
        } catch (ParseException | RuntimeException e) {
            // Any failure counts toward the login limit. The parser's message may quote the token.
            throw invalid("it is not a signed JWT");
        }
    }

    private static FailureException invalid(String cause) {
        return new FailureException(ErrorReason.CREDENTIALS_INVALID, "the token is not valid: " + cause);
    }
}
