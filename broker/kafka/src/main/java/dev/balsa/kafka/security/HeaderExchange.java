package dev.balsa.kafka.security;

import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.security.LoginSession;
import dev.balsa.common.error.ErrorReason;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.concurrent.CompletableFuture;

/** The mechanisms with a single token, which holds the same credentials as a gRPC {@code authorization} header. */
final class HeaderExchange {
    private static final String TOKEN_PREFIX = "auth=";

    private HeaderExchange() {}

    /** RFC 4616. */
    static SaslExchange plain(LoginSession session) {
        return token -> {
            String[] parts = new String(token, StandardCharsets.UTF_8).split("\0", -1);
            if (parts.length != 3 || parts[1].contains(":") || !(parts[0].isEmpty() || parts[0].equals(parts[1]))) {
                throw malformed("a PLAIN token must hold a user name and a password, and no other authorization id");
            }
            byte[] credentials = (parts[1] + ":" + parts[2]).getBytes(StandardCharsets.UTF_8);
            return login(session, "Basic " + Base64.getEncoder().encodeToString(credentials));
        };
    }

    /** RFC 7628. The principal is always that of the token. */
    static SaslExchange bearer(LoginSession session) {
        return token -> {
            for (String pair : new String(token, StandardCharsets.UTF_8).split("\1", -1)) {
                if (pair.startsWith(TOKEN_PREFIX + "Bearer ")) {
                    return login(session, pair.substring(TOKEN_PREFIX.length()));
                }
            }
            throw malformed("the OAUTHBEARER message has no bearer token");
        };
    }

    private static CompletableFuture<SaslExchange.Step> login(LoginSession session, String header) {
        return session.authenticate(header).thenApply(login -> new SaslExchange.Step(new byte[0], login));
    }

    private static FailureException malformed(String message) {
        return new FailureException(ErrorReason.CREDENTIALS_INVALID, message);
    }
}
