package dev.balsa.cli.server;

import dev.balsa.broker.config.BrokerConfig;
import dev.balsa.broker.config.ConfigException;
import dev.balsa.broker.config.ConfigSource;
import dev.balsa.broker.security.SecuritySettings;
import dev.balsa.broker.server.BrokerSettings;
import dev.balsa.cli.CommandFailure;
import dev.balsa.cli.ExitCode;
import dev.balsa.cli.Table;
import dev.balsa.cli.Terminal;
import dev.balsa.common.config.ConfigKey;
import dev.balsa.common.net.Urls;
import java.io.IOException;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
        name = "check-config",
        description =
                "Validates a configuration and the files and keys that logins need, and shows every option with its value and source.",
        footer = {"", "Example:", "  balsa server check-config --config conf/broker-1.properties"})
final class CheckConfigCommand implements Callable<Integer> {
    @Mixin
    private Terminal terminal = new Terminal();

    @Mixin
    private ServerConfiguration configuration = new ServerConfiguration();

    @Option(
            names = "--skip-unreadable",
            description =
                    "Only warns of the files and URLs that cannot be read, as on another machine than the broker's.")
    private boolean skipsUnreadable;

    private record Row(String name, String value, String source, String allowed, String description) {}

    @Override
    public Integer call() {
        BrokerConfig config = configuration.read(terminal);
        Table table = new Table("OPTION", "VALUE", "SOURCE", "ALLOWED", "DESCRIPTION");
        List<Row> rows = new ArrayList<>();
        for (ConfigKey<?> key : Stream.concat(config.catalog().file().stream(), config.listenerOverrides().stream())
                .toList()) {
            ConfigSource source = config.source(key);
            rows.add(new Row(
                    key.name(),
                    Urls.redact(config.text(key)),
                    source.name().toLowerCase(Locale.ROOT),
                    key.range(),
                    key.doc()));
        }
        rows.forEach(row -> table.row(row.name(), row.value(), row.source(), row.allowed(), row.description()));
        terminal.result(rows, table.lines());
        // Without a file, the command only lists the options, and required ones may be missing.
        if (configuration.hasFile()) {
            try {
                BrokerSettings settings = BrokerSettings.of(config);
                settings.warnings().forEach(warning -> terminal.progress("warning: " + warning));
                checkSources(settings.security());
            } catch (ConfigException e) {
                throw new CommandFailure(
                        ExitCode.USAGE, String.join("; ", e.problems()), "correcting these options in the file");
            }
        }
        return ExitCode.OK;
    }

    private void checkSources(SecuritySettings security) {
        try {
            SecuritySettings.SourceCheck check = security.checkSources(InstantSource.system());
            check.warnings().forEach(warning -> terminal.progress("warning: " + warning));
            if (!check.isComplete() && !skipsUnreadable) {
                throw new CommandFailure(
                        ExitCode.USAGE,
                        "a file or URL that logins need could not be read, so it was not checked",
                        "correcting it, or --skip-unreadable if only the broker's machine can read it");
            }
        } catch (IOException e) {
            throw new CommandFailure(ExitCode.USAGE, String.valueOf(e.getMessage()), "correcting that file or URL");
        }
    }
}
