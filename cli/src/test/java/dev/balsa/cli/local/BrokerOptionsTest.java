package dev.balsa.cli.local;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

/** Verifies that the broker's JVM options take effect, since the JVM silently ignores some. */
class BrokerOptionsTest {
    private static final Path OPTIONS = Path.of("..", "deploy", "src", "dist", "conf", "server.options");

    /** Prints name and nice value of each of its threads. */
    static final class ThreadPriorities {
        private static final int NICE = 16;

        private ThreadPriorities() {}

        public static void main(String[] arguments) throws IOException {
            try (var tasks = Files.newDirectoryStream(Path.of("/proc/self/task"))) {
                for (Path task : tasks) {
                    String stat = Files.readString(task.resolve("stat"));
                    String name = stat.substring(stat.indexOf('(') + 1, stat.lastIndexOf(')'));
                    String[] rest = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
                    System.out.println(name + "=" + rest[NICE]);
                }
            }
        }
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void onlyJitThreadsHaveLowerPriority() throws IOException {
        Process process = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "@" + OPTIONS,
                        "-cp",
                        System.getProperty("java.class.path"),
                        ThreadPriorities.class.getName())
                .redirectErrorStream(true)
                .start();
        List<String> threads = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8)
                .lines()
                .toList();
        assertEquals(0, process.onExit().join().exitValue(), threads::toString);
        assertTrue(threads.stream().anyMatch(thread -> thread.startsWith("C2 ")), threads::toString);
        for (String thread : threads) {
            boolean isCompiler = thread.startsWith("C1 ") || thread.startsWith("C2 ");
            assertTrue(thread.endsWith(isCompiler ? "=10" : "=0"), threads::toString);
        }
    }
}
