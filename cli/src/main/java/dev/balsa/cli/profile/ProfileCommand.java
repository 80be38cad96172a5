package dev.balsa.cli.profile;

import dev.balsa.cli.Connection;
import dev.balsa.cli.ExitCode;
import dev.balsa.cli.Json;
import dev.balsa.cli.Profiles;
import dev.balsa.cli.Table;
import dev.balsa.cli.Terminal;
import dev.balsa.client.config.SecurityOptions;
import dev.balsa.common.net.Urls;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

@Command(
        name = "profile",
        description = "Saves the addresses and credentials of clusters under names.",
        footer = {
            "",
            "Examples:",
            "  balsa profile save prod --bootstrap host1:9092 --ca prod.pem --user alice",
            "  balsa topic list --profile prod",
            "  balsa profile use prod"
        },
        subcommands = {
            ProfileCommand.Save.class,
            ProfileCommand.Use.class,
            ProfileCommand.ListAll.class,
            ProfileCommand.Describe.class,
            ProfileCommand.Delete.class
        })
public final class ProfileCommand {
    abstract static class Action implements Callable<Integer> {
        @Mixin
        Terminal terminal = new Terminal();

        abstract void run(Profiles profiles) throws IOException;

        @Override
        public Integer call() throws IOException {
            run(new Profiles(System.getenv()));
            return ExitCode.OK;
        }
    }

    @Command(
            name = "save",
            description =
                    "Creates or replaces a profile with the client options that another command would use with these flags. A password from a prompt or $BALSA_PASSWORD is stored in it.")
    static final class Save extends Action {
        @Parameters(paramLabel = "NAME", description = "Name of the profile.")
        private String name = "";

        @Mixin
        private Connection connection = new Connection();

        @Override
        void run(Profiles profiles) throws IOException {
            Path file = profiles.save(name, connection.options());
            terminal.result(Json.of("name", name, "file", file), "saved profile " + name + " in " + file);
        }
    }

    @Command(
            name = "use",
            description = "Selects the profile of further commands; local is the cluster of the last balsa up.")
    static final class Use extends Action {
        @Parameters(paramLabel = "NAME", description = "Name of the profile.")
        private String name = "";

        @Override
        void run(Profiles profiles) throws IOException {
            profiles.use(name);
            profiles.overrideOf(name).ifPresent(terminal::progress);
            terminal.result(Json.of("selected", name), "selected profile " + name);
        }
    }

    @Command(name = "list", description = "Lists the profiles.")
    static final class ListAll extends Action {

        @Override
        void run(Profiles profiles) throws IOException {
            Table table = new Table("PROFILE", "CURRENT", "BOOTSTRAP");
            List<Object> rows = new ArrayList<>();
            for (String name : profiles.names()) {
                boolean isCurrent = name.equals(profiles.currentName());
                String servers = profiles.named(name).bootstrap();
                String bootstrap = servers == null ? null : Urls.redactAddress(servers);
                table.row(name, isCurrent ? "yes" : "no", Objects.requireNonNullElse(bootstrap, "-"));
                rows.add(Json.of("name", name, "current", isCurrent, "bootstrap", bootstrap));
            }
            terminal.result(rows, table.lines());
        }
    }

    @Command(name = "describe", description = "Shows the options of a profile, without its secrets.")
    static final class Describe extends Action {
        @Parameters(paramLabel = "NAME", description = "Name of the profile.")
        private String name = "";

        @Override
        void run(Profiles profiles) throws IOException {
            Map<String, String> options = profiles.named(name).clientOptions();
            // A profile made from a Kafka client's file may have secrets that Balsa ignores.
            options.replaceAll((key, value) -> SecurityOptions.SECRETS.contains(key)
                            || key.matches("(?i).*(pass\\w*|secret|token|jaas.config|key[.]pem|user[.]info)")
                    ? "(hidden)"
                    : Urls.redact(value));
            options.computeIfPresent("bootstrap.servers", (_, servers) -> Urls.redactAddress(servers));
            terminal.result(
                    options, options.entrySet().stream().map(Object::toString).toList());
        }
    }

    @Command(
            name = "delete",
            description = "Deletes a profile. If it was selected, commands use the local cluster again.")
    static final class Delete extends Action {
        @Parameters(paramLabel = "NAME", description = "Name of the profile.")
        private String name = "";

        @Override
        void run(Profiles profiles) throws IOException {
            profiles.delete(name);
            terminal.result(Json.of("deleted", name), "deleted profile " + name);
        }
    }
}
