package dev.balsa.cli.cluster;

import dev.balsa.cli.AdminCommand;
import dev.balsa.cli.Table;
import dev.balsa.client.admin.ElectionListing;
import java.io.IOException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "elections",
        description = "Lists recent leader elections and their causes, newest first.",
        footer = {"", "Example:", "  balsa cluster elections --topic orders"})
final class ElectionsCommand extends AdminCommand {
    @Option(names = "--topic", paramLabel = "TOPIC", description = "Only the elections of this topic.")
    private String topic = "";

    @Override
    protected void run() throws IOException {
        List<ElectionListing> elections = admin().listElections(topic);

        Table table = new Table("TIME", "FROM", "TO", "CAUSE", "PARTITIONS");
        for (ElectionListing election : elections) {
            int more = election.count() - election.examples().size();
            String named = election.examples().stream().map(Object::toString).collect(Collectors.joining(","));
            table.row(
                    Instant.ofEpochMilli(election.atMs()).truncatedTo(ChronoUnit.SECONDS),
                    election.previousLeader() < 0 ? "-" : String.valueOf(election.previousLeader()),
                    election.leader(),
                    election.cause(),
                    more > 0 ? named + " and " + more + " more" : named);
        }
        terminal.result(elections, table.lines());
    }
}
