package dev.balsa.client.admin;

import java.util.OptionalLong;

/**
 * Options of an operation that moves replicas.
 *
 * @param throttleBytesPerSecond the rate at which each broker copies existing records, for all moves in the cluster
 *     until they are complete: at least 1024, 0 for no limit, or empty to keep the current throttle
 * @param dryRun return the planned moves and change nothing
 */
public record MoveOptions(OptionalLong throttleBytesPerSecond, boolean dryRun) {

    public static final MoveOptions DEFAULT = new MoveOptions(OptionalLong.empty(), false);

    public static final MoveOptions DRY_RUN = new MoveOptions(OptionalLong.empty(), true);

    /** Returns options that limit each broker to copying this many bytes per second. */
    public static MoveOptions throttled(long bytesPerSecond) {
        return new MoveOptions(OptionalLong.of(bytesPerSecond), false);
    }
}
