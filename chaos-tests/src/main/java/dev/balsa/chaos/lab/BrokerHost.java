package dev.balsa.chaos.lab;

import dev.balsa.broker.server.BrokerLogging;
import dev.balsa.chaos.disk.BrokerDisk;
import dev.balsa.chaos.disk.FaultPage;
import dev.balsa.cli.CommandFailure;
import dev.balsa.cli.ExitCode;
import dev.balsa.cli.local.BrokerLog;
import dev.balsa.cli.local.BrokerProcess;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * One machine of the cluster: a disk, a clock and at most one broker process. Methods block until done and are mutually
 * exclusive, so that two faults cannot start a broker twice.
 */
public final class BrokerHost implements AutoCloseable {
    private static final String MAIN = LabBrokerMain.class.getName();
    private static final long STOP_TIMEOUT_SECONDS = 120;

    /** A broker that meets a fatal fault just before it is healed needs a moment to exit. */
    private static final Duration LATE_EXIT = Duration.ofSeconds(10);

    /** The exit code of a broker that failed to start. The message below is logged if its journal lost synced data. */
    private static final int NOT_STARTED = 1;

    static final String STARTED = "Node - started in ";
    static final String EMPTY_DISK_HINT = "start with an empty one and let this broker join as a new replica";

    /** Ctrl-C goes to the harness's whole process group, but an interrupted run still needs its brokers. */
    private static final List<String> IGNORING_CTRL_C = List.of("/bin/sh", "-c", "trap '' INT; exec \"$@\"", "sh");

    /** Notified of every process exit, on a separate thread. */
    public interface ExitListener {
        void onExit(int broker, int exitCode, boolean isExpected);
    }

    /** Handles brokers that exited on their own. Each call runs on a new thread. */
    public interface Operator {
        /** Called when the broker failed to start because of a corrupted journal. */
        void onEmptyDiskNeeded(BrokerHost host) throws IOException;

        /**
         * Called when a fault made the broker exit after it was healed, so that {@link #start} found the process still
         * alive.
         */
        void onRestartNeeded(BrokerHost host) throws IOException;
    }

    private static final Operator NO_OPERATOR = new Operator() {
        @Override
        public void onEmptyDiskNeeded(BrokerHost host) {}

        @Override
        public void onRestartNeeded(BrokerHost host) {}
    };

    private final int id;
    private final BrokerProcess launched;
    private final BrokerDisk disk;
    private final @Nullable FaultPage faults;
    private final @Nullable ControlGroup limits;
    private final LabSettings settings;
    private final List<String> launcher;
    private final Map<String, String> environment;
    private final ExitListener exits;
    private final LongSupplier nanoTime;
    private volatile @Nullable Run run;
    private boolean isClosed;
    /** The number of active faults that may make any process exit. */
    private volatile int fatalFaults;

    private volatile boolean isCorrupted;
    private volatile boolean isMisconfigured;
    private final AtomicInteger disruptions = new AtomicInteger();
    private volatile Operator operator = NO_OPERATOR;

    /** One broker process. An exit must be marked as expected before it happens. */
    private final class Run {
        private final Process process;
        private final BrokerLog log;
        private final long deadlineNanos = nanoTime.getAsLong() + LabCluster.START_TIMEOUT.toNanos();
        private final CompletableFuture<Void> exitReported;
        private volatile boolean isBeingStopped;

        /** Until this time, a fatal fault that has been healed still explains an exit. */
        private volatile long lateExitNanos = nanoTime.getAsLong();

        private volatile long pausedNanos;
        private volatile boolean isRestartRequested;
        private volatile boolean isPaused;
        private volatile boolean hasStarted;
        private volatile boolean hasFailed;

        Run(Process process, BrokerLog log) {
            this.process = process;
            this.log = log;
            this.exitReported = process.onExit().thenAccept(this::onProcessExit);
        }

        private void onProcessExit(Process process) {
            disruptions.incrementAndGet();
            boolean isExitExpected = isBeingStopped || fatalFaults > 0 || nanoTime.getAsLong() - lateExitNanos < 0;
            // A broker that has started has accepted its journal, so the corruption explains no later failure.
            if (isCorrupted && hasStarted()) {
                isCorrupted = false;
            }
            boolean hasRejectedDisk =
                    !isExitExpected && process.exitValue() == NOT_STARTED && isCorrupted && hasLogged(EMPTY_DISK_HINT);
            boolean isExpected = isExitExpected || hasRejectedDisk || isMisconfigured;
            exits.onExit(id, process.exitValue(), isExpected);
            hasFailed = !isExpected;
            if (hasRejectedDisk || (isRestartRequested && isExitExpected)) {
                // A thread that kills the process waits for this method, so calling the operator inline could deadlock.
                Thread.ofVirtual().name("operator-" + id).start(() -> callOperator(hasRejectedDisk));
            }
        }

