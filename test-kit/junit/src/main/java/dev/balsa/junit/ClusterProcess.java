package dev.balsa.junit;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** A running {@code balsa test-cluster}. Its standard input is a pipe, so it also ends if this JVM is killed. */
final class ClusterProcess implements AutoCloseable {
    private static final Duration EXIT_TIMEOUT = Duration.ofSeconds(20);
    private static final int MAX_OUTPUT_LINES = 50;

    private final List<String> command;
    private final Process process;
    private final Deque<String> lastOutput = new ArrayDeque<>();
    /** The line with the addresses, or empty if the output has ended without it. */
    private final CompletableFuture<Optional<String>> addresses = new CompletableFuture<>();

    private ClusterProcess(List<String> command, Process process) {
        this.command = command;
        this.process = process;
    }

    static ClusterProcess start(Path balsa, ClusterOptions options) {
        List<String> command = new ArrayList<>(List.of(balsa.toString(), "test-cluster"));
        command.addAll(options.arguments());
        ClusterProcess cluster;
        try {
            // Inherited output would corrupt the channel between Surefire and its forked JVM.
            cluster = new ClusterProcess(
                    command,
                    new ProcessBuilder(command).redirectErrorStream(true).start());
        } catch (IOException e) {
            throw TestClusterException.unavailable(balsa + " did not start: " + e.getMessage(), e);
        }
        Thread reader = new Thread(cluster::readOutput, "balsa-test-cluster-output");
        reader.setDaemon(true);
        reader.start();
        return cluster;
    }

    /** Waits until the cluster is ready, and returns the address of its control API. */
    String awaitControl(Duration timeout) {
        try {
            Optional<String> line = addresses.get(timeout.toMillis(), TimeUnit.MILLISECONDS);
            if (line.isPresent()) {
                return Json.parse(line.get()).text("control");
            }
            boolean hasExited = process.waitFor(EXIT_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
            String end = hasExited ? "exited with status " + process.exitValue() : "closed its output";
            throw TestClusterException.unavailable(describe(end), null);
        } catch (TimeoutException e) {
            throw TestClusterException.unavailable(describe("was not ready after " + timeout.toSeconds() + " s"), e);
        } catch (ExecutionException e) {
            throw TestClusterException.unavailable(describe("has unreadable output"), e);
        } catch (InterruptedException e) {
            throw TestClusterException.interrupted(e);
        }
    }

    boolean isAlive() {
        return process.isAlive();
    }

    /** Reads to the end, since a full pipe would block the cluster. */
    private void readOutput() {
        try (BufferedReader output = process.inputReader(UTF_8)) {
            for (String line = output.readLine(); line != null; line = output.readLine()) {
                if (line.startsWith("{") && line.contains("\"control\"")) {
                    addresses.complete(Optional.of(line));
                } else {
                    remember(line);
                }
            }
            addresses.complete(Optional.empty());
        } catch (IOException e) {
            addresses.completeExceptionally(e);
        }
    }

    private synchronized void remember(String line) {
        if (lastOutput.size() == MAX_OUTPUT_LINES) {
            lastOutput.removeFirst();
        }
        lastOutput.addLast(line);
    }

    private synchronized String describe(String problem) {
        return String.join(" ", command) + " " + problem
                + (lastOutput.isEmpty() ? "" : ":\n" + String.join("\n", lastOutput));
    }

    /** Sends SIGTERM, and waits until the cluster has removed its files. */
    @Override
    public void close() {
        // Unlike Process.destroy, this leaves the output open for the cluster's last words.
        process.toHandle().destroy();
        try {
            process.waitFor(EXIT_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } finally {
            process.destroyForcibly();
        }
    }
}
