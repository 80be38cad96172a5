package dev.balsa.client.producer;

import dev.balsa.client.BalsaException;
import dev.balsa.client.TopicPartition;
import dev.balsa.client.net.BrokerChannels;
import dev.balsa.client.net.BrokerFailure;
import dev.balsa.client.net.ClientClock;
import dev.balsa.client.net.Inbox;
import dev.balsa.client.net.MetadataCache;
import dev.balsa.client.net.MetadataRefresher;
import dev.balsa.client.net.StallLog;
import dev.balsa.client.net.UnaryCalls;
import dev.balsa.common.compression.Compressors;
import dev.balsa.common.net.Backoff;
import dev.balsa.common.record.PayloadCompressor;
import dev.balsa.proto.v1.Reason;
import io.grpc.Status;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The producer's event loop: drains batches and sends them in partition order. One thread calls {@link #runOnce}; other
 * threads post tasks to the inbox.
 */
final class Sender implements SenderContext.Coordination {
    private static final Logger LOG = LoggerFactory.getLogger(Sender.class);
    private static final long SWEEP_MS = 100;
    private static final long RESCAN_MS = 5;

    private final Inbox inbox;
    private final ClientClock clock;
    private final RandomGenerator random;
    private final BrokerChannels dataChannels;
    private final BrokerChannels controlChannels;
    private final BatchAccumulator accumulator;
    private final MemoryBudget budget;
    private final MetadataRefresher refresher;
    private final ProducerIdentities identities;
    private final SenderTimers timers = new SenderTimers();
    private final AdaptiveLinger adaptiveLinger;
    private final SenderContext context;
    /** Null without {@code transactional.id}. */
    private final @Nullable TransactionSender transactions;

    private final Map<TopicPartition, PartitionSender> partitions = new HashMap<>();
    private final Map<String, BrokerSender> brokers = new HashMap<>();
    private final Set<PartitionSender> active = new LinkedHashSet<>();
    private final Set<PartitionSender> leaderless = new LinkedHashSet<>();
    private final Set<PartitionSender> awaitingProducerId = new LinkedHashSet<>();
    /**
     * Topics included in metadata requests, with the time each was added. The cache must hold no others, because
     * nothing would refresh or evict them.
     */
    private final Map<String, Long> topics = new HashMap<>();

    private final Map<String, Integer> awaitedTopics = new ConcurrentHashMap<>();
    private final AtomicReference<@Nullable BrokerFailure> fatalError = new AtomicReference<>();
    private volatile @Nullable BrokerFailure lastFailure;
    private volatile String clusterId = "";
    private long sweepAtMs;
    private long evictAtMs;
    private long rescanAtMs;
    private boolean closing;

    Sender(
            ProducerSettings settings,
            ClientClock clock,
            RandomGenerator random,
            Inbox inbox,
            BrokerChannels dataChannels,
            BrokerChannels controlChannels,
            MetadataCache metadata,
            BatchAccumulator accumulator,
            MemoryBudget budget,
            ProducerMetrics metrics,
            String name) {
        this.inbox = inbox;
        this.clock = clock;
        this.random = random;
        this.dataChannels = dataChannels;
        this.controlChannels = controlChannels;
        this.accumulator = accumulator;
        this.budget = budget;
        this.adaptiveLinger = new AdaptiveLinger(budget);
        Backoff backoff = backoff(settings.retryBackoff(), random);
        UnaryCalls calls = new UnaryCalls(controlChannels, inbox);
        this.refresher = new MetadataRefresher(
                calls,
                metadata,
                settings.bootstrap(),
                settings.rebootstrap(),
                settings.metadataMaxAgeMs(),
                backoff,
                random,
                this::onMetadata);
        refresher.allowTopicCreation();
        refresher.cacheOnly(topics::containsKey);
        this.identities = new ProducerIdentities(calls, refresher, backoff, this::onIdentity);
        Optional<PayloadCompressor> compressor = Compressors.of(settings.compression(), settings.levels());
        this.context = new SenderContext(
                settings,
                clock,
                metadata,
                refresher,
                accumulator,
                budget,
                identities,
                backoff,
                backoff(settings.reconnectBackoff(), random),
                timers,
                compressor,
                compressor.map(codec -> new CompressionPool(name, codec, inbox)),
                metrics,
                new StallLog(LOG),
                this);
        // This thread serves the data channels itself, which saves a thread handoff per commit.
        this.transactions = settings.transactional()
                ? new TransactionSender(new TransactionState(), context, new UnaryCalls(dataChannels, inbox))
                : null;
    }

