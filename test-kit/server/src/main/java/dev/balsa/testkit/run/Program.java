package dev.balsa.testkit.run;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import dev.balsa.cli.CommandFailure;
import dev.balsa.cli.ExitCode;
import dev.balsa.testkit.cluster.Janitor;
import dev.balsa.testkit.control.TestKit;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The command under test. It runs with the cluster's addresses in its environment, and may be started again. */
final class Program implements AutoCloseable {
    private final ProcessBuilder builder;
    private final Janitor janitor;
    private final Path processed;
    private final Path sent;
    private final Set<ProcessHandle> tree = new HashSet<>();
    private @Nullable Process process;

    /** @param log receives its standard output and error */
    Program(List<String> command, TestKit kit, Path log) throws IOException {
        TestKit.Addresses addresses = kit.addresses();
        janitor = kit.janitor();
        processed = janitor.directory().resolve("processed");
        sent = janitor.directory().resolve("sent");
        for (Path file : List.of(processed, sent, log)) {
            Files.deleteIfExists(file);
        }
        builder = new ProcessBuilder(command.stream()
                        .map(word -> word.replace("{kafka}", addresses.kafka()).replace("{grpc}", addresses.grpc()))
                        .toList())
                .redirectInput(Path.of("/dev/null").toFile())
                .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()))
                .redirectErrorStream(true);
        builder.environment()
                .putAll(Map.of(
                        "KAFKA_BOOTSTRAP_SERVERS", addresses.kafka(),
                        "SPRING_KAFKA_BOOTSTRAP_SERVERS", addresses.kafka(),
                        "BALSA_BOOTSTRAP", addresses.grpc(),
                        "BALSA_PROCESSED", processed.toString(),
                        "BALSA_SENT", sent.toString()));
    }

    void start() {
        try {
            process = builder.start();
        } catch (IOException e) {
            throw new CommandFailure(
                    ExitCode.USAGE, String.valueOf(e.getMessage()), "give a program that exists after --");
        }
        track(process.toHandle());
    }

    /** Also notes the program's children, which could not be found after its exit. */
    boolean isRunning() {
        Process current = Objects.requireNonNull(process);
        current.descendants().forEach(this::track);
        return current.isAlive();
    }

    private void track(ProcessHandle member) {
        if (tree.add(member)) {
            janitor.adopt(member);
        }
    }

    int exitCode() {
        return Objects.requireNonNull(process).exitValue();
    }

    /** Returns the lines of the files BALSA_PROCESSED and BALSA_SENT, as fields of a verdict request. */
    JsonObject expectations() throws IOException {
        JsonObject fields = new JsonObject();
        for (Path file : List.of(processed, sent)) {
            if (Files.exists(file)) {
                JsonArray lines = new JsonArray();
                new String(Files.readAllBytes(file), StandardCharsets.UTF_8)
                        .lines()
                        .filter(line -> !line.isEmpty())
                        .forEach(lines::add);
                fields.add(String.valueOf(file.getFileName()), lines);
            }
        }
        return fields;
    }

    @Override
    public void close() {
        kill();
    }

    /** Sends SIGKILL to the program and all of its children. */
    void kill() {
        if (process != null) {
            var _ = isRunning();
            process.destroyForcibly();
            tree.forEach(ProcessHandle::destroyForcibly);
            tree.clear();
            process.onExit().join();
        }
    }
}
