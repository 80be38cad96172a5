package dev.balsa.log.crash;

/** The operations that a {@link CrashFs} counts and can fail. */
public enum DiskOperation {
    CREATE,
    OPEN,
    READ,
    WRITE,
    FORCE,
    TRUNCATE,
    RENAME,
    DELETE,
    CREATE_DIRECTORIES,
    SYNC_DIRECTORY,
    UNCACHE
}
