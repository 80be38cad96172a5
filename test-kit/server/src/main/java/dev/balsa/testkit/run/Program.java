package dev.balsa.testkit.run;

import dev.balsa.cli.local.BrokerProcess;
import dev.balsa.testkit.cluster.Janitor;
import dev.balsa.testkit.cluster.Polling;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.Set;

/** One process of the command under test, with its descendants. */
final class Program {
    private final Process process;
    private final Janitor janitor;
    private final Set<ProcessHandle> tree = new LinkedHashSet<>();

    Program(Process process, Janitor janitor) {
        this.process = process;
        this.janitor = janitor;
        track(process.toHandle());
    }

    /** Also notes the program's children, which could not be found after its exit. */
    boolean isRunning() {
        process.descendants().forEach(this::track);
        return process.isAlive();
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
        var _ = isRunning();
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
        var _ = isRunning();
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
        var _ = isRunning();
        tree.forEach(ProcessHandle::destroyForcibly);
        tree.clear();
        process.onExit().join();
    }
}
