package dev.balsa.system.operations;

import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.config.PortBlock;
import dev.balsa.chaos.cluster.ProcessCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Three local hosts on which the shell blocks of {@code docs/operations.md} run; see {@code runbook-hosts.sh}. */
final class RunbookSite implements AutoCloseable {
    static final Path PROJECT = Path.of("..").toAbsolutePath().normalize();

    private static final Pattern HEADING_OR_BLOCK = Pattern.compile("(?ms)^##+ ([^\\n]+)$|^```sh\\n(.*?)^```$");
    private static final List<String> HOSTS = List.of("1", "2", "3");

    private final Path directory;
    private final Duration timeout;
    private final PortBlock ports = PortBlock.reserve();
    private final Map<String, String> runbooks = new TreeMap<>();

    private final List<Process> shells = new ArrayList<>();

    /**
     * @param timeout for each script
     * @param guides further pages, relative to the project
     */
    RunbookSite(Path directory, Duration timeout, String... guides) throws IOException {
        this.directory = directory;
        this.timeout = timeout;
        StringBuilder text = new StringBuilder(Files.readString(PROJECT.resolve("docs/operations.md")));
        for (String guide : guides) {
            text.append(Files.readString(PROJECT.resolve(guide)));
        }
        Matcher page = HEADING_OR_BLOCK.matcher(text);
        String heading = "";
        while (page.find()) {
            if (page.group(1) != null) {
                heading = page.group(1);
            } else {
                runbooks.merge(heading, page.group(2), String::concat);
            }
        }

        for (String host : HOSTS) {
            Path opt = Files.createDirectories(directory.resolve(host).resolve("opt/balsa-new"))
                    .resolveSibling("balsa");
            String sample = "broker-" + host + ".properties";
            Files.copy(
                    PROJECT.resolve("deploy/src/dist/conf").resolve(sample),
                    Files.createDirectories(opt.resolve("conf")).resolve(sample));
        }
    }

    /** Returns the shell blocks under a heading of the page. */
    String runbook(String heading) {

        return Objects.requireNonNull(runbooks.get(heading), heading);
    }

    Set<String> headings() {
        return runbooks.keySet();
    }

    /** Runs a script, which must succeed, and returns its standard output. */
    String run(String script) throws Exception {
        return Files.readString(start(script).await());
    }

    Script start(String script) throws IOException {
        Path output = directory.resolve(shells.size() + ".out");
        Path errors = directory.resolve(shells.size() + ".err");
        List<String> command = new ArrayList<>(List.of(
                "bash",
                "-c",
                "BALSA=(\"$@\"); source \"$0\"\n" + script,
                PROJECT.resolve("system-tests/src/test/resources/runbook-hosts.sh")
                        .toString()));
        command.addAll(ProcessCluster.launcher());
        ProcessBuilder shell = new ProcessBuilder(command)
                .directory(directory.toFile())
                .redirectOutput(output.toFile())
                .redirectError(errors.toFile());
        shell.environment().putAll(Map.of("SITE", directory.toString(), "FIRST_PORT", Integer.toString(ports.first())));
        shells.add(shell.start());
        return new Script(script, shells.getLast(), output, errors, timeout);
    }

    /** A running script. */
    record Script(String text, Process process, Path output, Path errors, Duration timeout) {
        /** Waits for success and returns the file with the standard output. */
        Path await() throws Exception {
            boolean succeeded = process.waitFor(timeout) && process.exitValue() == 0;
            assertTrue(succeeded, text + "\nfailed or timed out, see " + output + "\n" + Files.readString(errors));
            return output;
        }
    }

    @Override
    public void close() throws IOException {
        for (Process shell : shells) {
            if (shell.isAlive()) {
                List<ProcessHandle> children = shell.descendants().toList();
                shell.destroyForcibly();
                children.forEach(ProcessHandle::destroyForcibly);
            }
        }
        for (String host : HOSTS) {
            Path pid = directory.resolve(host).resolve("pid");
            if (Files.exists(pid)) {
                ProcessHandle.of(Long.parseLong(Files.readString(pid).strip())).ifPresent(broker -> {
                    broker.destroyForcibly();
                    broker.onExit().join();
                });
            }
        }
        ports.close();
    }
}
