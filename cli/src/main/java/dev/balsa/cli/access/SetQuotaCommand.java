package dev.balsa.cli.access;

import dev.balsa.cli.AdminCommand;
import dev.balsa.cli.CommandFailure;
import dev.balsa.cli.ExitCode;
import dev.balsa.cli.Json;
import dev.balsa.cli.Units;
import dev.balsa.client.admin.ClientQuota;
import java.io.IOException;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "set",
        description = "Sets the rates of a principal. Each broker enforces them separately, by delaying requests.",
        footer = {
            "",
            "Examples:",
            "  balsa quota set User:alice --produce-rate 5MiB",
            "  balsa quota set 'User:*' --fetch-rate 50MiB"
        })
final class SetQuotaCommand extends AdminCommand {
    @Parameters(
            paramLabel = "User:NAME",
            description = "The principal, or User:* for each principal that has no rate of its own.")
    private String principal = "";

    @Option(
            names = "--produce-rate",
            paramLabel = "BYTES",
            description = "Record bytes written per second, also as KiB, MiB or GiB; 0 removes the rate.")
    private @Nullable String produceRate;

    @Option(
            names = "--fetch-rate",
            paramLabel = "BYTES",
            description = "Record bytes read per second, also as KiB, MiB or GiB; 0 removes the rate.")
    private @Nullable String fetchRate;

    @Override
    protected void run() throws IOException {
        if (produceRate == null && fetchRate == null) {
            throw new CommandFailure(ExitCode.USAGE, "no rate is given", "--produce-rate or --fetch-rate");
        }
        ClientQuota quota = new ClientQuota(principal, rate(produceRate), rate(fetchRate));
        admin().security().setQuota(quota);
        terminal.result(Json.camelCase(quota), "set the quota of " + principal);
    }

    private static OptionalLong rate(@Nullable String text) {
        try {
            return text == null ? OptionalLong.empty() : OptionalLong.of(Units.bytes(text));
        } catch (IllegalArgumentException e) {
            throw new CommandFailure(
                    ExitCode.USAGE, "'" + text + "' is not a rate", "a number of bytes, such as 500KiB or 10MiB");
        }
    }
}
