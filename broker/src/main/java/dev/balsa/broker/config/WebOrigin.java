package dev.balsa.broker.config;

import java.util.Locale;
import java.util.regex.Pattern;

/** Checks the entries of {@code http.allowed.origins}. */
final class WebOrigin {
    private static final Pattern ORIGIN =
            Pattern.compile("[a-z][a-z0-9+.-]*://([a-z0-9._-]+|\\[[0-9a-f:.]+])(:\\d{1,5})?");
    private static final Pattern DEFAULT_PORT = Pattern.compile("^(?:(http://.*):80|(https://.*):443)$");

    private WebOrigin() {}

    /**
     * Returns the origin as a browser sends it.
     *
     * @throws IllegalArgumentException with a remedy
     */
    static String normalize(String text) {
        if (text.contains("*")) {
            throw new IllegalArgumentException("a wildcard could open this broker to any web page that a user in its"
                    + " network visits; list each origin");
        }
        String origin = text.toLowerCase(Locale.ROOT);
        if (!ORIGIN.matcher(origin).matches()) {
            throw new IllegalArgumentException(
                    "'" + text + "' is not an origin; write SCHEME://HOST or SCHEME://HOST:PORT, without a path");
        }
        return DEFAULT_PORT.matcher(origin).replaceFirst("$1$2");
    }
}
