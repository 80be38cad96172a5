package dev.balsa.client.consumer;

import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The arguments of {@link Consumer#close(CloseOptions)}. Not thread-safe. */
public final class CloseOptions {
    /** The effect of closing on the group membership. */
    public enum GroupMembershipOperation {
        /** Leave the group and release the partitions, even as a static member. */
        LEAVE_GROUP,
        /** Keep the partitions until the session expires. */
        REMAIN_IN_GROUP,
        /** A dynamic member leaves; a static member keeps its partitions until the session expires. */
        DEFAULT
    }

    private GroupMembershipOperation operation = GroupMembershipOperation.DEFAULT;
    private @Nullable Duration timeout;

    private CloseOptions() {}

    /** Returns new options with this timeout, or the default for null. */
    public static CloseOptions timeout(@Nullable Duration timeout) {
        return new CloseOptions().withTimeout(timeout);
    }

    /** Returns the timeout; empty for the default of 30 s. */
    public Optional<Duration> timeout() {
        return Optional.ofNullable(timeout);
    }

    /** Returns new options with this operation and the default timeout. */
    public static CloseOptions groupMembershipOperation(GroupMembershipOperation operation) {
        return new CloseOptions().withGroupMembershipOperation(operation);
    }

    /** Returns whether the consumer leaves its group when it closes. */
    public GroupMembershipOperation groupMembershipOperation() {
        return operation;
    }

    /** Sets the timeout, or the default for null, and returns this object. */
    public CloseOptions withTimeout(@Nullable Duration value) {
        timeout = value;
        return this;
    }

    /** Sets the operation and returns this object. */
    public CloseOptions withGroupMembershipOperation(GroupMembershipOperation value) {
        operation = Objects.requireNonNull(value, "operation");
        return this;
    }
}
