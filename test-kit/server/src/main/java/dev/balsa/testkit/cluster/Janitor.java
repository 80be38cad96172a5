package dev.balsa.testkit.cluster;

import dev.balsa.cli.local.Directories;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Owns a temporary directory and child processes, and removes them even if this JVM is killed. A shell in a process
 * group of its own does that when its standard input closes. Thread-safe.
 */
public final class Janitor implements AutoCloseable {
    /** Each input line lists the processes that are running. A dying process may still create a file. */
    private static final String SCRIPT = """
            trap '' HUP INT TERM
            set -m
            (
              while read -r line; do pids=$line; done
              [ -z "${pids:-}" ] || kill -KILL $pids
              rm -rf -- "$1" || { sleep 1; rm -rf -- "$1"; }
            ) <&0 &
            wait
            """;

    private static final long CLEAN_UP_SECONDS = 20;

    private final Path directory;
    private final Process shell;
    private final Set<ProcessHandle> processes = new LinkedHashSet<>();
    private boolean isClosed;

    public Janitor() throws IOException {
        directory = Files.createTempDirectory("balsa-test-");
        try {
            shell = new ProcessBuilder("bash", "-c", SCRIPT, "balsa-janitor", directory.toString())
                    .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                    .redirectError(ProcessBuilder.Redirect.DISCARD)
                    .start();
        } catch (IOException e) {
            Files.delete(directory);
            throw e;
        }
    }

    public Path directory() {
        return directory;
    }

    /** Kills the process when this JVM ends, unless it has exited by then. */
    public synchronized void adopt(ProcessHandle process) {
        if (isClosed) {
            process.destroyForcibly();
        } else if (processes.add(process)) {
            publish();
            var _ = process.onExit().thenRun(() -> release(process));
        }
    }

    /** Reverses {@link #adopt}. */
    public synchronized void release(ProcessHandle process) {
        if (processes.remove(process) && !isClosed) {
            publish();
        }
    }

    private void publish() {
        String pids = processes.stream()
                .filter(ProcessHandle::isAlive)
                .map(process -> Long.toString(process.pid()))
                .collect(Collectors.joining(" ", "", "\n"));
        try {
            shell.getOutputStream().write(pids.getBytes(StandardCharsets.US_ASCII));
            shell.getOutputStream().flush();
        } catch (IOException e) {
            throw new UncheckedIOException("the clean-up process has ended", e);
        }
    }

    /** Kills the processes and deletes the directory. Idempotent. */
    @Override
    public synchronized void close() throws IOException {
        if (isClosed) {
            return;
        }
        isClosed = true;
        if (shell.isAlive()) {
            publish();
            shell.getOutputStream().close();
        }
        processes.forEach(ProcessHandle::destroyForcibly);
        Polling.holdsWithin(Duration.ofSeconds(CLEAN_UP_SECONDS), () -> !shell.isAlive());
        Directories.delete(directory);
    }
}
