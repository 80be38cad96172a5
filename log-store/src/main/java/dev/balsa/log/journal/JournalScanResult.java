package dev.balsa.log.journal;

import java.util.List;
import java.util.Set;

/** The classification of a journal found on disk. */
sealed interface JournalScanResult {
    /** The readable frames in order, starting at the first live one. */
    List<ScannedFrame> frames();

    /** The LSN after the last valid frame. */
    long endLsn();

    /** Highest LSN that a later frame proves durable; frames after it must be rewritten and fsynced. */
    long provenLsn();

    /**
     * Files on which no acknowledgement depends: those of unsealed recoveries, which hold only copies, and those with
     * only a seal. They may be reused immediately unless they hold one of {@link #frames}.
     */
    Set<JournalFile> expendable();

    /** The lost frames that may have been acknowledged. */
    default List<JournalCorruption> corruption() {
        return List.of();
    }

    /** No frame is missing. */
    record Intact(List<ScannedFrame> frames, long endLsn, long provenLsn, Set<JournalFile> expendable)
            implements JournalScanResult {}

    /** The last write is incomplete; it was never acknowledged and is discarded. */
    record Torn(List<ScannedFrame> frames, long endLsn, long provenLsn, Set<JournalFile> expendable, ScannedFrame torn)
            implements JournalScanResult {}

    /** Possibly acknowledged frames are missing, so the journal must not be truncated. */
    record Corrupt(
            List<ScannedFrame> frames,
            long endLsn,
            long provenLsn,
            Set<JournalFile> expendable,
            List<JournalCorruption> corruption)
            implements JournalScanResult {}
}