    private static Backoff backoff(ProducerSettings.BackoffRange range, RandomGenerator random) {
        return new Backoff(range.initialMs(), range.maxMs(), random);
    }

    /** Runs one iteration. Returns the next wakeup time. */
    long runOnce() {
        // Check timeouts against the time before the callbacks: responses that arrive during a slow one are still
        // unread.
        long lastIoMs = clock.nowMs();
        inbox.drain();
        BrokerFailure rejection = refresher.takeAuthenticationFailure();
        if (rejection != null) {
            onFatalError(rejection);
        }
        BrokerFailure failure = fatalError.get();
        if (failure != null) {
            abort(failure);
            return Long.MAX_VALUE;
        }
        long nowMs = clock.nowMs();
        for (PartitionBuffer buffer = accumulator.pollDirty(); buffer != null; buffer = accumulator.pollDirty()) {
            partition(buffer).evaluate(nowMs);
        }
        timers.due(nowMs).forEach(partition -> partition.evaluate(nowMs));
        boolean underPressure = isUrgent() || budget.isLow();
        if (underPressure && nowMs >= rescanAtMs) {
            // Rate-limited, because scanning many partitions on every iteration is too expensive.
            adaptiveLinger.update(active, nowMs);
            rescanAtMs = nowMs + Math.max(RESCAN_MS, adaptiveLinger.lingerMs() / 4);
            evaluateAll(nowMs);
        }
        if (lastIoMs >= sweepAtMs) {
            sweep(lastIoMs);
        }
        long nextMs = active.isEmpty() ? Long.MAX_VALUE : underPressure ? rescanAtMs : sweepAtMs;
        if (transactions != null) {
            nextMs = Math.min(nextMs, transactions.step(nowMs));
        }
        for (BrokerSender broker : List.copyOf(brokers.values())) {
            nextMs = Math.min(nextMs, broker.sendPending(nowMs));
        }
        evictIdleTopics(nowMs);
        nextMs = Math.min(nextMs, refresher.poll(nowMs, topics.keySet()));
        nextMs = Math.min(nextMs, identities.poll(nowMs));
        return fatalError.get() != null ? nowMs : Math.min(nextMs, timers.nextMs());
    }

    private PartitionSender partition(PartitionBuffer buffer) {
        return partitions.computeIfAbsent(buffer.partition(), key -> new PartitionSender(buffer, context));
    }

    private void sweep(long nowMs) {
        sweepAtMs = nowMs + SWEEP_MS;
        active.removeIf(partition -> !partition.hasWork());
        List.copyOf(active).forEach(partition -> partition.expire(nowMs));
        active.forEach(partition -> partition.reportStall(nowMs));
        lastFailure = active.stream()
                .map(PartitionSender::lastFailure)
                .filter(Objects::nonNull)
                .findFirst()
                .orElse(null);
        // Iterate over a copy: aborting a stream may add a broker.
        List.copyOf(brokers.values()).forEach(broker -> broker.checkTimeouts(nowMs));
    }

    /** Evicts the metadata of topics unused for {@code metadata.max.idle.ms}. */
    private void evictIdleTopics(long nowMs) {
        long maxIdleMs = context.settings().metadataMaxIdleMs();
        if (nowMs < evictAtMs) {
            return;
        }
        evictAtMs = nowMs + maxIdleMs / 4;
        Map<String, Long> usedAtMs = new HashMap<>(topics);
        for (PartitionBuffer buffer : accumulator.buffers()) {
            usedAtMs.merge(buffer.partition().topic(), buffer.lastBatchAtMs(), Math::max);
        }
        active.stream()
                .filter(PartitionSender::hasWork)
                .forEach(partition -> usedAtMs.put(partition.partition().topic(), nowMs));
        awaitedTopics.keySet().forEach(topic -> usedAtMs.put(topic, nowMs));
        usedAtMs.forEach((topic, lastMs) -> {
            if (nowMs - lastMs >= maxIdleMs && topics.remove(topic) != null) {
                context.metadata().evict(topic);
            }
        });
    }

