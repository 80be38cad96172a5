package dev.balsa.broker.security;

import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.security.access.Principal;
import org.jspecify.annotations.Nullable;

/** The users in the metadata log, and the audit log of their logins. Thread-safe. */
public interface UserDirectory {
    /** Has no users. */
    UserDirectory EMPTY = new UserDirectory() {
        @Override
        public @Nullable Principal verify(String user, String password) {
            return null;
        }

        @Override
        public long credentialId(String user) {
            return 0;
        }

        @Override
        public boolean isCurrent(Principal principal) {
            return true;
        }

        @Override
        public void onLoginFailed(String user, String host, String listener, String cause) {}
    };

    /**
     * Hashes the password, which takes milliseconds whether or not the user exists.
     *
     * @return null if the user does not exist or has another password
     * @throws FailureException retriable, if this broker does not know the current users yet
     */
    @Nullable
    Principal verify(String user, String password) throws FailureException;

    /**
     * Returns the {@link Principal#credentialId} that {@link #verify} would give; 0 if there is no such user. Never
     * blocks.
     *
     * @throws FailureException retriable, if this broker does not know the current users yet
     */
    long credentialId(String user) throws FailureException;

    /** False once the user of a password login has been deleted or has a new password. Never blocks. */
    boolean isCurrent(Principal principal);

    /** @param user the claimed name, a certificate's name or a token's fingerprint; may be empty */
    void onLoginFailed(String user, String host, String listener, String cause);
}
