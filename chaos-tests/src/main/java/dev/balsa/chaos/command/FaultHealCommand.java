package dev.balsa.chaos.command;

import dev.balsa.chaos.remote.FaultApi;
import dev.balsa.cli.CommandFailure;
import dev.balsa.cli.Connection;
import dev.balsa.cli.ExitCode;
import dev.balsa.cli.Terminal;
import dev.balsa.client.admin.BalsaAdmin;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "heal",
        mixinStandardHelpOptions = true,
        description = "Heals faults before they expire.",
        footer = {"", "Examples:", "  balsa chaos fault heal", "  balsa chaos fault heal --broker 2 4 5"})
final class FaultHealCommand implements Callable<Integer> {
    @Mixin
    private Terminal terminal = new Terminal();

    @Mixin
    private Connection connection = new Connection();

    @Option(names = "--broker", paramLabel = "ID", description = "Heal only this broker (default: all).")
    private @Nullable Integer broker;

    @Parameters(arity = "0..*", paramLabel = "FAULT", description = "Ids of faults of this broker (default: all).")
    private List<Long> ids = new ArrayList<>();

    private record Healed(int broker, List<Long> healed) {}

    @Override
    public Integer call() throws IOException {
        Integer only = broker;
        if (!ids.isEmpty() && only == null) {
            throw new CommandFailure(
                    ExitCode.USAGE, "fault ids require --broker", "--broker ID, see balsa chaos fault list");
        }
        try (BalsaAdmin admin = new BalsaAdmin(connection.connect(terminal));
                FaultApi api = FaultApi.of(admin, connection.options())) {
            if (only != null) {
                FaultFailures.checkBroker(api, only);
            }
            List<Healed> healed = new ArrayList<>();
            List<FaultApi.FaultApiException> failures = FaultApi.onEach(
                    only != null ? List.of(only) : api.brokers(), id -> healed.add(new Healed(id, api.heal(id, ids))));
            terminal.result(
                    healed,
                    healed.stream()
                            .map(one -> "broker " + one.broker() + ": healed " + one.healed())
                            .toList());
            if (!failures.isEmpty()) {
                throw FaultFailures.failure(failures);
            }
            return ExitCode.OK;
        }
    }
}
