package dev.balsa.raft.runtime;

import dev.balsa.raft.membership.Configuration;

/**
 * The state machine's position at replica startup.
 *
 * @param index the last applied index
 * @param configurationIndex index of the configuration entry in effect there, or 0 for the initial one
 */
record AppliedPosition(long index, long configurationIndex, Configuration configuration) {}
