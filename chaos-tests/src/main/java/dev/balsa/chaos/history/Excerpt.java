package dev.balsa.chaos.history;

import java.io.IOException;
import java.util.Collection;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/** Extracts individual history lines for display. */
public final class Excerpt {
    private static final int MAX_CHARS = 400;

    private Excerpt() {}

    /** Returns the lines by number, omitting missing ones and truncating long ones. */
    public static Map<Long, String> of(History history, Collection<Long> numbers) throws IOException {
        Set<Long> wanted = new TreeSet<>(numbers);
        Map<Long, String> lines = new TreeMap<>();
        if (!wanted.isEmpty()) {
            history.forEach(line -> {
                if (wanted.contains(line.number())) {
                    lines.put(line.number(), text(line));
                }
            });
        }
        return lines;
    }

    private static String text(HistoryLine line) {
        String text = HistoryJson.encode(line.timeNs(), line.event()).strip();
        return text.length() <= MAX_CHARS ? text : text.substring(0, MAX_CHARS) + "\u2026";
    }
}
