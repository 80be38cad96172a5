package dev.balsa.log.journal;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;

/** Signals that the journal has lost possibly acknowledged data. Nothing was changed on disk. */
public final class CorruptJournalException extends IOException {
    private static final long serialVersionUID = 1L;

    private final transient List<JournalCorruption> corruption;

    CorruptJournalException(Path directory, List<JournalCorruption> corruption) {
        super("The journal in " + directory + " is corrupt and may have lost acknowledged writes: "
                + corruption.stream().map(JournalCorruption::toString).collect(Collectors.joining("; "))
                + ". Nothing was changed. This broker must not vote with it: if the other replicas are healthy, keep a copy of the"
                + " data directory, start with an empty one and let this broker join as a new replica, which gets everything from them."
                + " If the disk reports errors, replace it first.");
        this.corruption = List.copyOf(corruption);
    }

    CorruptJournalException(Path directory, String inconsistency) {
        super(
                "The journal in " + directory + " is inconsistent: " + inconsistency
                        + ". Nothing was changed. This broker must not vote with it: if the other replicas are healthy, keep a copy of the"
                        + " data directory, start with an empty one and let this broker join as a new replica, which gets everything from them.");
        this.corruption = List.of();
    }

    /** The corrupt ranges; empty if the journal is readable but inconsistent. */
    public List<JournalCorruption> corruption() {
        return corruption;
    }
}
