package dev.balsa.bench.network;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** A running load program. Thread-safe. */
public final class LoadProcess implements AutoCloseable {
    /** The client, role and host of one load process. A producer ignores the group. */
    public record Spec(String client, Role role, int host, String topic, String group) {}

    private final Spec spec;
    private final Process process;
    private final Progress progress;
    private final Path log;

    LoadProcess(Spec spec, List<String> command, Path log) throws IOException {
        this.spec = spec;
        this.log = log;
        this.progress = new Progress(spec.role(), System::nanoTime);
        ProcessBuilder builder = new ProcessBuilder(command).redirectError(log.toFile());
        builder.environment().putAll(ClientLab.ENVIRONMENT);
        this.process = builder.start();
        Thread.ofPlatform().daemon().name(toString()).start(this::readEvents);
    }

    private void readEvents() {
        try (BufferedReader events = process.inputReader(StandardCharsets.UTF_8)) {
            events.lines().forEach(progress::onEvent);
            progress.addViolation("exited; see " + log);
        } catch (IOException | RuntimeException e) {
            progress.addViolation("unreadable events: " + e);
        }
    }

    /** Makes a producer send until it has sent this many records to each partition. The number must not decrease. */
    void sendUpTo(int endOffset) {
        try {
            process.getOutputStream().write((endOffset * Progress.PARTITIONS + "\n").getBytes(StandardCharsets.UTF_8));
            process.getOutputStream().flush();
        } catch (IOException e) {
            progress.addViolation("exited; see " + log);
        }
    }

    public Spec spec() {
        return spec;
    }

    public Progress progress() {
        return progress;
    }

    /** Returns what the client has logged so far. */
    public String log() {
        try {
            return new String(Files.readAllBytes(log), StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void close() {
        process.destroyForcibly().onExit().join();
    }

    @Override
    public String toString() {
        return spec.client() + " " + spec.role();
    }
}