    private void onMetadata(Set<TopicPartition> changed) {
        if (!checkClusterId()) {
            return;
        }
        long nowMs = clock.nowMs();
        if (context.settings().idempotent() && transactions == null) {
            // Prefetch a producer id, but only now: one from a cluster that has since been replaced could collide with
            // another producer's id, and the broker would discard batches as duplicates.
            identities.get(null);
        }
        dropMissingTopics();
        List.copyOf(active).forEach(PartitionSender::followTopicId);
        for (TopicPartition partition : changed) {
            LOG.debug("leader of {}: {}", partition, context.metadata().leader(partition));
            PartitionSender sender = partitions.get(partition);
            if (sender != null) {
                sender.evaluate(nowMs);
            }
        }
        List<PartitionSender> waiting = List.copyOf(leaderless);
        leaderless.clear();
        waiting.forEach(partition -> partition.evaluate(nowMs));
        if (!awaitedTopics.isEmpty()) {
            refresher.requestUpdate(nowMs);
        }
    }

    /** Stops requesting the topics that a response has lacked, unless a thread waits for them. */
    private void dropMissingTopics() {
        topics.entrySet()
                .removeIf(topic -> topic.getValue() <= refresher.refreshedAtMs()
                        && context.metadata().partitionCount(topic.getKey()) == 0
                        && !awaitedTopics.containsKey(topic.getKey()));
    }

    /** Binds the producer to the first cluster that responds. Returns false, and fails the producer, if it differs. */
    private boolean checkClusterId() {
        String seen = context.metadata().clusterId();
        if (clusterId.isEmpty()) {
            clusterId = seen;
        } else if (!clusterId.equals(seen)) {
            String message = "the brokers now belong to cluster " + seen + " instead of " + clusterId
                    + "; create a new producer to write to that cluster";
            onFatalError(new BrokerFailure(
                    Reason.REASON_WRONG_CLUSTER, Status.Code.FAILED_PRECONDITION, message, true, null, 0));
        }
        return clusterId.equals(seen);
    }

    @Override
    public String clusterId() {
        return clusterId;
    }

    private void onIdentity() {
        long nowMs = clock.nowMs();
        List<PartitionSender> waiting = List.copyOf(awaitingProducerId);
        awaitingProducerId.clear();
        waiting.forEach(partition -> partition.evaluate(nowMs));
    }

    /** Requests this topic's metadata until {@link #stopAwaitingTopic}. Thread-safe. */
    void awaitTopic(String topic) {
        awaitedTopics.merge(topic, 1, Integer::sum);
        inbox.execute(() -> {
            long nowMs = clock.nowMs();
            topics.put(topic, nowMs);
            refresher.requestUpdate(nowMs);
        });
    }

    /** Removes one waiter. The lookup continues until a broker responds, for the next send. Thread-safe. */
    void stopAwaitingTopic(String topic) {
        awaitedTopics.computeIfPresent(topic, (key, count) -> count > 1 ? count - 1 : null);
    }

    /** Creates a refresher that shares the cache but delivers to another inbox, for use while a callback runs. */
    MetadataRefresher newRefresher(Inbox responses) {
        return new MetadataRefresher(
                new UnaryCalls(controlChannels, responses),
                context.metadata(),
                context.settings().bootstrap(),
                context.settings().rebootstrap(),
                context.settings().metadataMaxAgeMs(),
                context.backoff(),
                random,
                changed -> {
                    checkClusterId();
                    inbox.execute(() -> onMetadata(changed));
                });
    }

    /** Returns the send time of the latest metadata request that got a response. Thread-safe. */
    long metadataRefreshedAtMs() {
        return refresher.refreshedAtMs();
    }

