package dev.balsa.broker.security.access;

/**
 * The identity that a listener established for a client.
 *
 * @param name with its type, as in {@code User:alice}
 * @param credentialId the {@link ScramCredential#id} that the client logged in with, or 0 if it used no password. The
 *     principal loses all access once that credential is deleted or replaced.
 * @param expiresAtMs when its token stops being accepted, in milliseconds since the epoch; {@link #NEVER} for all
 *     other credentials
 */
public record Principal(String name, long credentialId, long expiresAtMs) {
    public static final long NEVER = Long.MAX_VALUE;

    public static final String USER_PREFIX = "User:";

    /** In an ACL or a quota, matches every principal, including {@link #ANONYMOUS}. */
    public static final String WILDCARD = "User:*";

    /** The principal of an unauthenticated client. */
    public static final Principal ANONYMOUS = user("ANONYMOUS");

    /** A principal that does not expire. */
    public Principal(String name, long credentialId) {
        this(name, credentialId, NEVER);
    }

    /** Returns the principal of a user that has a certificate. */
    public static Principal user(String userName) {
        return new Principal(USER_PREFIX + userName, 0);
    }

    /** Returns this principal as established by a token. */
    public Principal expiringAt(long timeMs) {
        return new Principal(name, credentialId, timeMs);
    }

    /** The name without its type. */
    public String userName() {
        return name.substring(name.indexOf(':') + 1);
    }

    @Override
    public String toString() {
        return name;
    }
}
