package dev.balsa.cli.partition;

import dev.balsa.cli.AdminCommand;
import dev.balsa.cli.CommandFailure;
import dev.balsa.cli.ExitCode;
import dev.balsa.cli.Json;
import dev.balsa.cli.Units;
import dev.balsa.client.TopicPartition;
import dev.balsa.client.admin.BalsaAdmin;
import dev.balsa.client.admin.PartitionDescription;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
        name = "reassign",
        description = {
            "Reassigns a partition's replicas to other brokers, one voter at a time, while it stays online.",
            "The old replicas are kept until all new ones have caught up and become voters."
        },
        footer = {"", "Example:", "  balsa partition reassign logs 0 --replicas 2,3,4"})
final class ReassignCommand extends AdminCommand {
    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

    @Mixin
    private PartitionName partition = new PartitionName();

    @Option(
            names = "--replicas",
            required = true,
            split = ",",
            paramLabel = "BROKER",
            description = "Broker ids, the preferred leader first.")
    private List<Integer> replicas = List.of();

    @Option(
            names = "--no-wait",
            description = "Return once the reassignment is accepted, without waiting for it to complete.")
    private boolean noWait;

    @Option(
            names = "--timeout",
            paramLabel = "DURATION",
            converter = Units.WholeSeconds.class,
            defaultValue = "600",
            description =
                    "Maximum time to wait; the reassignment continues after a timeout (default: ${DEFAULT-VALUE}).")
    private int timeoutSeconds;

    @Override
    protected void run() throws IOException {
        BalsaAdmin admin = admin();
        TopicPartition name = partition.get();
        PartitionDescription accepted = admin.reassignPartition(name, replicas);
        if (noWait || accepted.targetReplicas().isEmpty()) {
            terminal.result(
                    Json.of(
                            "partition",
                            name,
                            "replicas",
                            accepted.replicas(),
                            "target_replicas",
                            accepted.targetReplicas()),
                    name + " is on brokers " + accepted.replicas()
                            + (accepted.targetReplicas().isEmpty() ? "" : " and is being reassigned to " + replicas));
            return;
        }
        await(admin, name);
        terminal.result(
                Json.of("partition", name, "replicas", replicas, "target_replicas", List.of()),
                name + " is on brokers " + replicas);
    }

    private void await(BalsaAdmin admin, TopicPartition name) {
        long deadlineNanos =
                System.nanoTime() + Duration.ofSeconds(timeoutSeconds).toNanos();
        terminal.progress("reassigning " + name + " to brokers " + replicas + " ...");
        while (isReassigning(admin, name)) {
            if (System.nanoTime() - deadlineNanos > 0) {
                throw new CommandFailure(
                        ExitCode.UNAVAILABLE,
                        name + " is not on brokers " + replicas + " yet; the reassignment continues",
                        "balsa topic describe " + name.topic()
                                + ", and balsa cluster status for brokers that are down");
            }
            LockSupport.parkNanos(POLL_NANOS);
        }
    }

    private static boolean isReassigning(BalsaAdmin admin, TopicPartition name) {
        return !admin.describeTopic(name.topic())
                .partitions()
                .get(name.partition())
                .targetReplicas()
                .isEmpty();
    }
}
