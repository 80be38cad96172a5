package dev.balsa.log.directory;

import dev.balsa.log.io.FileIo;
import java.io.IOException;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The empty file {@code balsa.journals.<count>}, which reveals a lost journal even if all its groups are empty and
 * therefore have no directory. The count is in the name, so raising it is atomic and needs no disk space. A journal is
 * counted once it is durable, and before it holds a group.
 */
public final class JournalMarker {
    private static final String PREFIX = "balsa.journals.";
    private static final Pattern NAME = Pattern.compile(Pattern.quote(PREFIX) + "([1-9][0-9]?)");

    private JournalMarker() {}

    /** Returns the recorded number of journals, or 0 if the directory has never been opened. */
    public static int read(FileIo io, StoreLayout layout) throws IOException {
        return io.list(layout.root()).stream()
                .map(NAME::matcher)
                .filter(Matcher::matches)
                .mapToInt(name -> Integer.parseInt(name.group(1)))
                .max()
                .orElse(0);
    }

    /** Returns the recorded journals and those that follow them on disk, which an interrupted start may have left. */
    public static int countWithUnrecorded(FileIo io, StoreLayout layout, int recorded) throws IOException {
        int count = recorded;
        while (io.exists(layout.journal(count))) {
            count++;
        }
        return count;
    }

    /**
     * Durably records a count. The journals must be durable, except for their names in the data directory.
     *
     * @param recorded the result of {@link #read}, at most {@code count}
     */
    public static void record(FileIo io, StoreLayout layout, int recorded, int count) throws IOException {
        if (count > recorded) {
            // Otherwise a power cut could keep the new count and lose a journal's directory.
            io.syncDirectory(layout.root());
            if (recorded == 0) {
                io.create(path(layout, count)).close();
            } else {
                io.rename(path(layout, recorded), path(layout, count));
            }
        }
        // Also if nothing has changed: a killed process may have left the name unsynced.
        io.syncDirectory(layout.root());
    }

    /** Describes a journal that was counted and holds no frame. */
    public static String missingJournal(StoreLayout layout, int number) {
        return layout.journal(number) + " holds no journal, but " + layout.root()
                + " has used it: the journal was removed, and with it votes and acknowledged entries";
    }

    /** Describes a journal that holds groups and was not counted. */
    public static String uncountedJournal(StoreLayout layout, int number) {
        return layout.journal(number) + " is in use, but no file "
                + layout.root().resolve(PREFIX + "<count>")
                + " counts it: that file was removed or replaced, so other journals may be missing too";
    }

    private static Path path(StoreLayout layout, int count) {
        return layout.root().resolve(PREFIX + count);
    }
}
