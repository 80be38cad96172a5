package dev.balsa.log.journal;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;

/** Signals that the journal has lost possibly acknowledged data. Nothing was changed on disk. */
public final class CorruptJournalException extends IOException {
    private static final long serialVersionUID = 1L;

    private static final String REMEDY = ". Nothing was changed. This broker must not vote with it: if the other"
            + " replicas are healthy, keep a copy of the data directory, start with an empty one and let this broker"
            + " join as a new replica, which gets everything from them.";

    CorruptJournalException(Path directory, List<JournalCorruption> corruption) {
        super("The journal in " + directory + " is corrupt and may have lost acknowledged writes: "
                + corruption.stream().map(JournalCorruption::toString).collect(Collectors.joining("; "))
                + REMEDY + " If the disk reports errors, replace it first.");
    }

    CorruptJournalException(Path directory, String inconsistency) {
        super("The journal in " + directory + " is inconsistent: " + inconsistency + REMEDY);
    }
}
