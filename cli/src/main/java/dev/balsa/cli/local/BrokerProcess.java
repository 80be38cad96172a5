package dev.balsa.cli.local;

import dev.balsa.broker.server.BrokerLogging;
import dev.balsa.cli.CommandFailure;
import dev.balsa.cli.ExitCode;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Starts, signals and stops the OS process of a broker on this machine. Its directory holds the configuration, the log
 * and the PID file, so a later command finds a broker that an earlier one started.
 */
public final class BrokerProcess {
    static final String LOG_FILE = "server.log";

    private static final Duration KILL_TIMEOUT = Duration.ofSeconds(60);
    /**
     * Shields the broker from Ctrl-C and hangup in the terminal that ran {@code balsa up}. It ignores the signals
     * instead of starting a new session: Linux gives each session an equal CPU share, so one broker's low-priority JIT
     * threads would delay the other brokers.
     */
    private static final List<String> DETACHED = List.of("/bin/sh", "-c", "trap '' HUP INT TSTP; exec \"$@\"", "balsa");

    private final Path directory;
    private final PidFile pidFile;

    public BrokerProcess(Path directory) {
        this.directory = directory;
        this.pidFile = PidFile.in(directory);
    }

    /** Returns the broker's process, if it still runs. */
    public Optional<ProcessHandle> running() throws IOException {
        return pidFile.running();
    }

    /** Starts the broker in the background, detached from this terminal. */
    ProcessHandle startDetached(List<String> serverCommand, Map<String, String> variables) throws IOException {
        List<String> command = new ArrayList<>(DETACHED);
        command.addAll(serverCommand);
        Map<String, String> environment = new HashMap<>(variables);
        environment.put(BrokerLogging.FILE_VARIABLE, log().toString());
        return start(command, environment).toHandle();
    }

    /**
     * Starts the broker as a child of this process, with its output appended to {@link #log}.
     *
     * @param serverCommand the command line up to its last argument, which is {@link #config}
     * @param environment variables to add
     */
    public Process start(List<String> serverCommand, Map<String, String> environment) throws IOException {
        ProcessBuilder builder = new ProcessBuilder(new ArrayList<>(serverCommand));
        builder.command().add(config().toString());
        builder.environment().putAll(environment);
        Process process = builder.redirectInput(Path.of("/dev/null").toFile())
                .redirectOutput(ProcessBuilder.Redirect.appendTo(log().toFile()))
                .redirectErrorStream(true)
                .start();
        pidFile.write(process.toHandle());
        return process;
    }

    /** Sends SIGTERM, then SIGKILL if the timeout elapses. Returns whether SIGKILL was needed. */
    public boolean stop(ProcessHandle process, Duration timeout) throws IOException {
        process.destroy();
        boolean forced = !Processes.awaitExit(process, timeout);
        if (forced) {
            kill(process, timeout);
        }
        pidFile.delete();
        return forced;
    }

    /** Sends SIGKILL if the broker is running, and waits until it has released its files and ports. */
    public void kill() throws IOException {
        Optional<ProcessHandle> process = running();
        if (process.isPresent()) {
            kill(process.get(), KILL_TIMEOUT);
        }
    }

    private void kill(ProcessHandle process, Duration timeout) throws IOException {
        process.destroyForcibly();
        if (!Processes.awaitExit(process, timeout)) {
            throw new CommandFailure(
                    ExitCode.FAILED,
                    "process " + process.pid() + " is still running after SIGKILL",
                    "check that it belongs to this user and that the disk of " + directory + " responds");
        }
    }

    /** @param name a signal without the prefix SIG, such as {@code STOP} */
    public static void signal(ProcessHandle process, String name) throws IOException {
        // The shell built-in, because minimal systems have no kill program.
        Process kill = new ProcessBuilder("/bin/sh", "-c", "kill -" + name + " " + process.pid()).start();
        if (kill.onExit().join().exitValue() != 0) {
            throw new IOException("cannot send SIG" + name + " to process " + process.pid());
        }
    }

    public Path config() {
        return directory.toAbsolutePath().resolve("broker.properties");
    }

    /** Returns the optional file of further JVM options, with which {@code balsa up} starts this broker. */
    public Path jvmOptions() {
        return directory.toAbsolutePath().resolve("jvm.options");
    }

    public Path log() {
        return directory.toAbsolutePath().resolve(LOG_FILE);
    }
}
