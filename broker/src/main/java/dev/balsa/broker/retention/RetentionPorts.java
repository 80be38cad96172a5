package dev.balsa.broker.retention;

import dev.balsa.log.retention.RetentionPolicy;
import dev.balsa.raft.GroupId;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Dependencies of log retention.
 *
 * @param policies each group's current policy; if empty, nothing is deleted
 */
public record RetentionPorts(
        RetentionSettings settings,
        RetentionClock clock,
        Function<GroupId, Supplier<Optional<RetentionPolicy>>> policies) {}
