package dev.balsa.broker.metadata;

/** The value of {@code cleanup.policy}. With neither flag, records are kept forever. */
public record CleanupPolicy(boolean deletes, boolean compacts) {}
