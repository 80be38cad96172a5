package dev.balsa.cli.local;

import dev.balsa.broker.config.PortBlock;
import dev.balsa.broker.replication.store.RocksLibrary;
import dev.balsa.cli.CommandFailure;
import dev.balsa.cli.ExitCode;
import dev.balsa.cli.Json;
import dev.balsa.cli.Terminal;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/**
 * Builds the installation's ahead-of-time (AOT) cache (JEP 483, 514), which saves class loading and linking at startup.
 * The cache is valid only for these jars and this JVM, so it is built locally and never shipped.
 */
@Command(
        name = "speed-up",
        description = {
            "Builds an ahead-of-time class cache that halves the startup time of brokers and commands.",
            "Runs a small temporary cluster to record the loaded classes. Run it again after an upgrade."
        })
public final class SpeedUpCommand implements Callable<Integer> {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final int BROKERS = 3;

    @Mixin
    private Terminal terminal = new Terminal();

    @Override
    public Integer call() throws IOException {
        Path serverCache = JvmCommandLine.SERVER.cacheFile();
        Path cliCache = JvmCommandLine.CLI.cacheFile();
        Path cacheDirectory = JvmCommandLine.cacheDirectory();
        if (serverCache == null || cliCache == null || cacheDirectory == null) {
            throw new CommandFailure(
                    ExitCode.FAILED, "not running from a Balsa installation", "bin/balsa of a distribution");
        }
        Path caches = cacheDirectory.resolve("..").normalize();
        if (!Files.isWritable(Files.exists(caches) ? caches : caches.resolveSibling("."))) {
            throw new CommandFailure(
                    ExitCode.FAILED,
                    caches + " cannot be written",
                    "run this as the owner of the installation, or continue without the cache; only startup is slower");
        }
        RocksLibrary.extractTo(cacheDirectory);
        Path directory = Files.createTempDirectory("balsa-speed-up");
        try {
            Files.createDirectories(directory.resolve("new"));
            record(directory, directory.resolve("new/server.aot"), directory.resolve("new/cli.aot"));
            install(directory.resolve("new/server.aot"), serverCache);
            install(directory.resolve("new/cli.aot"), cliCache);
        } finally {
            Directories.delete(directory);
        }
        deleteOutdated(caches, cacheDirectory);
        terminal.result(
                Json.of("cache_directory", cacheDirectory),
                "brokers and commands now use the startup cache in " + cacheDirectory);
        return ExitCode.OK;
    }

    private static void deleteOutdated(Path caches, Path current) throws IOException {
        try (var entries = Files.newDirectoryStream(caches, "[0-9]*")) {
            for (Path entry : entries) {
                if (Files.exists(entry.resolve("cli.aot")) && !Files.isSameFile(entry, current)) {
                    Directories.delete(entry);
                }
            }
        }
    }

    /**
     * Trains on the first broker of a full cluster, since peer communication accounts for half of the loaded classes.
     */
    private void record(Path directory, Path serverCache, Path cliCache) throws IOException {
        try (PortBlock ports = PortBlock.reserve()) {
            record(directory, ports.first(), serverCache, cliCache);
        }
    }

    private void record(Path directory, int firstPort, Path serverCache, Path cliCache) throws IOException {
        LocalCluster cluster = LocalCluster.openOrCreate(
                directory.resolve("cluster"),
                new LocalCluster.Spec(
                        BROKERS, firstPort, Map.of("journal.file.bytes", "4MiB", "journal.files", "4"), false, false));
        try {
            List<String> command = new ArrayList<>(JvmCommandLine.CLI.recording(cliCache));
            // Hundreds of warnings about skipped classes would bury the cause of a failure.
            command.add(1, "-Xlog:aot=error");
            command.addAll(List.of("server", "rehearse", directory.toString(), serverCache.toString()));
            ProcessBuilder training = new ProcessBuilder(command)
                    .redirectErrorStream(true)
                    .redirectOutput(directory.resolve("rehearsal").toFile());
            training.environment().put("BALSA_STATE", directory.toString());
            training.environment().remove("BALSA_PROFILE");
            int status = training.start().onExit().join().exitValue();
            if (status != ExitCode.OK) {
                throw new CommandFailure(
                        ExitCode.FAILED,
                        "the training run exited with code " + status + ": "
                                + Files.readString(directory.resolve("rehearsal"))
                                        .strip(),
                        "continue without the cache; only startup is slower");
            }
        } finally {
            // Stop the training broker last, and gracefully: a killed JVM writes no cache.
            for (int id = BROKERS; id >= 1; id--) {
                BrokerProcess process = cluster.process(id);
                Optional<ProcessHandle> running = process.running();
                if (running.isPresent()) {
                    process.stop(running.get(), TIMEOUT);
                }
            }
        }
    }

    private static void install(Path generated, Path cache) throws IOException {
        if (!Files.exists(generated)) {
            throw new CommandFailure(
                    ExitCode.FAILED,
                    "the JVM did not write " + generated.getFileName(),
                    "use JDK 25, or continue without the cache; only startup is slower");
        }
        Files.copy(generated, cache, StandardCopyOption.REPLACE_EXISTING);
    }
}
