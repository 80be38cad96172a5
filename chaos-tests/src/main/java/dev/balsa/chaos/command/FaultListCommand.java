package dev.balsa.chaos.command;

import dev.balsa.chaos.remote.FaultApi;
import dev.balsa.cli.Connection;
import dev.balsa.cli.ExitCode;
import dev.balsa.cli.Table;
import dev.balsa.cli.Terminal;
import dev.balsa.client.admin.BalsaAdmin;
import dev.balsa.proto.fault.v1alpha1.ActiveFault;
import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

@Command(
        name = "list",
        mixinStandardHelpOptions = true,
        description = "Lists the active faults of every broker and how often each was triggered.")
final class FaultListCommand implements Callable<Integer> {
    @Mixin
    private Terminal terminal = new Terminal();

    @Mixin
    private Connection connection = new Connection();

    @Override
    public Integer call() throws IOException {
        Table table = new Table("BROKER", "ID", "FAULT", "LEFT MS", "STRIKES");
        try (BalsaAdmin admin = new BalsaAdmin(connection.options());
                FaultApi api = FaultApi.of(admin, connection.options())) {
            List<FaultApi.FaultApiException> failures = FaultApi.onEach(api.brokers(), broker -> {
                for (ActiveFault active : api.list(broker).getFaultsList()) {
                    table.row(broker, active.getId(), text(active), active.getLeftMs(), active.getStrikes());
                }
            });
            if (!failures.isEmpty() && failures.size() == api.brokers().size()) {
                throw FaultFailures.failure(failures);
            }
            failures.forEach(failure -> terminal.progress(String.valueOf(failure.getMessage())));
        }
        table.lines().forEach(terminal::line);
        return ExitCode.OK;
    }

    private static String text(ActiveFault active) {
        return active.getFault().getKindCase().name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
