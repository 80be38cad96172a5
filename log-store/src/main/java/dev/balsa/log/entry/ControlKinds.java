package dev.balsa.log.entry;

import dev.balsa.raft.log.EntryKind;

/** The kinds of control entries that every partition may have. Features declare their own, with other codes. */
public final class ControlKinds {
    /** Closes the active segment; see {@link ControlPayload#roll()}. */
    public static final EntryKind ROLL = EntryKind.control(4);

    /** Advances the log start offset; see {@link ControlPayload#logStart(long)}. */
    public static final EntryKind LOG_START = EntryKind.control(5);

    /** Ends a transaction. */
    public static final EntryKind MARKER = EntryKind.control(6);

    /** Advances the offset up to which the replicas compact their logs. */
    public static final EntryKind COMPACT = EntryKind.control(7);

    private ControlKinds() {}
}
