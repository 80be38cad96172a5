package dev.balsa.cli.local;

import dev.balsa.cli.CommandFailure;
import dev.balsa.cli.ExitCode;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** The operating system's process of one broker. */
final class BrokerProcess {
    static final String LOG_FILE = "server.log";
    /**
     * A Ctrl-C in the terminal of `up` and its end must not reach the broker. It ignores them instead of getting a session of its own: Linux
     * gives all sessions equal shares of the processors, so that compilers, which stand back behind everything else in theirs, would hold
     * up the threads of other brokers.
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
        Process process = new ProcessBuilder(command)
                .redirectInput(ProcessBuilder.Redirect.from(Path.of("/dev/null").toFile()))
                .redirectOutput(ProcessBuilder.Redirect.appendTo(log().toFile()))
                .redirectErrorStream(true)
                .start();
        ProcessHandle handle = process.toHandle();
        pidFile.write(handle);
        return handle;
    }

    /** Ends the process in order and, if it does not go within the time, by force. Returns whether force was needed. */
    boolean stop(ProcessHandle process, Duration patience) throws IOException {
        process.destroy();
        boolean forced = !Processes.awaitExit(process, patience);
        if (forced) {
            process.destroyForcibly();
            if (!Processes.awaitExit(process, patience)) {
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
