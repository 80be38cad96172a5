package dev.balsa.broker.cluster.health;

import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataSource;
import dev.balsa.broker.partition.PartitionReplica;
import dev.balsa.broker.partition.Replicas;
import dev.balsa.raft.ReplicaId;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.function.BooleanSupplier;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;

/**
 * Applies retention to the followers on a full disk. They cannot store the records that precede a LOG_START entry, so
 * they would never receive it. This class reads the log start offsets from the other brokers' reports instead,
 * and likewise the local start offsets of tiered partitions.
 */
public final class LogStartPoller {
    /** The time between calls of {@link #poll}. */
    public static final Duration INTERVAL = Duration.ofSeconds(5);

    private final BooleanSupplier isDiskFull;
    private final MetadataSource metadata;
    private final Replicas replicas;
    private final HealthPeers peers;
    private final Runnable wakeReplicas;
    private List<CompletableFuture<BrokerReport>> requests = List.of();

    public LogStartPoller(
            BooleanSupplier isDiskFull,
            MetadataSource metadata,
            Replicas replicas,
            HealthPeers peers,
            Runnable wakeReplicas) {
        this.isDiskFull = isDiskFull;
        this.metadata = metadata;
        this.replicas = replicas;
        this.peers = peers;
        this.wakeReplicas = wakeReplicas;
    }

    /** Applies the responses to the previous call, and sends new requests. Call it from one thread; never blocks. */
    public void poll() {
        List<BrokerReport> reports = requests.stream()
                .filter(request -> request.state() == Future.State.SUCCESS)
                .map(Future::resultNow)
                .toList();
        if (!reports.isEmpty()) {
            release(reports);
        }
        requests = isDiskFull.getAsBoolean() ? requestReports() : List.of();
    }

    private List<CompletableFuture<BrokerReport>> requestReports() {
        MetadataImage image = metadata.image();
        return replicas.all().stream()
                .flatMap(replica -> Stream.ofNullable(image.partition(replica.group())))
                .flatMap(assignment -> assignment.partition().replicas().stream())
                .map(ReplicaId::brokerId)
                .distinct()
                .filter(peers.ids()::contains)
                .map(id -> peers.report(id, "", INTERVAL))
                .toList();
    }

    private void release(List<BrokerReport> reports) {
        boolean hasReleased = false;
        for (PartitionReplica replica : replicas.all()) {
            int term = replica.view().term();
            List<BrokerReport.Replica> others = reports.stream()
                    .flatMap(report -> Stream.ofNullable(report.replicas().get(replica.group())))
                    .toList();
            long localStartOffset =
                    majority(term, others, other -> other.tiering().localStartOffset());
            if (localStartOffset > replica.tiering().localStartOffset()) {
                replica.releaseTieredBefore(localStartOffset);
            }
            long offset = majorityLogStart(term, others);
            if (offset > replica.view().logStartOffset()) {
                replica.releaseBefore(offset);
                hasReleased = true;
            }
        }
        if (hasReleased) {
            wakeReplicas.run();
        }
    }

    /**
     * Returns the log start offset that a majority of the voters has reached, or 0. A replica that has lost files
     * does not count, and neither does one in another term, which may be on the other side of a forced recovery.
     */
    static long majorityLogStart(int term, List<BrokerReport.Replica> others) {
        return majority(term, others, BrokerReport.Replica::logStartOffset);
    }

    private static long majority(
            int term, List<BrokerReport.Replica> others, ToLongFunction<BrokerReport.Replica> offset) {
        int voters =
                others.stream().mapToInt(BrokerReport.Replica::voters).max().orElse(0);
        return others.stream()
                .filter(other -> other.voter() && other.term() == term && !other.startsLate())
                .map(offset::applyAsLong)
                .sorted(Comparator.reverseOrder())
                .skip(voters / 2)
                .findFirst()
                .orElse(0L);
    }
}
