package dev.balsa.testkit.run;

import dev.balsa.cli.CommandFailure;
import dev.balsa.cli.ExitCode;
import dev.balsa.testkit.cluster.Janitor;
import dev.balsa.testkit.cluster.Polling;
import dev.balsa.testkit.control.TestKit;
import dev.balsa.testkit.json.ControlException;
import dev.balsa.testkit.verdict.Expectations.Name;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The environment and the files that the program and the user's shell commands share during one run. */
final class Workspace {
    private static final Duration COMMAND_TIMEOUT = Duration.ofMinutes(5);
    private static final Duration SLOW_COMMAND = Duration.ofSeconds(10);
    /** After reading the results, a wait pauses this many times as long, to leave the CPU to the program. */
    private static final int PAUSE_FACTOR = 4;

    private static final long MIN_READ_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(200);
    private static final int MAX_RESULT_BYTES = 64 << 20;
    private static final int TAIL_BYTES = 4 << 10;
    private static final int TAIL_LINES = 20;

    private final TestKit.Addresses addresses;
    private final Janitor janitor;
    private final String processedCommand;
    private final Duration commandTimeout;
    private final Consumer<String> progress;
    private final Path log;
    private final Path processed;
    private final Path sent;
    private @Nullable List<Name> lastProcessed;
    private long nextReadNanos = System.nanoTime();

    /** @param log receives the standard output and error of all processes */
    Workspace(TestKit kit, Settings settings, Path log, Consumer<String> progress) throws IOException {
        addresses = kit.addresses();
        janitor = kit.janitor();
        processedCommand = settings.checks().processed();
        commandTimeout = Objects.requireNonNullElse(settings.timeout(), COMMAND_TIMEOUT);
        this.progress = progress;
        this.log = log;
        processed = janitor.directory().resolve("processed");
        sent = janitor.directory().resolve("sent");
        Files.deleteIfExists(processed);
        Files.deleteIfExists(sent);
        Files.write(log, new byte[0]);
    }

    /** @param instance 1, or 2 for a second instance */
    Program start(List<String> command, int instance) {
        ProcessBuilder builder = builder(command);
        builder.environment().put("BALSA_INSTANCE", Integer.toString(instance));
        try {
            return new Program(builder, janitor);
        } catch (IOException e) {
            throw new CommandFailure(
                    ExitCode.USAGE, String.valueOf(e.getMessage()), "give a program that exists after --");
        }
    }

    private ProcessBuilder builder(List<String> command) {
        var output = ProcessBuilder.Redirect.appendTo(log.toFile());
        var builder = new ProcessBuilder(command.stream()
                        .map(word -> word.replace("{kafka}", addresses.kafka()).replace("{grpc}", addresses.grpc()))
                        .toList())
                .redirectInput(Path.of("/dev/null").toFile())
                .redirectOutput(output)
                .redirectError(output);
        builder.environment()
                .putAll(Map.of(
                        "KAFKA_BOOTSTRAP_SERVERS", addresses.kafka(),
                        "SPRING_KAFKA_BOOTSTRAP_SERVERS", addresses.kafka(),
                        "BALSA_BOOTSTRAP", addresses.grpc(),
                        "BALSA_PROCESSED", processed.toString(),
                        "BALSA_SENT", sent.toString()));
        return builder;
    }

    /**
     * Runs a shell command, unless it is empty, and returns its failure in words.
     *
     * @throws ControlException if it does not end in time
     */
    Optional<String> run(String option, String command) {
        return command.isEmpty() ? Optional.empty() : run(option, builder(List.of("sh", "-c", command)));
    }

    private Optional<String> run(String option, ProcessBuilder builder) {
        try {
            Program command = new Program(builder, janitor);
            Duration first = Collections.min(List.of(SLOW_COMMAND, commandTimeout));
            if (!Polling.holdsWithin(first, () -> !command.isRunning())) {
                progress.accept(option + " is still running after " + first.toSeconds() + " s");
                if (!Polling.holdsWithin(commandTimeout.minus(first), () -> !command.isRunning())) {
                    command.kill();
                    throw ControlException.invalid(option + " has not ended within " + commandTimeout.toSeconds()
                            + " s; if it needs longer, raise --timeout");
                }
            }
            // It may have started a database.
            command.detach();
            return Optional.of(option + " has failed with exit code " + command.exitCode())
                    .filter(_ -> command.exitCode() != 0);
        } catch (IOException e) {
            return Optional.of(option + " cannot be run: " + e.getMessage());
        }
    }

    /**
     * Returns the processed records, or null if the program reports none.
     *
     * @throws ControlException if they cannot be read
     */
    @Nullable
    List<Name> processed() {
        return readProcessed(false);
    }

    /** Like {@link #processed}, for frequent calls while the program runs. Its store may be absent or locked then. */
    @Nullable
    List<Name> processedSoFar() {
        long startNanos = System.nanoTime();
        if (startNanos - nextReadNanos >= 0) {
            lastProcessed = readProcessed(true);
            long now = System.nanoTime();
            nextReadNanos = now + Math.max(MIN_READ_PAUSE_NANOS, PAUSE_FACTOR * (now - startNanos));
        }
        return lastProcessed;
    }

    private @Nullable List<Name> readProcessed(boolean mayFail) {
        if (processedCommand.isEmpty()) {
            List<String> lines = lines(processed);
            return lines == null ? null : lines.stream().map(Name::of).toList();
        }
        Path printed = janitor.directory().resolve("printed");
        ProcessBuilder builder = builder(List.of("sh", "-c", processedCommand)).redirectOutput(printed.toFile());
        Optional<String> failure =
                run("--processed", mayFail ? builder.redirectError(ProcessBuilder.Redirect.DISCARD) : builder);
        if (failure.isPresent() && mayFail) {
            return lastProcessed;
        } else if (failure.isPresent()) {
            throw ControlException.invalid(failure.get());
        }
        // Database shells pad their columns.
        return Objects.requireNonNullElse(lines(printed), List.<String>of()).stream()
                .filter(line -> !line.isBlank())
                .map(line -> Name.of(line.strip()))
                .toList();
    }

    /** Returns the records that the program has reported as written, or null if it reports none. */
    @Nullable
    List<String> sent() {
        return lines(sent);
    }

    private static @Nullable List<String> lines(Path file) {
        if (!Files.exists(file)) {
            return null;
        }
        try (InputStream in = Files.newInputStream(file)) {
            byte[] bytes = in.readNBytes(MAX_RESULT_BYTES + 1);
            if (bytes.length > MAX_RESULT_BYTES) {
                throw ControlException.invalid("the list of " + file.getFileName() + " records has more than "
                        + (MAX_RESULT_BYTES >> 20) + " MiB; list ids instead of whole values, with --id");
            }
            return new String(bytes, StandardCharsets.UTF_8)
                    .lines()
                    .filter(line -> !line.isEmpty())
                    .toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns the last lines of the output, without terminal escapes and control characters. */
    String endOfOutput() throws IOException {
        try (FileChannel file = FileChannel.open(log)) {
            byte[] bytes = Channels.newInputStream(file.position(Math.max(0, file.size() - TAIL_BYTES)))
                    .readNBytes(TAIL_BYTES);
            List<String> lines = new String(bytes, StandardCharsets.UTF_8)
                    .lines()
                    .map(line -> line.replaceAll("\\e\\[[0-9;]*[a-zA-Z]|[\\p{Cc}&&[^\\t]]", ""))
                    .toList();
            return String.join("\n", lines.subList(Math.max(0, lines.size() - TAIL_LINES), lines.size()));
        }
    }
}
