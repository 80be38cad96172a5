package dev.balsa.broker.security;

import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.Locale;

/** The content of an {@code authorization} header. The string forms omit the secrets. */
sealed interface Credentials {
    /** The name under which failures are logged. */
    default String user() {
        return "";
    }

    static Credentials parse(String header) {
        int space = header.indexOf(' ');
        String value = header.substring(space + 1).strip();
        return switch (header.substring(0, Math.max(0, space)).toLowerCase(Locale.ROOT)) {
            case "basic" -> parseBasic(value);
            case "bearer" -> new Token(value);
            default -> new Malformed();
        };
    }

    private static Credentials parseBasic(String value) {
        try {
            String text = new String(Base64.getDecoder().decode(value), StandardCharsets.UTF_8);
            int colon = text.indexOf(':');
            return colon < 0 ? new Malformed() : new Password(text.substring(0, colon), text.substring(colon + 1));
        } catch (IllegalArgumentException e) {
            return new Malformed();
        }
    }

    /** RFC 7617. */
    record Password(String user, String password) implements Credentials {
        @Override
        public String toString() {
            return "password";
        }
    }

    /** RFC 6750. */
    record Token(String text) implements Credentials {
        /** Tells tokens apart without revealing them. */
        @Override
        public String user() {
            return "token-" + Integer.toHexString(text.hashCode());
        }

        @Override
        public String toString() {
            return "token";
        }
    }

    record Malformed() implements Credentials {}
}
