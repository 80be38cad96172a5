package dev.balsa.broker.security.access;

/** One element of the {@link SecurityImage}. */
public sealed interface SecurityEntry permits Acl, ScramUser, Quota, SecurityEntry.Bootstrapped {
    /** Identifies the entry. Keys are stored, so their format never changes. */
    String key();

    /**
     * Records that the controller has created this first administrator, so that a restart does not undo its deletion.
     */
    record Bootstrapped(String userName) implements SecurityEntry {
        @Override
        public String key() {
            return "bootstrapped/" + userName;
        }
    }
}