        void allowLateExit() {
            lateExitNanos = nanoTime.getAsLong() + LATE_EXIT.toNanos();
        }

        boolean hasStarted() {
            if (!hasStarted && hasLogged(STARTED)) {
                hasStarted = true;
            }
            return hasStarted;
        }

        boolean isRunning() {
            return process.isAlive() && !isPaused;
        }

        boolean isOverdue() {
            return nanoTime.getAsLong() - deadlineNanos > 0;
        }

        private boolean hasLogged(String text) {
            try {
                return log.hasLineWith(text);
            } catch (IOException e) {
                throw new UncheckedIOException("The server log of broker " + id + " cannot be read", e);
            }
        }

        /** Waits until the process has exited and the listener has been notified. */
        void awaitExit() {
            exitReported.join();
        }
    }

    /**
     * @param launcher prefix of the broker's command line
     * @param faults null if this machine cannot inject disk and clock faults
     * @param nanoTime a monotonic clock
     */
    BrokerHost(
            int id,
            Path home,
            BrokerDisk disk,
            @Nullable FaultPage faults,
            @Nullable ControlGroup limits,
            LabSettings settings,
            List<String> launcher,
            Map<String, String> environment,
            ExitListener exits,
            LongSupplier nanoTime) {
        this.id = id;
        this.launched = new BrokerProcess(home);
        this.disk = disk;
        this.faults = faults;
        this.limits = limits;
        this.settings = settings;
        this.launcher = launcher;
        this.environment = environment;
        this.exits = exits;
        this.nanoTime = nanoTime;
    }

    public int id() {
        return id;
    }

    public BrokerDisk disk() {
        return disk;
    }

    public FaultPage faults() {
        if (faults == null) {
            throw new IllegalStateException(
                    "broker " + id + " runs without the library that injects disk and clock faults");
        }
        return faults;
    }

    /** Returns the cgroup that limits the broker's memory and CPU time. */
    public ControlGroup limits() {
        return Objects.requireNonNull(limits, "a plain process has no control group");
    }

    /** Returns how often the process has exited or been paused. */
    public synchronized int disruptions() {
        return disruptions.get();
    }

    public Path log() {
        return launched.log();
    }

    /**
     * Copies the log, and removes its start. The process is paused for a moment, so that no line is lost.
     *
     * @param removedBytes the length of the part to remove
     */
    public synchronized void rotateLog(Path copy, long removedBytes) throws IOException {
        Run current = run;
        if (current != null && !current.hasStarted()) {
            throw new IOException("broker " + id + " has not started, so its log is still needed");
        }
        Files.copy(log(), copy, StandardCopyOption.REPLACE_EXISTING);
        pause();
        try (InputStream in = Files.newInputStream(log())) {
            in.skipNBytes(removedBytes);
            Files.write(log(), in.readAllBytes());
        } finally {
            resume();
        }
    }

    /** Deletes all files on the disk. */
    public synchronized void wipe() throws IOException {
        disk.wipe();
        isCorrupted = false;
    }

    /** Marks the disk as corrupted: the broker may fail to start, until it has started or its disk is wiped. */
    public void expectStartupFailure() {
        isCorrupted = true;
    }

    public void setOperator(Operator operator) {
        this.operator = operator;
    }

    private void callOperator(boolean hasRejectedDisk) {
        try {
            if (hasRejectedDisk) {
                operator.onEmptyDiskNeeded(this);
            } else {
                operator.onRestartNeeded(this);
            }
        } catch (IOException e) {
            throw new UncheckedIOException("broker " + id + " exited and could not be restarted", e);
        }
    }

    /**
     * Returns whether the process is running, has not yet recovered its log and started its replicas, and is still
     * within {@link LabCluster#START_TIMEOUT}. Does not wait for other methods.
     */
    public boolean isStarting() {
        Run current = run;
        return current != null && current.isRunning() && !current.isOverdue() && !current.hasStarted();
    }

    /** @throws IOException caused by a {@link CommandFailure} with the broker's own error and remedy */
    void checkProcess() throws IOException {
        Run current = run;
        if (current == null) {
            return;
        }
        String problem;
        if (current.hasFailed) {
            problem =
                    "exited with code " + current.process.exitValue() + (current.hasStarted() ? "" : " during startup");
        } else if (current.isRunning() && current.isOverdue() && !current.hasStarted()) {
            problem = "has not started within " + LabCluster.START_TIMEOUT.toMinutes() + " minutes";
        } else {
            return;
        }
        CommandFailure failure = current.log.failure(ExitCode.FAILED, "broker " + id + " " + problem);
        throw new IOException(failure.getMessage(), failure);
    }

