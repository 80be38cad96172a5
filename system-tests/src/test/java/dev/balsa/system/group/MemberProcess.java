package dev.balsa.system.group;

import dev.balsa.chaos.cluster.ClassArchive;
import dev.balsa.chaos.cluster.ProcessCluster;
import dev.balsa.system.group.MemberHistory.Span;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/** Controls a {@link GroupMemberMain} process. Not thread-safe. */
final class MemberProcess implements AutoCloseable {
    private static final long CLOSE_SECONDS = 30;

    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    private final String name;
    private final Path file;
    private final Process process;
    private final List<Span> pauses = new ArrayList<>();
    private String instanceId = "";
    private long pausedNanos;

    private MemberProcess(String name, Path file, Process process) {
        this.name = name;
        this.file = file;
        this.process = process;
    }

    /**
     * Starts a process and waits until it is ready to join. Joining is a separate step so that JVM startup, which takes
     * a core for a second or two, does not distort the measurements.
     *
     * @param directory location of the history and log files
     */
    static MemberProcess start(String name, Path directory, String bootstrap, String group, String topic, int sessionMs)
            throws IOException {
        Path file = directory.resolve(name + ".history");
        List<String> command = new ArrayList<>(ProcessCluster.java());
        command.add("-Xmx96m");
        command.addAll(ClassArchive.classPathOptions());
        command.addAll(List.of(
                GroupMemberMain.class.getName(),
                bootstrap,
                group,
                topic,
                Integer.toString(sessionMs),
                file.toString()));
        Process process = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(directory.resolve(name + ".log").toFile())
                .start();
        MemberProcess member = new MemberProcess(name, file, process);
        member.awaitReady();
        return member;
    }

    private void awaitReady() throws IOException {
        long deadlineNanos = System.nanoTime() + TIMEOUT.toNanos();
        while (!Files.exists(file)) {
            if (!process.isAlive() || System.nanoTime() - deadlineNanos > 0) {
                process.destroyForcibly();
                throw new IOException(name + " did not become ready; see " + file.resolveSibling(name + ".log"));
            }
            LockSupport.parkNanos(Duration.ofMillis(20).toNanos());
        }
    }

    /**
     * Joins in the background.
     *
     * @param instance empty for a dynamic member
     */
    void join(String instance) throws IOException {
        instanceId = instance;
        OutputStream input = process.getOutputStream();
        input.write(
                ((instance.isEmpty() ? GroupMemberMain.DYNAMIC : instance) + "\n").getBytes(StandardCharsets.US_ASCII));
        input.flush();
    }

    String name() {
        return name;
    }

    String instanceId() {
        return instanceId;
    }

    boolean isStatic() {
        return !instanceId.isEmpty();
    }

    boolean isRunning() {
        return process.isAlive();
    }

    /** Sends SIGKILL and waits for the exit. */
    void kill() {
        process.destroyForcibly();
        process.onExit().join();
    }

    /** SIGSTOP. */
    void pause() throws IOException {
        pausedNanos = System.nanoTime();
        signal("STOP");
    }

    /** SIGCONT. */
    void resume() throws IOException {
        // End the pause before signalling, so that all later events fall outside it.
        pauses.add(new Span(pausedNanos, System.nanoTime()));
        signal("CONT");
        pausedNanos = 0;
    }

    /** Closes the member gracefully and waits for the exit. */
    void leave() throws IOException, InterruptedException {
        process.getOutputStream().close();
        awaitExit();
    }

    /** Waits for the process to exit with code 0. */
    void awaitExit() throws IOException, InterruptedException {
        if (!process.waitFor(CLOSE_SECONDS, TimeUnit.SECONDS)) {
            throw new IOException(name + " did not exit; see " + file.resolveSibling(name + ".log"));
        }
        if (process.exitValue() != 0) {
            throw new IOException(
                    name + " failed with " + process.exitValue() + "; see " + file.resolveSibling(name + ".log"));
        }
    }

    MemberHistory history() throws IOException {
        return MemberHistory.read(name, file, pauses);
    }

    private void signal(String signal) throws IOException {
        Process kill = new ProcessBuilder("kill", "-" + signal, Long.toString(process.pid()))
                .inheritIO()
                .start();
        if (kill.onExit().join().exitValue() != 0) {
            throw new IOException("cannot send " + signal + " to " + name);
        }
    }

    @Override
    public void close() {
        kill();
    }
}
