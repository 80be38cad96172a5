package dev.balsa.junit;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** One start of a {@link Service}: its command and all processes that this starts. They cannot outlive this JVM. */
final class ProcessGroup {
    /**
     * Runs a command in a process group of its own, prints the group's id, and exits with the command's code once no
     * process has the output open. If standard input closes first, the test has died. The other two wrappers have the
     * same script.
     */
    private static final String SUPERVISOR = """
            directory=$1; shift
            set -m -o pipefail
            (
              trap : TERM
              group=$(exec sh -c 'echo $PPID')
              (echo "$group" >&3; exec "$@" 3>&-) 2>&1 | (trap '' TERM; exec cat >>"$directory/output")
            ) </dev/null 3>&1 &
            group=$!
            trap '' HUP INT TERM
            (read -r; kill -KILL -- "-$group"; rm -rf -- "$directory") <&0 >/dev/null &
            set +m
            wait "$group"; code=$?
            kill -KILL -- "$!" "-$group"
            exit "$code"
            """;

    private final Process supervisor;
    private final long id;

    /**
     * @param launcher has the environment and the working directory
     * @param files receives the file {@code output}, and is deleted if this JVM dies
     */
    ProcessGroup(ProcessBuilder launcher, List<String> command, Path files) throws IOException {
        List<String> words = new ArrayList<>(List.of("bash", "-c", SUPERVISOR, "balsa-service", files.toString()));
        words.addAll(command);
        supervisor = launcher.command(words).redirectError(Redirect.DISCARD).start();
        id = Long.parseLong(supervisor.inputReader(UTF_8).readLine());
    }

    boolean isRunning() {
        return supervisor.isAlive();
    }

    boolean exitsWithin(Duration timeout) {
        try {
            return supervisor.waitFor(timeout.toMillis(), TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            throw TestClusterException.interrupted(e);
        }
    }

    int exitCode() {
        return supervisor.exitValue();
    }

    /** Sends a signal such as {@code TERM}, unless the group has ended. */
    void signal(String name) {
        if (!isRunning()) {
            return;
        }
        try {
            new ProcessBuilder("bash", "-c", "kill -" + name + " -- -" + id)
                    .redirectError(Redirect.DISCARD)
                    .start()
                    .onExit()
                    .join();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Sends SIGKILL, and waits for the exit even if this thread is interrupted. */
    void kill() {
        signal("KILL");
        supervisor.onExit().join();
    }
}