    /**
     * Starts the process unless it is running. If it is expected to exit, restarts it afterwards. Does not wait for
     * readiness.
     */
    public synchronized void start() throws IOException {
        if (isClosed) {
            throw new IOException("broker " + id + " has been removed");
        }
        Run current = run;
        if (current != null) {
            current.isRestartRequested = true;
        }
        if (current != null && current.process.isAlive()) {
            return;
        }
        List<String> command = new ArrayList<>(limits == null ? IGNORING_CTRL_C : limits.launcher());
        if (limits != null) {
            // Also keeps SIGTERM away. A session has its own share of the CPU, but here the cgroup decides that.
            command.add("setsid");
        }
        command.addAll(launcher);
        command.addAll(settings.java(id));
        command.add(MAIN);
        // The harness reads the log, so the brokers must not inherit settings that hide or move its lines.
        Map<String, String> variables = new HashMap<>(environment);
        variables.put("BALSA_LOG_LEVEL", "debug".equalsIgnoreCase(System.getenv("BALSA_LOG_LEVEL")) ? "debug" : "info");
        variables.put("BALSA_REPLICA_LOG_LEVEL", "debug");
        variables.put("BALSA_LOG_FORMAT", "text");
        variables.put(BrokerLogging.FILE_VARIABLE, "");
        BrokerLog log = BrokerLog.fromEndOf(log());
        run = new Run(launched.start(command, variables), log);
    }

    /** Sends SIGKILL and waits for the exit. */
    public synchronized void kill() {
        Run current = run;
        if (current != null) {
            expectExit();
            current.process.destroyForcibly();
            current.awaitExit();
            run = null;
        }
    }

    /** Sends SIGTERM, then SIGKILL after a timeout. */
    public synchronized void stop() throws IOException {
        Run current = run;
        if (current == null) {
            return;
        }
        expectExit();
        resume();
        boolean wasKilled = launched.stop(current.process.toHandle(), Duration.ofSeconds(STOP_TIMEOUT_SECONDS));
        current.awaitExit();
        run = null;
        if (wasKilled) {
            throw new IOException("broker " + id + " did not stop within " + STOP_TIMEOUT_SECONDS + " s; see " + log());
        }
    }

    /** Sends SIGSTOP. */
    public synchronized void pause() throws IOException {
        Run current = run;
        if (current != null && current.process.isAlive()) {
            disruptions.incrementAndGet();
            BrokerProcess.signal(current.process.toHandle(), "STOP");
            if (!current.isPaused) {
                current.pausedNanos = nanoTime.getAsLong();
            }
            current.isPaused = true;
        }
    }

    /** Sends SIGCONT. */
    public synchronized void resume() throws IOException {
        Run current = run;
        if (current != null && current.isPaused) {
            current.isPaused = false;
            if (current.pausedNanos - current.lateExitNanos < 0) {
                // The pause may have kept the process from exiting.
                current.allowLateExit();
            }
            if (current.process.isAlive()) {
                BrokerProcess.signal(current.process.toHandle(), "CONT");
            }
        }
    }

    /** Cuts the disk's power and kills the process. Unsynced data is lost. */
    public synchronized void cutPower() throws IOException {
        // The broker may notice the failed disk and exit before it is killed.
        expectExit();
        disk.cutPower();
        kill();
    }

    /** Takes a point-in-time copy of the disk, even if the broker is running. */
    public synchronized void copyDisk(String name) throws IOException {
        boolean mustPause = settings.isPlain() && isRunning();
        if (mustPause) {
            pause();
        }
        disk.copy(name);
        if (mustPause) {
            resume();
        }
    }

    /** Kills the process and replaces its disk with the named copy. */
    public synchronized void restoreDisk(String name) throws IOException {
        kill();
        disk.restoreCopy(name);
    }

    private void expectExit() {
        Run current = run;
        if (current != null) {
            current.isBeingStopped = true;
            current.isRestartRequested = false;
        }
    }

    /**
     * Allows any process to exit on its own, for example after an injected disk failure, until {@link #endFatalFault}.
     * It then stays down until {@link #start}.
     */
    public synchronized void beginFatalFault() {
        fatalFaults++;
        Run current = run;
        if (current != null) {
            current.isRestartRequested = false;
        }
    }

    /** The running process may still exit for 10 s, which begin again after a pause. A later exit is unexpected. */
    public synchronized void endFatalFault() {
        Run current = run;
        if (current != null) {
            current.allowLateExit();
        }
        fatalFaults--;
    }

    public synchronized boolean isRunning() {
        Run current = run;
        return current != null && current.isRunning();
    }

    public synchronized @Nullable Long pid() {
        Run current = run;
        return current != null && current.process.isAlive() ? current.process.pid() : null;
    }

    void writeConfig(List<String> lines, boolean isWrong) throws IOException {
        isMisconfigured = isWrong;
        Files.write(launched.config(), lines);
    }

    @Override
    public synchronized void close() throws IOException {
        isClosed = true;
        kill();
        disk.close();
        if (limits != null) {
            limits.close();
        }
    }
}
