package dev.balsa.testkit.run;

import dev.balsa.cli.local.BrokerProcess;
import dev.balsa.testkit.cluster.Janitor;
import dev.balsa.testkit.cluster.Polling;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;

/** One process of the command under test, with its descendants. */
final class Program {
    /** Marks the environment of all descendants, so that one whose parent has exited can still be found. */
    private static final String MARKER = "BALSA_PROCESS_TREE";

    private static final long ORPHAN_SEARCH_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final String id = UUID.randomUUID().toString();
    private final Process process;
    private final Janitor janitor;
    private final Set<ProcessHandle> tree = new LinkedHashSet<>();
    private long searchNanos = System.nanoTime();

    /** Starts the process. */
    Program(ProcessBuilder builder, Janitor janitor) throws IOException {
        builder.environment().put(MARKER, id);
        process = builder.start();
        this.janitor = janitor;
        track(process.toHandle());
    }

    /** Also notes the program's children, so that they end with this JVM. */
    boolean isRunning() {
        process.descendants().forEach(this::track);
        if (System.nanoTime() - searchNanos >= ORPHAN_SEARCH_NANOS) {
            trackAll();
        }
        return process.isAlive();
    }

    private void trackAll() {
        process.descendants().forEach(this::track);
        ProcessHandle.allProcesses().filter(this::isMarked).forEach(this::track);
        searchNanos = System.nanoTime();
    }

    private boolean isMarked(ProcessHandle other) {
        try {
            return Files.readString(Path.of("/proc/" + other.pid() + "/environ"), StandardCharsets.ISO_8859_1)
                    .contains(MARKER + "=" + id);
        } catch (IOException unreadable) {
            // The process has exited or has another owner, or this is not Linux.
            return false;
        }
    }

    /** Lets the children of a process that has exited outlive this JVM. */
    void detach() {
        tree.forEach(janitor::release);
        tree.clear();
    }

    private void track(ProcessHandle member) {
        if (tree.add(member)) {
            janitor.adopt(member);
        }
    }

    int exitCode() {
        return process.exitValue();
    }

    /**
     * Sends SIGTERM. A shell that is the program does not pass it on, so children that outlive it get it too.
     *
     * @return false if any of them is still running after the timeout, and had to be killed
     */
    boolean terminate(Duration timeout) {
        long deadlineNanos = System.nanoTime() + timeout.toNanos();
        trackAll();
        process.destroy();
        boolean hasEnded = Polling.holdsWithin(timeout, () -> !isRunning());
        if (hasEnded) {
            tree.forEach(ProcessHandle::destroy);
            // An orphan that nothing has reaped is still alive, but has no command.
            hasEnded = Polling.holdsWithin(
                    Duration.ofNanos(deadlineNanos - System.nanoTime()),
                    () -> tree.stream()
                            .noneMatch(member ->
                                    member.isAlive() && member.info().command().isPresent()));
        }
        kill();
        return hasEnded;
    }

    /** @param name a signal without the prefix SIG, which all of its processes get */
    void signal(String name) {
        trackAll();
        for (ProcessHandle member : tree) {
            try {
                if (member.isAlive()) {
                    BrokerProcess.signal(member, name);
                }
            } catch (IOException e) {
                if (member.isAlive()) {
                    throw new UncheckedIOException(e);
                }
            }
        }
    }

    /** Sends SIGKILL to the program and all of its children. */
    void kill() {
        trackAll();
        tree.forEach(ProcessHandle::destroyForcibly);
        tree.clear();
        process.onExit().join();
    }
}
