package dev.balsa.cli.local;

import dev.balsa.broker.server.BrokerLogging;
import dev.balsa.cli.CommandFailure;
import dev.balsa.cli.ExitCode;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Starts and stops the OS process of a local broker. */
final class BrokerProcess {
    static final String LOG_FILE = "server.log";
    /**
     * Shields the broker from Ctrl-C and hangup in the terminal that ran {@code balsa up}. It ignores the signals
     * instead of starting a new session: Linux gives each session an equal CPU share, so one broker's low-priority JIT
     * threads would delay the other brokers.
     */
    private static final List<String> DETACHED = List.of("/bin/sh", "-c", "trap '' HUP INT TSTP; exec \"$@\"", "balsa");

    private final Path directory;
    private final PidFile pidFile;

    BrokerProcess(Path directory) {
        this.directory = directory;
        this.pidFile = PidFile.in(directory);
    }

    Optional<ProcessHandle> running() throws IOException {
        return pidFile.running();
    }

    /** Starts the broker in the background, detached from this terminal. */
    ProcessHandle start(List<String> serverCommand, Path config) throws IOException {
        List<String> command = new ArrayList<>(DETACHED);
        command.addAll(serverCommand);
        command.add(config.toString());
        ProcessBuilder builder = new ProcessBuilder(command);
        builder.environment()
                .put(BrokerLogging.FILE_VARIABLE, log().toAbsolutePath().toString());
        Process process = builder.redirectInput(
                        ProcessBuilder.Redirect.from(Path.of("/dev/null").toFile()))
                .redirectOutput(ProcessBuilder.Redirect.appendTo(log().toFile()))
                .redirectErrorStream(true)
                .start();
        ProcessHandle handle = process.toHandle();
        pidFile.write(handle);
        return handle;
    }

    /** Sends SIGTERM, then SIGKILL if the timeout elapses. Returns whether SIGKILL was needed. */
    boolean stop(ProcessHandle process, Duration timeout) throws IOException {
        process.destroy();
        boolean forced = !Processes.awaitExit(process, timeout);
        if (forced) {
            process.destroyForcibly();
            if (!Processes.awaitExit(process, timeout)) {
                throw new CommandFailure(
                        ExitCode.FAILED,
                        "process " + process.pid() + " is still running after SIGKILL",
                        "check that it belongs to this user and that the disk of " + directory + " responds");
            }
        }
        pidFile.delete();
        return forced;
    }

    Path log() {
        return directory.resolve(LOG_FILE);
    }
}
