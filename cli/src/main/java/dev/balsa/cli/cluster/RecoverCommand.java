package dev.balsa.cli.cluster;

import dev.balsa.cli.AdminCommand;
import dev.balsa.cli.CommandFailure;
import dev.balsa.cli.ExitCode;
import dev.balsa.cli.Json;
import dev.balsa.cli.Table;
import dev.balsa.client.TopicPartition;
import dev.balsa.client.admin.BalsaAdmin;
import dev.balsa.client.admin.MaintenanceAdmin;
import dev.balsa.client.admin.RecoveryPlan;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "recover",
        description = {
            "Restores partitions and the controller quorum after the permanent loss of a majority of their replicas.",
            "Acknowledged records may be lost. Without --execute, it only prints the plan."
        },
        footer = {"", "Examples:", "  balsa cluster recover", "  balsa cluster recover --execute --lost-brokers 2,3"})
final class RecoverCommand extends AdminCommand {
    private static final long POLL_MS = 200;
    private static final long STALL_TIMEOUT_SECONDS = 60;

    @Option(names = "--execute", description = "Carry out the plan. Safe to repeat if it is interrupted.")
    private boolean execute;

    @Option(
            names = "--lost-brokers",
            split = ",",
            paramLabel = "ID",
            description =
                    "The unreachable brokers, whose data is abandoned. Not needed for brokers that run with an empty disk.")
    private List<Integer> lostBrokers = new ArrayList<>();

    @Override
    protected void run() throws IOException {
        BalsaAdmin admin = admin();
        RecoveryPlan plan = admin.maintenance().planRecovery();
        print(plan);
        List<RecoveryPlan.Partition> partitions = plan.partitions();
        if (execute) {
            // Also with an empty plan: the last step of an interrupted recovery may not be durable yet.
            partitions = execute(admin.maintenance(), plan);
        } else if (!plan.complete()) {
            printNextCommand(plan.unreachableBrokers());
        }
        terminal.result(Json.object(
                Json.of("executed", execute, "sideEffects", sideEffects(plan)),
                new RecoveryPlan(execute || plan.complete(), partitions, plan.unreachableBrokers())));
    }

    private void print(RecoveryPlan plan) {
        if (plan.partitions().isEmpty()) {
            terminal.line("Nothing to recover: the controller quorum and every partition have a live majority.");
            return;
        }
        Table table = new Table("PARTITION", "LOST VOTERS", "RECOVER FROM", "MAY BE LOST");
        for (RecoveryPlan.Partition partition : plan.partitions()) {
            table.row(
                    partition.partition(),
                    ids(partition.lostVoters()),
                    partition.sourceBroker() < 0 ? "no survivor" : "broker " + partition.sourceBroker(),
                    loss(partition));
        }
        table.lines().forEach(terminal::line);
        terminal.line("");
        terminal.line("Side effects:");
        sideEffects(plan).forEach(effect -> terminal.line("- " + effect));
        blocker(plan).ifPresent(terminal::line);
    }

    /** Returns what a recovery cannot prevent, and the remedies. */
    static List<String> sideEffects(RecoveryPlan plan) {
        Set<String> topics = plan.partitions().stream()
                .map(partition -> partition.partition().topic())
                .collect(Collectors.toSet());
        boolean recoversMetadata = topics.contains("__metadata");
        List<String> effects = new ArrayList<>();
        if (recoversMetadata) {
            // A restarted survivor does not know which of its metadata entries were committed.
            effects.add(
                    "The table may be incomplete until the metadata is recovered. Any other partition without a live "
                            + "majority is recovered too, and may lose its latest records.");
        }
        if (!topics.isEmpty()) {
            effects.add("All members of all consumer groups have to join again.");
        }
        if (recoversMetadata || topics.stream().anyMatch(topic -> !topic.startsWith("__"))) {
            effects.add(
                    "New records reuse the offsets of lost ones. Restart the producers and consumers that kept running.");
            effects.add(
                    "Records that were deleted shortly before the loss may return, and queues may deliver accepted records again. "
                            + "Repeat recent deletions; a tiered topic may be unreadable at its start until you do.");
        }
        if (recoversMetadata) {
            effects.add(
                    "Topics, users and ACLs that were deleted shortly before the loss may return. Delete them again.");
            effects.add(
                    "With an object store, the cluster may delete no objects and take NO BACKUPS until you set object.store.takeover. "
                            + "Run the command that `balsa cluster health` then shows.");
        }
        return effects;
    }

    private static String loss(RecoveryPlan.Partition partition) {
        boolean everything = partition.sourceBroker() < 0;
        return switch (partition.partition().topic()) {
            case "__metadata" ->
                "topics and changes that no running broker has seen; an earlier, shorter retention applies again";
            case "__groups" -> everything ? "ALL committed offsets of its groups" : "the latest offset commits";
            case "__transactions" ->
                everything
                        ? "ALL its transactional ids; open transactions may tear"
                        : "the latest commits, which may tear";
            default ->
                everything
                        ? "ALL records; restarts at offset 0"
                        : "records from offset " + partition.endOffset() + " on";
        };
    }

    private void printNextCommand(List<Integer> unreachable) {
        terminal.line("");
        terminal.line("Dry run: nothing was changed.");
        if (!unreachable.isEmpty()) {
            terminal.line(
                    "Unreachable brokers: " + ids(unreachable) + ". If their disks are intact, start them instead.");
        }
        terminal.line("To accept the loss, repeat this command with: --execute"
                + (unreachable.isEmpty() ? "" : " --lost-brokers " + ids(unreachable)));
    }

    /** Returns the recovered partitions, which may be more than were planned. */
    private List<RecoveryPlan.Partition> execute(MaintenanceAdmin admin, RecoveryPlan initial) {
        Map<TopicPartition, RecoveryPlan.Partition> seen = new LinkedHashMap<>();
        initial.partitions().forEach(partition -> seen.put(partition.partition(), partition));
        int fewest = Integer.MAX_VALUE;
        long progressNanos = System.nanoTime();
        for (RecoveryPlan plan = admin.advanceRecovery(lostBrokers);
                !plan.complete();
                plan = admin.advanceRecovery(lostBrokers)) {
            for (RecoveryPlan.Partition partition : plan.partitions()) {
                if (seen.putIfAbsent(partition.partition(), partition) == null) {
                    terminal.line("Also recovering " + partition.partition() + "; may be lost: " + loss(partition));
                }
            }
            if (plan.partitions().size() < fewest) {
                fewest = plan.partitions().size();
                progressNanos = System.nanoTime();
                terminal.progress("partitions left to recover: " + fewest);
            } else if (System.nanoTime() - progressNanos > TimeUnit.SECONDS.toNanos(STALL_TIMEOUT_SECONDS)) {
                throw new CommandFailure(
                        ExitCode.UNAVAILABLE,
                        blocker(plan).orElse("the recovery made no progress for " + STALL_TIMEOUT_SECONDS + " s"),
                        "check the brokers' logs, then repeat this command");
            }
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(POLL_MS));
        }
        if (!seen.isEmpty()) {
            terminal.line(
                    "Recovery is complete. Partitions may have a single copy until `balsa cluster health` succeeds.");
        }
        return List.copyOf(seen.values());
    }

    private static Optional<String> blocker(RecoveryPlan plan) {
        return plan.partitions().stream()
                .filter(partition -> !partition.blockedBy().isEmpty())
                .map(partition -> partition.partition() + " cannot be recovered yet: " + partition.blockedBy())
                .findFirst();
    }

    private static String ids(List<Integer> brokers) {
        return brokers.stream().map(String::valueOf).collect(Collectors.joining(","));
    }
}
