package dev.balsa.cli.queue;

import dev.balsa.cli.CommandFailure;
import dev.balsa.cli.ExitCode;
import dev.balsa.client.queue.Delivery;
import dev.balsa.client.queue.QueueHandler;
import dev.balsa.client.queue.ReleaseException;
import dev.balsa.client.queue.StopWorkerException;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** Handles each record with a child process, which shares this process's output. Thread-safe. */
final class ProcessHandler implements QueueHandler {
    private static final Duration POLL = Duration.ofMillis(100);
    private static final long KILL_AFTER_MS = 2_000;

    /** The exit codes of SIGHUP, SIGINT and SIGTERM. */
    private static final List<Integer> SHUTDOWN_SIGNALS = List.of(129, 130, 143);

    private static final long SIGNAL_DELAY_MS = 1_000;

    private final List<String> command;
    private final String group;
    private final Consumer<String> warnings;
    private final CountDownLatch shuttingDown = new CountDownLatch(1);
    private final AtomicLong failures = new AtomicLong();
    private volatile long terminateAtNanos;

    ProcessHandler(List<String> command, String group, Consumer<String> warnings) {
        this.command = command;
        this.group = group;
        this.warnings = warnings;
    }

    /** Ends the commands that still run after the timeout. From now on, a command that fails uses up no delivery. */
    void shutDown(Duration timeout) {
        terminateAtNanos = System.nanoTime() + timeout.toNanos();
        shuttingDown.countDown();
    }

    /** @throws CommandFailure if the command cannot be started */
    @Override
    public void handle(Delivery delivery) throws InterruptedException {
        int exitCode = run(delivery);
        if (exitCode == 0) {
            return;
        }
        // Ctrl-C reaches the whole process group, and the command may end before this process reacts.
        if (shuttingDown.await(SHUTDOWN_SIGNALS.contains(exitCode) ? SIGNAL_DELAY_MS : 0, TimeUnit.MILLISECONDS)) {
            throw new StopWorkerException();
        }
        failures.incrementAndGet();
        warnings.accept("warning: exit code " + exitCode + " for " + delivery);
        throw new ReleaseException("exit code " + exitCode);
    }

    /** The number of deliveries whose command has failed. */
    long failures() {
        return failures.get();
    }

    private int run(Delivery delivery) throws InterruptedException {
        Process process = start(delivery);
        try {
            byte[] value = Objects.requireNonNullElse(delivery.record().value(), new byte[0]);
            // The write blocks if the command does not read.
            Thread.ofPlatform().daemon().name("balsa-queue-input").start(() -> feed(process, value));
            while (!process.waitFor(POLL)) {
                if (shuttingDown.getCount() == 0 && System.nanoTime() - terminateAtNanos >= 0) {
                    // Even with exit code 0, it may not have finished the record.
                    throw new StopWorkerException();
                }
            }
            return process.exitValue();
        } finally {
            if (process.isAlive()) {
                terminate(process);
            }
        }
    }

    private Process start(Delivery delivery) {
        ProcessBuilder builder = new ProcessBuilder(command).inheritIO().redirectInput(ProcessBuilder.Redirect.PIPE);
        RecordVariables.set(builder.environment(), group, delivery);
        try {
            return builder.start();
        } catch (IOException e) {
            throw new CommandFailure(
                    ExitCode.FAILED,
                    "cannot start " + command.getFirst() + ": "
                            + String.valueOf(Objects.requireNonNullElse(e.getCause(), e)
                                            .getMessage())
                                    .strip(),
                    "the path of an executable file, or sh -c '...' for a shell command");
        }
    }

    private static void feed(Process process, byte[] value) {
        try (OutputStream input = process.getOutputStream()) {
            input.write(value);
        } catch (IOException e) {
            // The command need not read its input; its exit code decides.
        }
    }

    /** Sends SIGTERM to the process and its descendants, and then SIGKILL to those that remain. */
    private static void terminate(Process process) {
        List<ProcessHandle> tree = withDescendants(process.toHandle()).toList();
        tree.forEach(ProcessHandle::destroy);
        CompletableFuture.allOf(tree.stream().map(ProcessHandle::onExit).toArray(CompletableFuture<?>[]::new))
                .completeOnTimeout(null, KILL_AFTER_MS, TimeUnit.MILLISECONDS)
                .join();
        tree.stream()
                .filter(ProcessHandle::isAlive)
                .flatMap(ProcessHandler::withDescendants)
                .toList()
                .forEach(ProcessHandle::destroyForcibly);
    }

    private static Stream<ProcessHandle> withDescendants(ProcessHandle process) {
        return Stream.concat(Stream.of(process), process.descendants());
    }
}
