package dev.balsa.broker.replication.statemachine;

/** An immutable state with all log entries up to {@code index} applied; index 0 is the empty state. */
public record Checkpoint<S>(long index, S state) {}
