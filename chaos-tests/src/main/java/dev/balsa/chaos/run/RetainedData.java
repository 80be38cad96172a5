package dev.balsa.chaos.run;

import dev.balsa.chaos.lab.BrokerHost;
import dev.balsa.chaos.lab.LabCluster;
import dev.balsa.chaos.plan.RunNames;
import dev.balsa.chaos.workload.Bootstrap;
import dev.balsa.chaos.workload.Load;
import dev.balsa.chaos.workload.LoadKind;
import dev.balsa.chaos.workload.WorkloadContext;
import dev.balsa.client.BalsaException;
import dev.balsa.client.admin.BalsaAdmin;
import dev.balsa.client.admin.GroupListing;
import dev.balsa.client.admin.MembershipDescription;
import dev.balsa.client.admin.MoveOptions;
import dev.balsa.client.admin.TopicListing;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * Decides what the cluster keeps of the rounds that have been checked: the main topics and the groups of the first
 * round and of the latest. These are read again after the faults of the next round, and all else is deleted before
 * them, so no fault follows the last check of a record.
 */
final class RetainedData {
    private record Kept(RunNames names, int partitions, FinalReadDigest digest) {}

    /** The result of reading one topic again. */
    record Comparison(long records, List<String> differences) {}

    private final LabCluster cluster;
    private final List<Kept> kept = new ArrayList<>();

    RetainedData(LabCluster cluster) {
        this.cluster = cluster;
    }

    /** Keeps the round that has just been checked, instead of the one before it unless that was the first. */
    void add(RunNames names, int partitions, FinalReadDigest digest) {
        if (kept.size() > 1) {
            kept.removeLast();
        }
        kept.add(new Kept(names, partitions, digest));
    }

    /** Repeats the final reads of the kept rounds. The cluster must be healthy. */
    List<Comparison> readAgain() throws IOException {
        List<Comparison> comparisons = new ArrayList<>();
        for (Kept round : kept) {
            FinalReadDigest now = round.digest().newRead();
            // This workload's final read has both isolation levels. None of its clients is started.
            try (Load load = new Load(
                    Set.of(LoadKind.TRANSACTIONS),
                    new Bootstrap(cluster.bootstrap(), cluster.workloadSecurity()),
                    cluster.kafkaBootstrap(),
                    WorkloadContext.of(
                            now,
                            round.names().topic(),
                            round.partitions(),
                            round.names().group()),
                    List.of(),
                    /* sendsPerSecond= */ 1)) {
                load.readAll(Phases.READ_TIMEOUT_MS);
            }
            comparisons.add(
                    new Comparison(round.digest().records(), round.digest().differences(now)));
        }
        return comparisons;
    }

    /** Deletes all that is not kept, and ends the drains and throttles that could keep new topics from being placed. */
    void deleteTheRest() throws IOException {
        try (BalsaAdmin admin = cluster.admin(LabCluster.START_TIMEOUT.toMillis())) {
            for (TopicListing topic : admin.listTopics()) {
                if (topic.name().startsWith(RunNames.PLANNED.topic())
                        && kept.stream()
                                .noneMatch(round -> round.names().topic().equals(topic.name()))) {
                    tolerating(Set.of("UNKNOWN_TOPIC"), () -> admin.deleteTopic(topic.name()));
                }
            }
            for (GroupListing group : admin.groups().list()) {
                if (kept.stream()
                        .noneMatch(
                                round -> group.name().startsWith(round.names().group()))) {
                    // A group whose crashed members have not expired is deleted before the next round.
                    tolerating(
                            Set.of("UNKNOWN_GROUP", "GROUP_NOT_EMPTY"),
                            () -> admin.groups().delete(group.name()));
                }
            }
            MembershipDescription membership = admin.membership().describe(false);
            membership.drained().forEach(admin.membership()::undrain);
            if (membership.throttleBytesPerSecond() > 0) {
                admin.membership().rebalance(MoveOptions.throttled(0));
            }
        }
        for (BrokerHost host : cluster.hosts()) {
            // The round has ended with a healthy cluster, so this data conflicts with nothing.
            host.disk().delete("quarantine");
            host.disk().trim();
        }
    }

    /** A deletion that the client has retried finds nothing to delete. */
    private static void tolerating(Set<String> reasons, Runnable deletion) {
        try {
            deletion.run();
        } catch (BalsaException e) {
            if (!reasons.contains(e.reason())) {
                throw e;
            }
        }
    }
}
