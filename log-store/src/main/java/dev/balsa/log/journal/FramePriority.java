package dev.balsa.log.journal;

/**
 * Determines how much of the journal's reserve a frame may use. Without a reserve, a journal full of data could neither
 * record a vote nor be checkpointed.
 */
public enum FramePriority {
    /** Data entries. Never use the last spare file. */
    DATA,
    /** Terms, votes, truncations and control entries. May use most of the last file. */
    CONTROL,
    /** Checkpoint records, which free files. Always accepted; a file is created if necessary. */
    CHECKPOINT
}
