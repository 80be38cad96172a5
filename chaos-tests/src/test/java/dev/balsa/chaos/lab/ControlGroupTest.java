package dev.balsa.chaos.lab;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.chaos.Requirement;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Tag("full")
@Timeout(60)
class ControlGroupTest {
    private static final String NAME = "balsa-test-33";
    /** Allocates 200 MiB, prints "ready", waits for a line of input, then spins. */
    private static final String SCRIPT =
            "import sys\nx=bytearray(200<<20)\nfor i in range(0,len(x),4096): x[i]=1\nprint('ready',flush=True)\n"
                    + "sys.stdin.readline()\nwhile True: pass\n";

    @BeforeAll
    static void requireLab() {
        Requirement.lab(Path.of("target/chaos/control-group").toAbsolutePath());
    }

    private static Process start(ControlGroup group) throws IOException {
        List<String> command = new ArrayList<>(group.launcher());
        command.addAll(List.of("python3", "-c", SCRIPT));
        return new ProcessBuilder(command).redirectErrorStream(true).start();
    }

    @Test
    void processOverMemoryLimitIsKilled() throws Exception {
        try (ControlGroup group = ControlGroup.create(NAME)) {
            group.limitMemory(64L << 20);
            Process late = start(group);
            assertEquals(137, late.waitFor());
            group.removeMemoryLimit();
            Process running = start(group);
            assertEquals('r', running.getInputStream().read());
            group.limitMemory(64L << 20);
            assertTrue(running.waitFor(20, TimeUnit.SECONDS), "a process using 200 MiB survived a 64 MiB limit");
            assertEquals(137, running.exitValue());
        }
    }

    @Test
    void cpuLimitIsAppliedAndRemoved() throws Exception {
        try (ControlGroup group = ControlGroup.create(NAME)) {
            Process process = start(group);
            try {
                process.getInputStream().readNBytes("ready\n".length());
                process.getOutputStream().write('\n');
                process.getOutputStream().flush();
                group.limitCpu(20);
                await().atMost(30, TimeUnit.SECONDS).until(() -> group.throttledPeriods() > 5);
                group.removeCpuLimit();
                long throttled = group.throttledPeriods();
                long workedMs = cpuTimeMs(process);
                await().atMost(30, TimeUnit.SECONDS).until(() -> cpuTimeMs(process) > workedMs + 300);
                assertTrue(group.throttledPeriods() <= throttled + 1, "still throttled after the limit was removed");
            } finally {
                process.destroyForcibly().waitFor();
            }
        }
    }

    private static long cpuTimeMs(Process process) {
        return process.info().totalCpuDuration().orElse(Duration.ZERO).toMillis();
    }
}
