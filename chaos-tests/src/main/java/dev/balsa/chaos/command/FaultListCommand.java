package dev.balsa.chaos.command;

import dev.balsa.chaos.remote.FaultApi;
import dev.balsa.cli.Connection;
import dev.balsa.cli.ExitCode;
import dev.balsa.cli.Table;
import dev.balsa.cli.Terminal;
import dev.balsa.client.admin.BalsaAdmin;
import dev.balsa.proto.fault.v1alpha1.ActiveFault;
import java.io.IOException;
import java.util.ArrayList;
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

    record Row(int broker, long id, String fault, long leftMs, long strikes) {
        static Row of(int broker, ActiveFault active) {
            return new Row(broker, active.getId(), text(active), active.getLeftMs(), active.getStrikes());
        }
    }

    @Override
    public Integer call() throws IOException {
        Table table = new Table("BROKER", "ID", "FAULT", "LEFT MS", "STRIKES");
        List<Row> rows = new ArrayList<>();
        try (BalsaAdmin admin = new BalsaAdmin(connection.connect(terminal));
                FaultApi api = FaultApi.of(admin, connection.options())) {
            List<FaultApi.FaultApiException> failures = FaultApi.onEach(api.brokers(), broker -> {
                for (ActiveFault active : api.list(broker).getFaultsList()) {
                    rows.add(Row.of(broker, active));
                }
            });
            if (!failures.isEmpty() && failures.size() == api.brokers().size()) {
                throw FaultFailures.failure(failures);
            }
            failures.forEach(failure -> terminal.progress(String.valueOf(failure.getMessage())));
        }
        rows.forEach(row -> table.row(row.broker(), row.id(), row.fault(), row.leftMs(), row.strikes()));
        terminal.result(rows, table.lines());
        return ExitCode.OK;
    }

    private static String text(ActiveFault active) {
        return active.getFault().getKindCase().name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
