package dev.balsa.raft.log;

import dev.balsa.raft.membership.Configuration;
import java.util.Arrays;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Describes a committed log prefix, up to and including {@code id}, well enough for a replica to continue the log
 * without those entries (Raft paper, section 7).
 *
 * @param id the last included index and term; {@link EntryId#ZERO} for an empty prefix
 * @param configurationIndex index of the entry that holds {@code configuration}; 0 for the initial one
 * @param configuration the configuration as of {@code id}
 * @param context storage and application data, such as the next record offset; opaque to Raft
 */
public record SnapshotMetadata(EntryId id, long configurationIndex, Configuration configuration, byte[] context)
        implements Predecessor {
    /** The context must fit in one message and in file headers. Larger state belongs in the snapshot data. */
    public static final int MAX_CONTEXT_BYTES = 1024;

    private static final byte[] NO_CONTEXT = {};

    public SnapshotMetadata {
        if (context.length > MAX_CONTEXT_BYTES) {
            throw new IllegalArgumentException(
                    "snapshot context must be at most " + MAX_CONTEXT_BYTES + " bytes, not " + context.length);
        }
        if (configurationIndex < 0 || configurationIndex > id.index()) {
            throw new IllegalArgumentException(
                    "the configuration of snapshot " + id + " cannot come from entry " + configurationIndex);
        }
    }

    /** The metadata of a log that starts at index 1. */
    public static SnapshotMetadata initial(Configuration configuration) {
        return new SnapshotMetadata(EntryId.ZERO, 0, configuration, NO_CONTEXT);
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof SnapshotMetadata that
                && id.equals(that.id)
                && configurationIndex == that.configurationIndex
                && configuration.equals(that.configuration)
                && Arrays.equals(context, that.context);
    }

    @Override
    public int hashCode() {
        return Objects.hash(id, configurationIndex, configuration, Arrays.hashCode(context));
    }

    @Override
    public String toString() {
        return "after " + id;
    }
}
