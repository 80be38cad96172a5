package dev.balsa.cli.local;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Identifies a broker's process by pid and start time, so that an unrelated process that reuses the pid is never
 * signalled.
 *
 * <p>The start time is relative to that of pid 1. On Linux a JVM derives absolute start times from the boot time it
 * read at startup, which shifts whenever the wall clock is set. With absolute times, a later JVM could miss a running
 * broker and start a second one.
 */
final class PidFile {
    private static final long FIRST_PROCESS = 1;
    private static final Pattern CONTENT = Pattern.compile("(\\d{1,9}) (-?\\d{1,18})");

    private final Path file;

    private PidFile(Path file) {
        this.file = file;
    }

    /** @param brokerDirectory the broker's directory in the local cluster */
    static PidFile in(Path brokerDirectory) {
        return new PidFile(brokerDirectory.resolve("pid"));
    }

    /** Records the broker's process. */
    void write(ProcessHandle process) throws IOException {
        Files.writeString(file, process.pid() + " " + started(process).toMillis() + System.lineSeparator());
    }

    /** The broker's process, if it still runs. */
    Optional<ProcessHandle> running() throws IOException {
        if (!Files.exists(file)) {
            return Optional.empty();
        }
        Matcher content = CONTENT.matcher(
                Files.readString(file, StandardCharsets.ISO_8859_1).strip());
        if (!content.matches()) {
            // The file is not synced, so a power failure can leave anything in it.
            return Optional.empty();
        }
        Duration started = Duration.ofMillis(Long.parseLong(content.group(2)));
        Optional<ProcessHandle> broker = ProcessHandle.of(Long.parseLong(content.group(1)))
                .filter(process -> started(process).equals(started));
        return broker.isPresent() && Processes.isRunning(broker.get()) ? broker : Optional.empty();
    }

    void delete() throws IOException {
        Files.deleteIfExists(file);
    }

    private static Duration started(ProcessHandle process) {
        return Duration.between(
                ProcessHandle.of(FIRST_PROCESS).map(PidFile::startOf).orElse(Instant.EPOCH), startOf(process));
    }

    private static Instant startOf(ProcessHandle process) {
        return process.info().startInstant().orElse(Instant.EPOCH);
    }
}
