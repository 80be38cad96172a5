package dev.balsa.junit;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** Writes the timelines of failed checks. Thread-safe. */
final class Reports {
    private static final int MAX_NAME_LENGTH = 200;
    /** A test that is repeated must not overwrite the page that an earlier failure names. */
    private static final Map<Path, Integer> USES = new ConcurrentHashMap<>();

    private Reports() {}

    static Path write(Path directory, String test, String page) throws IOException {
        String safe = test.replaceAll("[^\\w.]", "_");
        String name = safe.substring(Math.max(0, safe.length() - MAX_NAME_LENGTH));
        int use = USES.merge(directory.resolve(name), 1, Integer::sum);
        Files.createDirectories(directory);
        return Files.writeString(directory.resolve(name + (use == 1 ? "" : "-" + use) + ".html"), page);
    }
}
