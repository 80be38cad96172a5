package dev.balsa.cli.server;

import dev.balsa.broker.config.BrokerConfig;
import dev.balsa.broker.config.ConfigReader;
import dev.balsa.broker.server.BrokerSettings;
import dev.balsa.cli.Terminal;
import dev.balsa.cli.Units;
import dev.balsa.cli.process.BrokerMain;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Loads a broker's configuration. In ascending precedence: defaults, file, {@code BALSA_*} variables, overrides. */
final class ServerConfiguration {
    @Option(
            names = {"-c", "--config"},
            paramLabel = "FILE",
            description = "Configuration file in Java properties format.")
    private @Nullable Path file;

    @Option(
            names = {"-O", "--override"},
            paramLabel = "KEY=VALUE",
            description = "Overrides an option from the file or environment; may be repeated.")
    private Map<String, String> overrides = new LinkedHashMap<>();

    boolean hasFile() {
        return file != null;
    }

    BrokerConfig read(Terminal terminal) {
        ConfigReader reader = new ConfigReader(BrokerSettings.OPTIONS);
        if (file != null) {
            reader.file(file);
        }
        reader.environment(System.getenv()).overrides(Units.expand(overrides));
        reader.warnings().forEach(warning -> terminal.progress("warning: " + warning));
        return BrokerMain.read(reader);
    }
}
