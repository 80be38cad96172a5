package dev.balsa.system.disaster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.chaos.cluster.ProcessCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Runs the shell blocks of {@code docs/guides/cluster-is-gone.md} by their heading, as if in one shell. */
final class Runbook {
    private static final Pattern HEADING_OR_BLOCK = Pattern.compile("(?ms)^##+ ([^\\n]+)$|^```sh\\n(.*?)^```$");
    private static final String EXAMPLE_URL = "s3://my-bucket/balsa";
    private static final int TESTED_SECTIONS = 8;
    private static final String PRELUDE = """
            BALSA=("$@")
            balsa() { "${BALSA[@]}" "$@"; }
            old= backups= backup=
            source "$0"
            trap 'declare -p old backups backup > "$0"' EXIT
            set -euo pipefail
            """;

    private final Map<String, String> sections = new HashMap<>();
    private final Path variables;
    private final Path output;
    private final Map<String, String> environment;

    Runbook(Path directory, String bootstrap, String oldUrl, String lostClusterId) throws IOException {
        variables = Files.writeString(directory.resolve("variables"), "");
        output = directory.resolve("output");
        environment = new HashMap<>(
                Map.of("BALSA_BOOTSTRAP", bootstrap, "BALSA_STATE", directory.toString(), "cluster", lostClusterId));
        Matcher page = HEADING_OR_BLOCK.matcher(Files.readString(Path.of("../docs/guides/cluster-is-gone.md")));
        String heading = "";
        while (page.find()) {
            if (page.group(1) != null) {
                heading = page.group(1);
            } else {
                sections.merge(heading, page.group(2).replace(EXAMPLE_URL, oldUrl), String::concat);
            }
        }
        assertEquals(TESTED_SECTIONS, sections.size(), "each of these needs a test: " + sections.keySet());
    }

    /** Sets a variable that the page leaves to its reader. */
    void set(String name, String value) {
        environment.put(name, value);
    }

    /** Returns the output and the errors. The flags are added to the last command. */
    String follow(String heading, int exitCode, String... flags) throws IOException, InterruptedException {
        String script = Objects.requireNonNull(sections.get(heading), heading).strip() + " " + String.join(" ", flags);
        List<String> command = new ArrayList<>(List.of("bash", "-c", PRELUDE + script, variables.toString()));
        command.addAll(ProcessCluster.launcher());
        ProcessBuilder builder =
                new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(output.toFile());
        builder.environment().remove("BALSA_PROFILE");
        builder.environment().putAll(environment);
        Process shell = builder.start();
        try {
            boolean hasEnded = shell.waitFor(Duration.ofMinutes(2));
            String text = Files.readString(output);
            System.out.print("## " + heading + "\n" + text);
            assertTrue(hasEnded, heading + " timed out:\n" + text);
            assertEquals(exitCode, shell.exitValue(), heading + ":\n" + text);
            return text;
        } finally {
            shell.descendants().forEach(ProcessHandle::destroyForcibly);
            shell.destroyForcibly();
        }
    }
}
