package dev.balsa.cli.backup;

import dev.balsa.cli.AdminCommand;
import dev.balsa.cli.Json;
import dev.balsa.cli.Table;
import dev.balsa.cli.Units;
import dev.balsa.client.admin.OrphanListing;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "delete-orphans",
        description = {
            "Deletes the tiered objects of topics that the cluster does not know, as after a forced recovery.",
            "Objects that backups need are kept until those are deleted."
        },
        footer = {"", "Examples:", "  balsa backup delete-orphans --dry-run", "  balsa backup delete-orphans"})
final class DeleteOrphansCommand extends AdminCommand {
    @Parameters(paramLabel = "TOPIC_ID", description = "Ids from a dry run. Default: all that it would list.")
    private List<String> topicIds = new ArrayList<>();

    @Option(names = "--dry-run", description = "List all such topics, and delete nothing.")
    private boolean dryRun;

    @Option(names = "--yes", description = "Skip the confirmation prompt.")
    private boolean yes;

    @Override
    protected void run() throws IOException {
        OrphanListing orphans = admin().backups().listOrphans();
        List<String> ids = topicIds.isEmpty()
                ? orphans.topics().stream().map(OrphanListing.Topic::topicId).toList()
                : topicIds;
        if (dryRun) {
            terminal.result(orphans, describe(orphans));
            return;
        }
        if (ids.isEmpty()) {
            terminal.result(Json.of("deleted", ids), describe(orphans));
            return;
        }
        if (!yes) {
            describe(orphans).forEach(terminal::progress);
            terminal.confirm(
                    "Delete the objects of " + String.join(", ", ids) + "? They may be the only copy of their records.",
                    "--yes");
        }
        admin().backups().deleteOrphans(ids);
        terminal.result(
                Json.of("deleted", ids), "deleting the objects of " + String.join(", ", ids) + " in the background");
    }

    private static List<String> describe(OrphanListing orphans) {
        String search = "the search of " + orphans.ageMs() / 1_000 + " s ago";
        if (orphans.topics().isEmpty()) {
            return List.of(search + " found no orphaned objects");
        }
        Table table = new Table("TOPIC ID", "OBJECTS", "SIZE");
        orphans.topics()
                .forEach(topic -> table.row(topic.topicId(), topic.objectCount(), Units.printBytes(topic.sizeBytes())));
        List<String> lines = new ArrayList<>(List.of(search + " found:"));
        lines.addAll(table.lines());
        return lines;
    }
}
