package dev.balsa.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs {@code ./balsa} against a fake Maven, which ends when its input closes. macOS has perl, but no flock. */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class CheckoutLauncherTest {
    private static final String MAVEN = """
            #!/bin/sh
            echo build >>builds
            echo '[INFO] Building Balsa modules'
            read -r line
            mkdir -p deploy/target/balsa/bin
            printf '#!/bin/sh\\n[ "$1" = server ] || echo "ran $1"\\n' >deploy/target/balsa/bin/balsa
            chmod +x deploy/target/balsa/bin/balsa
            """;

    private final List<Process> started = new ArrayList<>();

    @TempDir
    private Path checkout;

    @AfterEach
    void endProcesses() {
        started.forEach(CheckoutLauncherTest::kill);
    }

    @ParameterizedTest
    @ValueSource(strings = {"flock", "perl"})
    void twoCommandsShareOneBuild(String lockTool) throws IOException {
        createCheckout(lockTool);
        Process builder = start("first", "building modules");
        Process waiter = start("second", "Waiting");

        assertEquals(List.of("ran first"), finish(builder));
        assertEquals(List.of("ran second"), finish(waiter));
        assertEquals(List.of("build"), Files.readAllLines(checkout.resolve("builds")));
    }

    @ParameterizedTest
    @ValueSource(strings = {"flock", "perl"})
    void waitingCommandReplacesAKilledBuilder(String lockTool) throws IOException {
        createCheckout(lockTool);
        Process builder = start("first", "building modules");
        Process waiter = start("second", "Waiting");
        kill(builder);

        assertEquals("ran second", finish(waiter).getLast());
        assertEquals(List.of("build", "build"), Files.readAllLines(checkout.resolve("builds")));
    }

    private void createCheckout(String lockTool) throws IOException {
        Files.copy(Path.of("../balsa"), checkout.resolve("balsa"));
        Path tools = Files.createDirectory(checkout.resolve("tools"));
        assertTrue(Files.writeString(tools.resolve("mvn"), MAVEN).toFile().setExecutable(true));
        for (String tool : List.of(lockTool, "chmod", "dirname", "find", "mkdir", "rm", "tee", "touch")) {
            Optional<Path> program = Arrays.stream(System.getenv("PATH").split(":"))
                    .map(directory -> Path.of(directory, tool))
                    .filter(Files::isExecutable)
                    .findFirst();
            assumeTrue(program.isPresent(), tool + " is not installed");
            Files.createSymbolicLink(tools.resolve(tool), program.orElseThrow());
        }
    }

    /** Returns once the command has printed the expected text. */
    private Process start(String argument, String expected) throws IOException {
        var builder = new ProcessBuilder("bash", checkout.resolve("balsa").toString(), argument);
        builder.environment().clear();
        builder.environment().put("PATH", checkout.resolve("tools").toString());
        Process process = builder.redirectErrorStream(true).start();
        started.add(process);
        assertTrue(process.inputReader().lines().anyMatch(line -> line.contains(expected)), expected);
        return process;
    }

    private static List<String> finish(Process process) throws IOException {
        process.getOutputStream().close();
        return process.inputReader().lines().toList();
    }

    /** Ends the launcher first, so that it cannot take the end of its children for the end of the build. */
    private static void kill(Process process) {
        List<ProcessHandle> descendants = process.descendants().toList();
        process.toHandle().destroyForcibly();
        descendants.forEach(ProcessHandle::destroyForcibly);
    }
}
