package dev.balsa.broker.access;

/**
 * The identity that a listener established for a client.
 *
 * @param name with its type, as in {@code User:alice}
 * @param credentialId the {@link ScramCredential#id} that the client logged in with, or 0 if it used no password. The principal loses all
 *     access once that credential is deleted or replaced.
 */
public record Principal(String name, long credentialId) {
    public static final String USER_PREFIX = "User:";

    /** In an ACL or a quota, matches every principal, including {@link #ANONYMOUS}. */
    public static final String WILDCARD = "User:*";

    /** The principal of an unauthenticated client. */
    public static final Principal ANONYMOUS = user("ANONYMOUS");

    /** Returns the principal of a user that has a certificate or a token. */
    public static Principal user(String userName) {
        return new Principal(USER_PREFIX + userName, 0);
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
