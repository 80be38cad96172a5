package dev.balsa.chaos.lab;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.chaos.Requirement;
import dev.balsa.chaos.disk.BrokerDisk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests the handling of process exits, using a script that exits with code 1 when a file appears. */
@Tag("full")
@Timeout(60)
class BrokerHostTest {
    private static final Path HOME = Path.of("target/chaos/broker-host").toAbsolutePath();
    private static final Path EXIT_FILE = HOME.resolve("end");
    private static final String SCRIPT = "import os,sys,time\nend='" + EXIT_FILE + "'\n"
            + "while not os.path.exists(end): time.sleep(0.01)\n" + "os.remove(end)\n" + "sys.exit(1)\n";

    private final List<Boolean> expected = new CopyOnWriteArrayList<>();
    private final List<String> operatorCalls = new CopyOnWriteArrayList<>();
    private final AtomicLong nanos = new AtomicLong();
    private BrokerHost host;

    @BeforeEach
    void startHost() throws IOException {
        Requirement.lab(HOME);
        Files.createDirectories(HOME);
        Files.deleteIfExists(EXIT_FILE);
        host = new BrokerHost(
                1,
                HOME,
                BrokerDisk.directory(HOME),
                null,
                ControlGroup.create("balsa-test-34"),
                LabSettings.of(HOME, 1, 0).shortLived(),
                List.of("python3", "-c", SCRIPT),
                Map.of(),
                (broker, exitCode, isExpected) -> expected.add(isExpected),
                nanos::get);
        host.setOperator(new BrokerHost.Operator() {
            @Override
            public void onEmptyDiskNeeded(BrokerHost host) {
                operatorCalls.add("empty disk");
            }

            @Override
            public void onRestartNeeded(BrokerHost host) throws IOException {
                operatorCalls.add("start");
                host.start();
            }
        });
        host.start();
    }

    @AfterEach
    void closeHost() throws IOException {
        host.close();
    }

    private void triggerExit() throws IOException {
        Files.createFile(EXIT_FILE);
        await().until(() -> !expected.isEmpty());
    }

    @Test
    void restartsProcessThatExitsAfterHealing() throws IOException {
        Long first = pid();
        host.beginFatalFault();
        host.endFatalFault();
        host.start();
        assertEquals(first, host.pid(), "the process is still running");
        triggerExit();
        await().until(host::isRunning);
        assertEquals(List.of(true), expected);
        assertEquals(List.of("start"), operatorCalls);
    }

    @Test
    void exitedProcessStaysDownUntilHealed() throws IOException {
        host.beginFatalFault();
        triggerExit();
        assertStaysDown();
        host.start();
        assertTrue(host.isRunning());
    }

    @Test
    void processThatStartsDuringAFatalFaultMayExitButALaterOneMayNot() throws IOException {
        host.beginFatalFault();
        host.kill();
        expected.clear();
        host.start();
        triggerExit();
        assertEquals(List.of(true), expected);

        host.endFatalFault();
        expected.clear();
        host.start();
        triggerExit();
        assertEquals(List.of(false), expected);
    }

    @Test
    void survivedFaultExplainsNoLaterExit() throws IOException {
        host.beginFatalFault();
        host.endFatalFault();
        host.start();
        advance(Duration.ofSeconds(11));
        host.pause();
        host.resume();
        triggerExit();
        assertEquals(List.of(false), expected);
        assertStaysDown();
    }

    @Test
    void processThatWasPausedMayExitOnceItResumes() throws IOException {
        host.beginFatalFault();
        host.pause();
        host.endFatalFault();
        advance(Duration.ofMinutes(1));
        host.resume();
        triggerExit();
        assertEquals(List.of(true), expected);
    }

    @Test
    void corruptionExplainsARejectedDiskOnlyUntilTheBrokerHasStarted() throws IOException {
        host.expectStartupFailure();
        log(BrokerHost.EMPTY_DISK_HINT);
        triggerExit();
        assertEquals(List.of(true), expected);

        host.start();
        log(BrokerHost.STARTED);
        host.kill();
        expected.clear();
        host.start();
        log(BrokerHost.EMPTY_DISK_HINT);
        triggerExit();
        assertEquals(List.of(false), expected);
    }

    @Test
    void unexpectedExitIsReportedWithoutRestart() throws IOException {
        host.start();
        triggerExit();
        assertEquals(List.of(false), expected);
        assertStaysDown();
    }

    private void advance(Duration time) {
        nanos.addAndGet(time.toNanos());
    }

    private void log(String line) throws IOException {
        Files.writeString(host.log(), line + "\n", StandardOpenOption.APPEND);
    }

    /** Waits briefly, because a restart would be asynchronous. */
    private void assertStaysDown() {
        await().during(Duration.ofMillis(300)).until(() -> operatorCalls.isEmpty() && !host.isRunning());
    }

    private Long pid() {
        Long pid = host.pid();
        assertNotNull(pid);
        return pid;
    }
}
