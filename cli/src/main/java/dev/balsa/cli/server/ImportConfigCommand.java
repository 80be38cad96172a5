package dev.balsa.cli.server;

import dev.balsa.broker.config.BrokerConfig;
import dev.balsa.broker.config.ConfigException;
import dev.balsa.broker.config.ConfigReader;
import dev.balsa.broker.server.BrokerSettings;
import dev.balsa.cli.CommandFailure;
import dev.balsa.cli.ExitCode;
import dev.balsa.cli.Json;
import dev.balsa.cli.Terminal;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Properties;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

@Command(
        name = "import-config",
        description = "Translates the configuration of a Kafka broker, and prints it with a comment on each option.",
        footer = {
            "",
            "Exits with 1 if a line needs your decision.",
            "",
            "Example:",
            "  balsa server import-config server.properties > broker.properties"
        })
final class ImportConfigCommand implements Callable<Integer> {
    @Mixin
    private Terminal terminal = new Terminal();

    @Parameters(paramLabel = "FILE", description = "Kafka's server.properties.")
    private Path file = Path.of("");

    @Override
    public Integer call() {
        Map<String, String> options = new HashMap<>();
        List<String> problems = new ArrayList<>();
        List<String> lines = new ArrayList<>();
        List<ImportedOption> imported = new KafkaConfigImport(read()).translate();
        for (ImportedOption option : imported) {
            String note = escape(option.name() + (option.note().isEmpty() ? "" : ": " + option.note()));
            lines.add("# " + option.outcome().name().toLowerCase(Locale.ROOT) + " " + note);
            new TreeMap<>(option.result()).forEach((name, value) -> lines.add(escape(name + "=" + value)));
            if (option.outcome() == ImportedOption.Outcome.UNRESOLVED) {
                problems.add(note);
            } else {
                options.putAll(option.result());
            }
        }
        try {
            BrokerConfig config =
                    new ConfigReader(BrokerSettings.OPTIONS).overrides(options).read();
            // Without the unresolved lines, the others may only seem to conflict.
            if (problems.isEmpty()) {
                BrokerSettings.of(config);
            }
        } catch (ConfigException e) {
            problems.addAll(e.problems());
        }
        terminal.result(Json.of("options", imported, "problems", problems), lines);
        imported.stream()
                .filter(option -> option.outcome() == ImportedOption.Outcome.UNKNOWN)
                .forEach(option ->
                        terminal.progress("warning: left out " + escape(option.name()) + ": " + option.note()));
        problems.forEach(problem -> terminal.progress("unresolved: " + problem));
        return problems.isEmpty() ? ExitCode.OK : ExitCode.FAILED;
    }

    /** Like Kafka, reads ISO 8859-1 and lets the last of several values win. */
    private Map<String, String> read() {
        Map<String, String> inOrder = new LinkedHashMap<>();
        Properties properties = new Properties() {
            @Override
            public synchronized @Nullable Object put(Object key, Object value) {
                return inOrder.put(key.toString(), value.toString().strip());
            }
        };
        try (InputStream input = Files.newInputStream(file)) {
            properties.load(input);
        } catch (IOException | IllegalArgumentException e) {
            throw new CommandFailure(
                    ExitCode.USAGE,
                    "cannot read " + file + ": " + (e instanceof NoSuchFileException ? "no such file" : e.getMessage()),
                    "the path of a Kafka properties file");
        }
        return inOrder;
    }

    private static String escape(String text) {
        return text.replace("\\", "\\\\")
                .chars()
                .mapToObj(c -> c < ' ' || c > '~' ? String.format("\\u%04x", c) : Character.toString(c))
                .collect(Collectors.joining());
    }
}
