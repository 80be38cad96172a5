package dev.balsa.junit;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A program under test, with the processes that it starts. They end with the test, even if its JVM is killed. A service
 * that exits with a code other than 0 fails the test, unless {@link #awaitExit()} expects that.
 *
 * <p>If the service does not do what a method waits for, the method throws an {@link AssertionError} that ends with the
 * service's output. Not thread-safe.
 *
 * <pre>{@code
 * Rule commit = balsa.hold(commit().group("billing"));
 * Service billing = balsa.service(Billing.class).start();
 * billing.crashAt(commit);
 * balsa.check(expectations().processed(billing::processed));
 * }</pre>
 */
public final class Service {
    private static final Duration WAIT_TIMEOUT = Duration.ofSeconds(60);
    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(30);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(20);
    private static final int OUTPUT_LINES = 20;
    private static final String PROCESSED = "processed";
    private static final String SENT = "sent";
    private static final String OUTPUT = "output";

    private final Control control;
    private final String name;
    private final List<String> command;
    private final Path files;
    private final ProcessBuilder launcher = new ProcessBuilder();
    private @Nullable String group;
    private @Nullable String member;
    /** Null unless the test believes that the service runs. */
    private @Nullable ProcessGroup processes;

    Service(Control control, String kafka, String grpc, String name, List<String> command) {
        if (command.isEmpty()) {
            throw new IllegalArgumentException("the command is empty; give a program and its arguments");
        }
        this.control = control;
        this.name = "service `" + name + "`";
        this.command = command.stream()
                .map(word -> word.replace("{kafka}", kafka).replace("{grpc}", grpc))
                .toList();
        try {
            files = Files.createTempDirectory("balsa-service-");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        var environment = launcher.environment();
        environment.put("KAFKA_BOOTSTRAP_SERVERS", kafka);
        environment.put("SPRING_KAFKA_BOOTSTRAP_SERVERS", kafka);
        environment.put("BALSA_BOOTSTRAP", grpc);
        environment.put("BALSA_PROCESSED", files.resolve(PROCESSED).toString());
        environment.put("BALSA_SENT", files.resolve(SENT).toString());
        environment.put("BALSA_INSTANCE", "1");
    }

    /** Names the service's consumer group. A kill then ends its session, so that no successor has to wait for that. */
    public Service group(String group) {
        this.group = group;
        return this;
    }

    /** Gives the service's client id or instance id. Without it, a kill ends the sessions of the whole group. */
    public Service member(String member) {
        this.member = member;
        return this;
    }

    /** Sets an environment variable for the following starts. */
    public Service env(String variable, String value) {
        launcher.environment().put(variable, value);
        return this;
    }

    /** Sets the working directory for the following starts. */
    public Service directory(Path directory) {
        launcher.directory(directory.toFile());
        return this;
    }

    /** Starts the command, and returns without waiting for it to connect. */
    public Service start() {
        if (isRunning()) {
            throw new IllegalStateException(name + " is running; call Balsa.service again for a second instance");
        }
        try {
            processes = new ProcessGroup(launcher, command, files);
        } catch (IOException e) {
            throw new UncheckedIOException(name + " cannot start: " + e.getMessage(), e);
        }
        return this;
    }

    /** Returns whether the service has started and not yet exited. */
    public boolean isRunning() {
        return processes != null && processes.isRunning();
    }

    /** Calls {@link #crashAt(Rule, Duration)} with a timeout of 60 seconds. */
    public void crashAt(Rule hold) {
        crashAt(hold, WAIT_TIMEOUT);
    }

    /**
     * Waits until a rule of {@link Balsa#hold} has a request, {@linkplain #kill kills} the service, drops the request,
     * and starts the service again. The service's {@link #group} defaults to that of the rule.
     */
    public void crashAt(Rule hold, Duration timeout) {
        if (!"hold".equals(hold.field("do"))) {
            throw new IllegalArgumentException("crashAt needs a rule that holds a request; create it with Balsa.hold");
        }
        await(hold::isHolding, timeout, "has sent no request for " + hold);
        end();
        hold.drop();
        expire(group != null ? group : hold.field("group"));
        start();
    }

    /** Sends SIGKILL, and ends the service's session in its {@link #group}. */
    public void kill() {
        requireRunning();
        end();
        expire(group);
    }

    /** Calls {@link #stop(Duration)} with a timeout of 30 seconds. */
    public int stop() {
        return stop(STOP_TIMEOUT);
    }

    /** Sends SIGTERM, and returns the exit code. Kills the service and fails if it does not exit in time. */
    public int stop(Duration timeout) {
        requireRunning();
        started().signal("TERM");
        started().signal("CONT");
        return exitCode(timeout, " of SIGTERM");
    }

    /** Calls {@link #awaitExit(Duration)} with a timeout of 60 seconds. */
    public int awaitExit() {
        return awaitExit(WAIT_TIMEOUT);
    }

    /** Returns the code of an exit that the test expects. Kills the service and fails if it does not exit in time. */
    public int awaitExit(Duration timeout) {
        return exitCode(timeout, "");
    }

    /** Sends SIGSTOP, which acts like a long pause for garbage collection. The connections stay open. */
    public void freeze() {
        requireRunning();
        started().signal("STOP");
    }

    /** Sends SIGCONT. */
    public void resume() {
        requireRunning();
        started().signal("CONT");
    }

    /** Waits up to 60 seconds until {@link #processed} has this line. */
    public void awaitProcessed(String line) {
        awaitProcessed(line, WAIT_TIMEOUT);
    }

    /** Waits until {@link #processed} has this line. */
    public void awaitProcessed(String line, Duration timeout) {
        await(() -> processed().contains(line), timeout, "has not appended \"" + line + "\" to BALSA_PROCESSED");
    }

    /** Returns the lines that all starts of the service have appended to the file {@code BALSA_PROCESSED}. */
    public List<String> processed() {
        return lines(PROCESSED);
    }

    /** Returns the lines of the file {@code BALSA_SENT}. */
    public List<String> sent() {
        return lines(SENT);
    }

    /** Returns the standard output and error of all starts. */
    public String output() {
        return read(OUTPUT);
    }

    @Override
    public String toString() {
        return name;
    }

    /** Returns what a failure of the whole test should say about this service. */
    String summary() {
        return (hasExited() ? "\n" + name + " " + exit() : "") + tail();
    }

    void failIfExited() {
        if (hasExited() && started().exitCode() != 0) {
            throw failure(exit() + "; call awaitExit if the test expects that");
        }
    }

    void close() {
        end();
        try {
            for (String file : List.of(PROCESSED, SENT, OUTPUT)) {
                Files.deleteIfExists(files.resolve(file));
            }
            Files.deleteIfExists(files);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private String read(String file) {
        Path path = files.resolve(file);
        try {
            return Files.exists(path) ? new String(Files.readAllBytes(path), UTF_8) : "";
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private List<String> lines(String file) {
        String text = read(file);
        // The text after the last line break is still being written.
        return text.substring(0, text.lastIndexOf('\n') + 1)
                .lines()
                .filter(line -> !line.isEmpty())
                .toList();
    }

    private ProcessGroup started() {
        if (processes == null) {
            throw new IllegalStateException(name + " is not running; call start first");
        }
        return processes;
    }

    private boolean hasExited() {
        return processes != null && !processes.isRunning();
    }

    private String exit() {
        return "has exited with code " + started().exitCode();
    }

    private void requireRunning() {
        if (!started().isRunning()) {
            String problem = exit();
            end();
            throw failure(problem);
        }
    }

    private void await(BooleanSupplier condition, Duration timeout, String problem) {
        long start = System.nanoTime();
        // A service may meet the condition just before it exits.
        for (boolean wasRunning = isRunning(); !condition.getAsBoolean(); ) {
            if (!wasRunning) {
                requireRunning();
            }
            if (System.nanoTime() - start >= timeout.toNanos()) {
                throw failure(problem + " within " + timeout.toMillis() + " ms");
            }
            wasRunning = !started().exitsWithin(POLL_INTERVAL);
        }
    }

    private int exitCode(Duration timeout, String cause) {
        ProcessGroup current = started();
        boolean isInTime = current.exitsWithin(timeout);
        end();
        if (!isInTime) {
            throw failure("has not exited within " + timeout.toMillis() + " ms" + cause + ", and was killed");
        }
        return current.exitCode();
    }

    private void end() {
        if (processes != null) {
            processes.kill();
            processes = null;
        }
    }

    private void expire(@Nullable String groupId) {
        if (groupId == null) {
            return;
        }
        Json target = Json.of("group", groupId).with("member", member).with(Control.TIMEOUT_FIELD, 0);
        try {
            control.post("/faults", target.with("do", "expire_session"));
        } catch (TestClusterException e) {
            // The service had not joined yet, or reads a queue.
            if (!e.code().equals(TestClusterException.NOT_FOUND)) {
                throw e;
            }
        }
    }

    private AssertionError failure(String problem) {
        return new AssertionError(name + " " + problem + tail());
    }

    private String tail() {
        List<String> lines = output().lines().toList();
        List<String> last = lines.subList(Math.max(0, lines.size() - OUTPUT_LINES), lines.size());
        return last.isEmpty() ? "" : "\nthe output of " + name + " ends with:\n  " + String.join("\n  ", last);
    }
}
