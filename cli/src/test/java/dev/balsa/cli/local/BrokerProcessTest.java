package dev.balsa.cli.local;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

class BrokerProcessTest {
    /** Ignores the configuration file, which becomes its {@code $0}. */
    private static final List<String> SLEEPER = List.of("sh", "-c", "exec sleep 600");

    private static final Duration HANG_GUARD = Duration.ofSeconds(60);

    private static final int SESSION = 3;
    private static final int START = 19;
    private static final long TICKS_PER_SECOND = 100;
    private static final int IGNORED_SIGNALS = 1 << 0 | 1 << 1 | 1 << 19;

    @TempDir
    private Path directory;

    @Test
    @EnabledOnOs(OS.LINUX)
    void keepsParentSessionAndIgnoresTerminalSignals() throws IOException {
        BrokerProcess broker = new BrokerProcess(directory);
        ProcessHandle process = broker.startDetached(SLEEPER, Map.of());
        try {
            Path name = Path.of("/proc", Long.toString(process.pid()), "comm");
            await("the shell to become the broker")
                    .atMost(HANG_GUARD)
                    .until(() -> Files.readString(name).equals("sleep\n"));
            assertEquals(stat(ProcessHandle.current())[SESSION], stat(process)[SESSION]);
            assertEquals(IGNORED_SIGNALS, ignored(process) & IGNORED_SIGNALS);
            assertEquals(process, broker.running().orElseThrow());
        } finally {
            assertFalse(broker.stop(process, HANG_GUARD), "had to be killed");
        }
        assertTrue(broker.running().isEmpty());
    }

    /** Ticks since boot are the same for every reader, regardless of wall clock changes. */
    @Test
    @EnabledOnOs(OS.LINUX)
    void pidFileIsIndependentOfWallClock() throws IOException {
        BrokerProcess broker = new BrokerProcess(directory);
        ProcessHandle process = broker.startDetached(SLEEPER, Map.of());
        try {
            long ticks = startTicks(process) - startTicks(ProcessHandle.of(1).orElseThrow());
            assertEquals(
                    process.pid() + " " + ticks * 1000 / TICKS_PER_SECOND,
                    Files.readString(directory.resolve("pid")).strip());
        } finally {
            broker.stop(process, HANG_GUARD);
        }
    }

    private static long startTicks(ProcessHandle process) throws IOException {
        return Long.parseLong(stat(process)[START]);
    }

    /** The fields of /proc/PID/stat, starting with the state. */
    private static String[] stat(ProcessHandle process) throws IOException {
        String line = Files.readString(Path.of("/proc", Long.toString(process.pid()), "stat"));
        return line.substring(line.lastIndexOf(')') + 2).split(" ", -1);
    }

    private static long ignored(ProcessHandle process) throws IOException {
        return Files.readAllLines(Path.of("/proc", Long.toString(process.pid()), "status")).stream()
                .filter(line -> line.startsWith("SigIgn:"))
                .mapToLong(line -> Long.parseUnsignedLong(
                        line.substring("SigIgn:".length()).strip(), 16))
                .findFirst()
                .orElseThrow();
    }

    @Test
    void zombieIsNotRunningAndIsNotWaitedFor() throws IOException {
        // The shell becomes a parent that never reaps its child.
        Process parent = new ProcessBuilder("sh", "-c", "sleep 600 & echo $!; exec sleep 600").start();
        ProcessHandle child = ProcessHandle.of(
                        Long.parseLong(parent.inputReader().readLine()))
                .orElseThrow();
        try {
            await("the shell to be replaced")
                    .atMost(HANG_GUARD)
                    .until(() -> parent.info().arguments().map(List::of).equals(Optional.of(List.of("600"))));
            BrokerProcess broker = new BrokerProcess(directory);
            PidFile.in(directory).write(child);
            assertEquals(Optional.of(child), broker.running());

            child.destroyForcibly();
            await("the zombie to count as stopped")
                    .atMost(HANG_GUARD)
                    .until(() -> broker.running().isEmpty());
            assertFalse(broker.stop(child, HANG_GUARD), "had to be killed");
            Assumptions.assumingThat(Files.exists(Path.of("/bin/ps")), () -> {
                assertTrue(Processes.isZombieByPs(child));
                assertFalse(Processes.isZombieByPs(parent.toHandle()));
            });
        } finally {
            child.destroyForcibly();
            parent.destroyForcibly();
        }
    }

    @Test
    void reusedPidOrCorruptFileNamesNoBroker() throws IOException {
        for (String content : List.of(ProcessHandle.current().pid() + " -1", "", "\0\0 \0", "12 x")) {
            Files.writeString(directory.resolve("pid"), content);
            assertEquals(Optional.empty(), PidFile.in(directory).running(), content);
        }
    }
}
