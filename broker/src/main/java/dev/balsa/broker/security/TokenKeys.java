package dev.balsa.broker.security;

import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.jwk.Curve;
import com.nimbusds.jose.jwk.ECKey;
import com.nimbusds.jose.jwk.JWK;
import com.nimbusds.jose.jwk.JWKMatcher;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.util.DefaultResourceRetriever;
import java.io.IOException;
import java.net.URL;
import java.text.ParseException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Follows the keys in one {@code jwt.jwks.url} (RFC 7517). Thread-safe. Only {@link #tick} blocks, so a slow identity
 * provider delays neither health nor the tokens of known keys.
 */
final class TokenKeys {
    /** No HMAC: a public key must never serve as a shared secret. */
    static final Set<JWSAlgorithm> ALGORITHMS = Set.of(
            JWSAlgorithm.RS256,
            JWSAlgorithm.RS384,
            JWSAlgorithm.RS512,
            JWSAlgorithm.PS256,
            JWSAlgorithm.PS384,
            JWSAlgorithm.PS512,
            JWSAlgorithm.ES256,
            JWSAlgorithm.ES384,
            JWSAlgorithm.ES512);

    /** Between calls of {@link #tick}. */
    static final long TICK_MS = 100;
    /** Between two reads, however many unknown keys are asked for. */
    static final Duration MIN_INTERVAL = Duration.ofSeconds(1);

    static final String NO_USABLE_KEY = "it holds no RSA or ECDSA key for signatures";

    private static final Logger LOG = LoggerFactory.getLogger(TokenKeys.class);
    private static final int TIMEOUT_MS = 3_000;
    private static final int MAX_BYTES = 1 << 20;
    /** For a file, and after a problem. */
    private static final Duration SHORT_INTERVAL = Duration.ofSeconds(5);

    private static final Duration LONG_INTERVAL = Duration.ofMinutes(1);
    /** How long the last keys stay in use while their source is unreachable. */
    private static final Duration OUTAGE_TOLERANCE = Duration.ofHours(1);

    private final URL url;
    private final LongSupplier nanos;
    private List<JWK> keys = List.of();
    private long version;
    /** Why the latest read has failed. */
    private @Nullable String failure = "it has not been read yet";

    private long succeededNanos;
    private long triedNanos;
    /** Completed by the next read that starts. */
    private @Nullable CompletableFuture<Void> wanted = new CompletableFuture<>();

    TokenKeys(URL url, LongSupplier nanos) {
        this.url = url;
        this.nanos = nanos;
        triedNanos = nanos.getAsLong() - MIN_INTERVAL.toNanos();
    }

    /**
     * Returns the keys that can verify a token. Blocks for some seconds if the server does not respond.
     *
     * @throws IOException if the URL cannot be read
     * @throws ParseException if it holds no key set
     */
    static List<JWK> read(URL url) throws IOException, ParseException {
        String text;
        try {
            text = new DefaultResourceRetriever(TIMEOUT_MS, TIMEOUT_MS, MAX_BYTES)
                    .retrieveResource(url)
                    .getContent();
        } catch (IOException | RuntimeException e) {
            // The URL may hold credentials.
            throw new IOException(
                    "it cannot be read (" + Printable.of(e.toString().replace(url.toString(), url.getHost())) + ")", e);
        }
        try {
            return JWKSet.parse(text).toPublicJWKSet().getKeys().stream()
                    .filter(TokenKeys::isUsable)
                    .toList();
        } catch (ParseException | RuntimeException e) {
            throw new ParseException(
                    "it holds no JSON Web Key Set (" + Printable.of(String.valueOf(e.getMessage())) + ")", 0);
        }
    }

    private static boolean isUsable(JWK key) {
        return ALGORITHMS.stream()
                .filter(algorithm -> !(key instanceof ECKey ec)
                        || Objects.requireNonNullElse(Curve.forJWSAlgorithm(algorithm), Set.of())
                                .contains(ec.getCurve()))
                .anyMatch(algorithm ->
                        JWKMatcher.forJWSHeader(new JWSHeader(algorithm)).matches(key));
    }

    /** Reads the keys if that is due. Call it on one thread. */
    void tick() {
        CompletableFuture<Void> done;
        synchronized (this) {
            boolean isRelaxed = problem().isEmpty() && !url.getProtocol().equals("file");
            Duration interval = wanted != null ? MIN_INTERVAL : isRelaxed ? LONG_INTERVAL : SHORT_INTERVAL;
            if (nanos.getAsLong() - triedNanos < interval.toNanos()) {
                return;
            }
            done = wanted;
            wanted = null;
        }
        Optional<String> before = problem();
        try {
            onRead(read(url));
        } catch (IOException | ParseException e) {
            onFailure(String.valueOf(e.getMessage()));
        }
        problem()
                .filter(problem -> !before.equals(Optional.of(problem)))
                .ifPresent(problem -> LOG.warn("Failed to read the keys from jwt.jwks.url: {}", problem));
        if (done != null) {
            done.complete(null);
        }
    }

    private synchronized void onRead(List<JWK> current) {
        use(current);
        failure = null;
        triedNanos = nanos.getAsLong();
        succeededNanos = triedNanos;
    }

    private synchronized void onFailure(String cause) {
        failure = cause;
        triedNanos = nanos.getAsLong();
    }

    private void use(List<JWK> current) {
        if (!keys.equals(current)) {
            keys = current;
            version++;
        }
    }

    synchronized List<JWK> current() {
        if (nanos.getAsLong() - succeededNanos > OUTAGE_TOLERANCE.toNanos()) {
            use(List.of());
        }
        return keys;
    }

    /** Changes with the keys, so that a cached login ends when its key is withdrawn. */
    synchronized long version() {
        var _ = current();
        return version;
    }

    /** Asks for a read ahead of the schedule. The result completes after that read, even if it fails. */
    synchronized CompletableFuture<Void> refreshSoon() {
        if (wanted == null) {
            wanted = new CompletableFuture<>();
        }
        return wanted;
    }

    /** Says what is wrong with the URL, in a clause whose subject is "it". */
    synchronized Optional<String> problem() {
        long sinceNanos = nanos.getAsLong() - triedNanos;
        if (sinceNanos > 2 * LONG_INTERVAL.toNanos()) {
            return Optional.of("it has not responded for " + TimeUnit.NANOSECONDS.toMinutes(sinceNanos) + " minutes");
        }
        return Optional.ofNullable(failure == null && keys.isEmpty() ? NO_USABLE_KEY : failure);
    }
}
