package dev.balsa.broker.queue.api;

import dev.balsa.broker.api.Failures;
import dev.balsa.broker.api.fetch.FetchApi;
import dev.balsa.broker.api.routing.PartitionRouter;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.broker.metadata.QueueImage;
import dev.balsa.broker.metadata.TopicImage;
import dev.balsa.broker.partition.PartitionReplica;
import dev.balsa.broker.queue.leader.AcquiredRange;
import dev.balsa.broker.queue.leader.PartitionQueues;
import dev.balsa.common.concurrent.SerialExecutor;
import dev.balsa.proto.v1.Delivery;
import dev.balsa.proto.v1.ReceiveResponse;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.OptionalInt;
import java.util.SequencedSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Leads the calls of one queue to its partitions: one {@link Dispatcher} chooses a broker, and another one there a
 * partition. Thread-safe.
 */
final class QueueRoute {
    private static final Logger LOG = LoggerFactory.getLogger(QueueRoute.class);
    private static final int WATCH_MS = 30_000;

    /** The death of a broker changes no version. */
    private static final long REFRESH_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** Longer than an election or the search for a detour. */
    private static final long OUTAGE_NANOS = TimeUnit.SECONDS.toNanos(5);

    private final DeliveryDependencies shared;
    private final QueueImage queue;
    private final String topic;
    private final Receipts receipts;
    private final SerialExecutor serial = new SerialExecutor(e -> LOG.error("Cannot dispatch a receive call", e));
    private final Dispatcher partitions;
    private final Dispatcher brokers;
    private long version = -1;
    private long refreshedNanos;
    private boolean hasOutage;
    private long outageStartNanos;

    QueueRoute(DeliveryDependencies shared, QueueImage queue, String topic) {
        this.shared = shared;
        this.queue = queue;
        this.topic = topic;
        receipts = shared.receipts(queue.group());
        partitions = new Dispatcher(shared.clock(), shared.timer(), serial, this::giveBack);
        brokers = new Dispatcher(shared.clock(), shared.timer(), serial, this::giveBack);
    }

    long queueId() {
        return queue.id();
    }

    String group() {
        return queue.group();
    }

    String topic() {
        return topic;
    }

    /** See {@link Dispatcher#receive}. */
    CompletableFuture<ReceiveResponse> receive(Demand demand, long waitNanos, boolean forwards) {
        serial.execute(this::refresh);
        return (forwards ? brokers : partitions).receive(demand, waitNanos);
    }

    /** Watches the partitions that this broker leads. */
    CompletableFuture<Boolean> watch(int waitMs) {
        serial.execute(this::refresh);
        return partitions.watch(TimeUnit.MILLISECONDS.toNanos(waitMs));
    }

    /** Acquires from one partition, outside the rotation. */
    CompletableFuture<ReceiveResponse> acquire(int partition, Demand demand, boolean forwards) {
        return switch (route(partition)) {
            case PartitionRouter.Target.Local(PartitionReplica replica) ->
                source(replica).acquire(demand);
            case PartitionRouter.Target.Remote remote ->
                forwards
                        ? acquireAt(remote.leader().leaderId(), OptionalInt.of(partition), demand)
                        : Futures.failed(remote.notLeader());
            case PartitionRouter.Target.Unavailable(Failure failure) -> Futures.failed(failure);
        };
    }

    private CompletableFuture<ReceiveResponse> acquireAt(int brokerId, OptionalInt partition, Demand demand) {
        return shared.peers().acquire(brokerId, queue.id(), partition, demand).thenCompose(records -> {
            if (demand.context().memory().growResponseTo(records.getSerializedSize())) {
                return CompletableFuture.completedFuture(records);
            }
            giveBack(records);
            return Futures.failed(FetchApi.responseMemoryExhausted());
        });
    }

    void giveBack(ReceiveResponse records) {
        var _ = giveBack(records.getDeliveriesList());
    }

    /**
     * Unlocks records that no client has seen. If that keeps failing, their locks expire, as after a lost response.
     *
     * @param deliveries of one partition
     */
    CompletableFuture<Void> giveBack(List<Delivery> deliveries) {
        // The retries outlive the call to which the records are charged.
        List<Delivery> locks = deliveries.stream()
                .map(delivery -> delivery.toBuilder().clearRecord().build())
                .toList();
        return UnlockRetry.start(shared, () -> undo(locks, true).thenAccept(_ -> {}));
    }

