package dev.balsa.log.crash;

/** The operations that a {@link CrashFs} counts and can fail. */
public enum DiskOperation {
    CREATE(true),
    OPEN(false),
    READ(false),
    WRITE(true),
    FORCE(true),
    TRUNCATE(true),
    RENAME(true),
    DELETE(true),
    CREATE_DIRECTORIES(true),
    SYNC_DIRECTORY(true),
    UNCACHE(false);

    private final boolean mutating;

    DiskOperation(boolean mutating) {
        this.mutating = mutating;
    }

    /** Whether the operation changes the disk; only these are numbered. */
    public boolean isMutating() {
        return mutating;
    }
}
