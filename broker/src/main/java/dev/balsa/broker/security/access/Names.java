package dev.balsa.broker.security.access;

import dev.balsa.broker.error.FailureException;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.util.Optional;

/** Validates the names in security entries. The limits bound the metadata image and keep entry keys unambiguous. */
public final class Names {
    private static final int MAX_BYTES = 255;

    private Names() {}

    /** @throws FailureException {@code INVALID_REQUEST} unless the principal is {@code User:NAME} */
    public static void checkPrincipal(String principal) throws FailureException {
        if (!principal.startsWith(Principal.USER_PREFIX)) {
            throw invalid("a principal has the form User:NAME, or User:* for all; add the prefix");
        }
        check("the name of a principal", principal.substring(Principal.USER_PREFIX.length()));
    }

    /** @throws FailureException {@code INVALID_REQUEST} unless a user with a password can have this name */
    public static void checkUser(String name) throws FailureException {
        check("a user name", name);
        // HTTP Basic authentication ends the name at the first colon.
        if (name.contains(":") || name.equals("*") || name.equals(Principal.ANONYMOUS.userName())) {
            throw invalid(
                    "a user name must not contain a colon or be * or ANONYMOUS; give it without the prefix User:");
        }
    }

    static void check(String subject, String name) throws FailureException {
        if (name.isEmpty()
                || name.getBytes(StandardCharsets.UTF_8).length > MAX_BYTES
                || name.chars().anyMatch(Character::isISOControl)) {
            throw invalid(subject + " must have 1 to " + MAX_BYTES + " bytes and no control characters");
        }
    }

    /** Returns the canonical form of an IP address, or empty if the text is none. Never looks up a name. */
    static Optional<String> address(String text) {
        try {
            int scope = text.indexOf('%');
            return Optional.of(InetAddress.ofLiteral(
                            scope < 0 ? text : text.substring(0, scope).replace("[", ""))
                    .getHostAddress());
        } catch (IllegalArgumentException e) {
            return Optional.empty();
        }
    }

    static FailureException invalid(String message) {
        return FailureException.invalid(message);
    }
}
