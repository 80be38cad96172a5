package dev.balsa.cli;

/** Process exit codes. Scripts depend on these values, so they must not change. */
public final class ExitCode {
    /** Success. */
    public static final int OK = 0;
    /** A failure without a more specific code. */
    public static final int FAILED = 1;
    /** Invalid arguments. */
    public static final int USAGE = 2;
    /** The topic, partition, group, transactional id or broker does not exist. */
    public static final int NOT_FOUND = 3;
    /** The request conflicts with the cluster's state, for example because the topic already exists. */
    public static final int CONFLICT = 4;
    /** The request timed out or no broker is reachable. */
    public static final int UNAVAILABLE = 5;
    /** The health check found a problem. */
    public static final int UNHEALTHY = 10;
    /** A backup, restore or dry run has ended without the lost ranges that it lists. */
    public static final int PARTIAL = 11;
    /** The broker's disk failed and must be checked before its data directory is used again. */
    public static final int DISK_FAILED = 74;
    /** The command was interrupted. */
    public static final int INTERRUPTED = 130;

    private ExitCode() {}
}