    /** @param deliveries of one partition */
    CompletableFuture<?> undo(List<Delivery> deliveries, boolean forwards) {
        if (deliveries.isEmpty()) {
            return CompletableFuture.allOf();
        }
        return switch (route(deliveries.getFirst().getPartition())) {
            case PartitionRouter.Target.Local(PartitionReplica replica) ->
                Futures.attempt(() -> PartitionQueues.of(replica).undo(queue.id(), ranges(deliveries)));
            case PartitionRouter.Target.Remote remote ->
                forwards
                        ? shared.peers().undo(remote.leader().leaderId(), queue.id(), deliveries)
                        : Futures.failed(remote.notLeader());
            case PartitionRouter.Target.Unavailable(Failure failure) -> Futures.failed(failure);
        };
    }

    private List<AcquiredRange> ranges(List<Delivery> deliveries) throws FailureException {
        List<AcquiredRange> ranges = new ArrayList<>();
        for (Delivery delivery : deliveries) {
            Receipts.Receipt receipt = receipts.decode(delivery.getReceipt());
            ranges.add(new AcquiredRange(
                    receipt.offset(), receipt.offset(), delivery.getDeliveryCount(), receipt.acquisitionId()));
        }
        return ranges;
    }

    void tick() {
        serial.execute(() -> {
            refresh();
            partitions.tick();
            brokers.tick();
        });
    }

    void close(Failure failure) {
        serial.execute(() -> {
            brokers.close(failure);
            partitions.close(failure);
        });
    }

    private void refresh() {
        long leadersVersion = shared.leadersVersion().getAsLong();
        MetadataImage image = shared.metadata().image();
        long nowNanos = shared.clock().nanos();
        if (version == leadersVersion + image.version() && nowNanos - refreshedNanos < REFRESH_NANOS) {
            return;
        }
        version = leadersVersion + image.version();
        refreshedNanos = nowNanos;
        TopicImage current = image.topic(queue.topicId());
        if (current == null || image.queues().get(queue.id()) == null) {
            close(current == null ? Failures.unknownTopic(topic) : QueueRoutes.deleted());
            return;
        }
        SequencedSet<Dispatcher.Source> led = new LinkedHashSet<>();
        SequencedSet<Dispatcher.Source> leaders = new LinkedHashSet<>();
        PartitionRouter.Target.Remote elsewhere = null;
        Failure unavailable = Failures.noLeader("no leader is known at the moment");
        int missing = -1;
        for (int partition = 0; partition < current.partitions().size(); partition++) {
            switch (route(partition)) {
                case PartitionRouter.Target.Local(PartitionReplica replica) -> {
                    led.add(source(replica));
                    leaders.add(new LocalBroker(this));
                }
                case PartitionRouter.Target.Remote remote -> {
                    var leader = new RemoteBroker(this, remote.leader().leaderId());
                    leaders.add(leader);
                    missing = brokers.isSuspended(leader) ? partition : missing;
                    elsewhere = remote;
                }
                case PartitionRouter.Target.Unavailable(Failure failure) -> {
                    unavailable = failure;
                    missing = partition;
                }
            }
        }
        partitions.setSources(led, elsewhere == null ? unavailable : elsewhere.notLeader());
        brokers.setSources(leaders, unavailable);
        if (!hasOutage) {
            outageStartNanos = nowNanos;
        }
        hasOutage = missing >= 0;
        boolean isCutOff = hasOutage && shared.isInMinority().getAsBoolean();
        brokers.failIfEmpty(
                !hasOutage || (!isCutOff && nowNanos - outageStartNanos < OUTAGE_NANOS)
                        ? null
                        : Failures.noLeader("this broker reaches no leader of " + new PartitionId(topic, missing)
                                + ", and the other partitions have no available records"),
                isCutOff);
    }

    private PartitionRouter.Target route(int partition) {
        return shared.route(queue, new PartitionId(topic, partition));
    }

    private PartitionSource source(PartitionReplica replica) {
        return new PartitionSource(shared, queue.id(), receipts, replica);
    }

    private record LocalBroker(QueueRoute route) implements Dispatcher.Source {
        @Override
        public CompletableFuture<ReceiveResponse> acquire(Demand demand) {
            return route.partitions.receive(demand, 0);
        }

        @Override
        public CompletableFuture<?> watch() {
            return route.watch(WATCH_MS);
        }

        @Override
        public CompletableFuture<?> probe(CompletableFuture<?> suspect) {
            return CompletableFuture.allOf();
        }
    }

    private record RemoteBroker(QueueRoute route, int brokerId) implements Dispatcher.Source {
        @Override
        public CompletableFuture<ReceiveResponse> acquire(Demand demand) {
            return route.acquireAt(brokerId, OptionalInt.empty(), demand);
        }

        @Override
        public CompletableFuture<?> watch() {
            return route.shared.peers().watch(brokerId, route.queue.id(), WATCH_MS);
        }

        @Override
        public CompletableFuture<?> probe(CompletableFuture<?> suspect) {
            return route.shared.peers().watch(brokerId, route.queue.id(), 0);
        }
    }
}
