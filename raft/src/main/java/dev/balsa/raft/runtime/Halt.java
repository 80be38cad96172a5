package dev.balsa.raft.runtime;

import dev.balsa.raft.log.EntryId;

/**
 * A replica has halted. It sends no further messages until it is stopped and started again.
 *
 * @param lastCommitted the last entry that it knew to be committed
 * @param hasDiverged its leader's log contradicts an entry that it has committed
 */
public record Halt(GroupLog log, String reason, EntryId lastCommitted, boolean hasDiverged) {}
