package dev.balsa.broker.api.transaction;

import dev.balsa.broker.api.transaction.UnfinishedTransactions.Unfinished;
import dev.balsa.broker.coordinator.group.host.Coordinators;
import dev.balsa.broker.coordinator.group.host.GroupCoordinator;
import dev.balsa.broker.coverage.RareBranch;
import dev.balsa.broker.coverage.RareBranches;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.metadata.MetadataSource;
import dev.balsa.broker.metadata.ProducerEpoch;
import dev.balsa.broker.metadata.TransactionMarker;
import dev.balsa.broker.partition.PartitionReplica;
import dev.balsa.broker.partition.Replicas;
import dev.balsa.broker.partition.state.OpenTransaction;
import dev.balsa.raft.runtime.MonotonicClock;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Aborts the transactions of this broker's participants that no coordinator will ever end. They exist only after a
 * recovery from a lost majority has discarded a registration or a marker.
 *
 * <p>A transaction is registered before it is open here, and its coordinator forgets it only after its marker is
 * committed here. It is therefore an orphan if it is open both before and after a read in which no coordinator has it.
 */
public final class OrphanedTransactions {
    private static final Logger LOG = LoggerFactory.getLogger(OrphanedTransactions.class);
    private static final long READ_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(5);

    /** A transaction that is open at one participant. */
    private sealed interface Open {
        long producerId();

        boolean is(Unfinished transaction);

        CompletableFuture<Void> abort();
    }

    private record InPartition(PartitionReplica replica, OpenTransaction open) implements Open {
        @Override
        public long producerId() {
            return open.producerId();
        }

        @Override
        public boolean is(Unfinished transaction) {
            return transaction.producer().equals(new ProducerEpoch(producerId(), open.producerEpoch()));
        }

        @Override
        public CompletableFuture<Void> abort() {
            return replica.abortTransaction(open);
        }

        @Override
        public String toString() {
            return "the transaction that begins at offset " + open.firstOffset() + " of " + replica.partition();
        }
    }

    private record InGroups(GroupCoordinator coordinator, long producerId, long number) implements Open {
        @Override
        public boolean is(Unfinished transaction) {
            return transaction.producer().producerId() == producerId && transaction.transactionNumber() == number;
        }

        @Override
        public CompletableFuture<Void> abort() {
            // Group coordinators identify a transaction by its number, not by its epoch.
            return coordinator.writeMarker(new TransactionMarker(producerId, (short) 0, number, false, true));
        }

        @Override
        public String toString() {
            return "the pending offsets of producer id " + producerId;
        }
    }

    private final MetadataSource metadata;
    private final Replicas replicas;
    private final Coordinators groups;
    private final UnfinishedTransactions unfinished;
    private final MonotonicClock clock;
    private final RareBranches branches;
    private CompletableFuture<?> sweep = CompletableFuture.completedFuture(true);

    public OrphanedTransactions(
            MetadataSource metadata,
            Replicas replicas,
            Coordinators groups,
            UnfinishedTransactions unfinished,
            MonotonicClock clock,
            RareBranches branches) {
        this.metadata = metadata;
        this.replicas = replicas;
        this.groups = groups;
        this.unfinished = unfinished;
        this.clock = clock;
        this.branches = branches;
    }

    /** Starts a sweep if the cluster has ever been recovered. One that fails changes nothing. Control thread only. */
    public void sweep() {
        if (sweep.isDone() && !metadata.image().fenced().isEmpty()) {
            sweep = findOpen().thenCompose(this::sweep);
        }
    }

    private CompletableFuture<Void> sweep(List<Open> before) {
        if (before.isEmpty()) {
            return CompletableFuture.completedFuture(null);
        }
        Set<Long> producerIds = before.stream().map(Open::producerId).collect(Collectors.toSet());
        return unfinished.find(producerIds).thenCompose(known -> {
            Map<Long, List<Unfinished>> byProducer = known.stream()
                    .collect(Collectors.groupingBy(found -> found.producer().producerId()));
            Set<Open> unknown = before.stream()
                    .filter(open -> byProducer.getOrDefault(open.producerId(), List.of()).stream()
                            .noneMatch(open::is))
                    .collect(Collectors.toSet());
            return findOpen()
                    .thenAccept(
                            after -> after.stream().filter(unknown::contains).forEach(this::abort));
        });
    }

    private void abort(Open orphan) {
        branches.mark(RareBranch.ORPHANED_TRANSACTION_ABORTED);
        var _ = orphan.abort()
                .thenRun(() -> LOG.warn("Aborted {}, which a cluster recovery left without a coordinator", orphan));
    }

    /** Skips participants that cannot serve reads. */
    private CompletableFuture<List<Open>> findOpen() {
        List<CompletableFuture<List<Open>>> parts = new ArrayList<>();
        for (PartitionReplica replica : replicas.withOpenTransactions()) {
            if (replica.view().leads()) {
                CompletableFuture<List<Open>> part = new CompletableFuture<>();
                replica.openTransactions(
                        found -> part.complete(found.stream()
                                .<Open>map(open -> new InPartition(replica, open))
                                .toList()),
                        _ -> part.complete(List.of()));
                parts.add(part);
            }
        }
        for (GroupCoordinator coordinator : groups.all()) {
            // A read wakes a quiescent coordinator. What its state still lacks, the next sweep finds.
            if (coordinator.view().leads()
                    && !coordinator.state().pending().byTransaction().isEmpty()) {
                parts.add(coordinator
                        .read("", clock.nanos() + READ_TIMEOUT_NANOS)
                        .thenApply(read -> read.state().pending().byTransaction().keySet().stream()
                                .<Open>map(key -> new InGroups(coordinator, key.producerId(), key.number()))
                                .toList())
                        .exceptionally(_ -> List.of()));
            }
        }
        return Futures.all(parts)
                .thenApply(all -> all.stream().flatMap(List::stream).toList());
    }
}
