package dev.balsa.broker.security;

import dev.balsa.common.net.Urls;

/**
 * Something that keeps clients from logging in, now or after the next restart.
 *
 * @param kind the category that health reports; part of the public API
 * @param isError whether it makes the cluster unhealthy
 * @param message the cause and the remedy
 */
public record LoginFault(String kind, boolean isError, String message) {
    /** The message reaches every client that may read health, and a cause may quote a URL with a secret. */
    public LoginFault {
        message = Urls.redact(message);
    }

    /** A listener's options or files let no client use one of its methods. */
    public static LoginFault impossible(String message) {
        return new LoginFault("LOGIN_IMPOSSIBLE", false, message);
    }

    /** @param cause from {@link TokenKeys#problem} */
    static LoginFault ofKeys(String listener, String cause, boolean hasEarlierKeys) {
        return new LoginFault(
                "TOKEN_KEYS_UNUSABLE",
                !hasEarlierKeys,
                "jwt.jwks.url of the listener " + listener + " is unusable: " + cause + ", so "
                        + (hasEarlierKeys
                                ? "no token can log in after a restart, or an hour after the last read"
                                : "no token can log in")
                        + "; correct the URL or what it serves");
    }
}