    StallLog stalls() {
        return context.stalls();
    }

    /** Thread-safe. */
    long metadataAgeMs() {
        return clock.nowMs() - refresher.refreshedAtMs();
    }

    /** Returns the last metadata failure for error messages, or null. Thread-safe. */
    @Nullable
    BrokerFailure lastMetadataFailure() {
        return refresher.lastFailure();
    }

    /** Returns the last error that affects a buffered batch, or null. Thread-safe. */
    @Nullable
    BrokerFailure lastFailure() {
        BrokerFailure failure = lastFailure;
        return failure != null ? failure : refresher.lastFailure();
    }

    /** Returns the error that stopped the producer, or null. Thread-safe. */
    @Nullable
    BrokerFailure fatalError() {
        return fatalError.get();
    }

    /** Disables lingering, so that partial batches are sent, and aborts an open transaction. */
    void beginClosing() {
        if (transactions != null) {
            transactions.beginClosing(clock.nowMs());
        }
        if (!closing) {
            closing = true;
            inbox.wake();
        }
    }

    boolean isDrained() {
        return active.stream().noneMatch(PartitionSender::hasWork)
                && accumulator.isEmpty()
                && (transactions == null || fatalError.get() != null || transactions.isDrained(clock.nowMs()));
    }

    /** Fails all current and future batches and closes the streams. */
    void abort(BrokerFailure failure) {
        brokers.values().forEach(BrokerSender::close);
        failAll(failure::toException);
        active.clear();
        context.compressionPool().ifPresent(CompressionPool::close);
        accumulator.close(failure.toException(true));
    }

    @Override
    public void failAll(SenderContext.BatchError error) {
        for (PartitionBuffer buffer : accumulator.buffers()) {
            partition(buffer).abort(error);
        }
    }

    @Override
    public void evaluateAll(long nowMs) {
        List.copyOf(active).forEach(partition -> partition.evaluate(nowMs));
    }

    /** Returns the transaction methods for application threads; null without {@code transactional.id}. */
    @Nullable
    TransactionCalls newTransactionCalls() {
        TransactionSender sender = transactions;
        return sender == null
                ? null
                : new TransactionCalls(sender.state(), context.settings().maxBlockMs(), inbox::wake, () -> {
                    BrokerFailure failure = sender.lastFailure();
                    return failure != null ? failure : lastFailure();
                });
    }

    @Override
    public ProducerIdentities.@Nullable Identity transaction() {
        return transactions == null ? null : transactions.identity();
    }

    @Override
    public boolean isCommitting() {
        return transactions != null && transactions.isFlushing();
    }

    @Override
    public void onBatchFailed(BalsaException failure) {
        if (transactions != null) {
            transactions.state().markAbortOnly(failure);
            inbox.wake();
        }
    }

    @Override
    public BrokerSender broker(String endpoint) {
        return brokers.computeIfAbsent(endpoint, key -> new BrokerSender(key, dataChannels, inbox, context));
    }

    @Override
    public void awaitLeader(PartitionSender partition) {
        // The topic may have been evicted concurrently with the append.
        topics.putIfAbsent(partition.partition().topic(), clock.nowMs());
        leaderless.add(partition);
    }

    @Override
    public void awaitIdentity(PartitionSender partition) {
        awaitingProducerId.add(partition);
    }

    @Override
    public void activate(PartitionSender partition) {
        active.add(partition);
    }

    @Override
    public void onFatalError(BrokerFailure failure) {
        fatalError.compareAndSet(null, failure);
        if (transactions != null) {
            transactions.state().failPermanently(failure);
        }
        // Threads that wait for metadata or memory must see the error now.
        context.metadata().close();
        budget.close();
    }

    @Override
    public boolean isUrgent() {
        return isFlushingOrClosing() || budget.hasWaiters();
    }

    @Override
    public long minLingerMs() {
        return isFlushingOrClosing() ? 0 : adaptiveLinger.lingerMs();
    }

    private boolean isFlushingOrClosing() {
        return closing || accumulator.isFlushing();
    }
}
