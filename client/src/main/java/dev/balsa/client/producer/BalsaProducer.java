package dev.balsa.client.producer;

import dev.balsa.client.BalsaException;
import dev.balsa.client.ClientTimeoutException;
import dev.balsa.client.InterruptedClientException;
import dev.balsa.client.PartitionInfo;
import dev.balsa.client.RecordTooLargeException;
import dev.balsa.client.TopicPartition;
import dev.balsa.client.config.ConfigException;
import dev.balsa.client.config.OptionValues;
import dev.balsa.client.consumer.ConsumerGroupMetadata;
import dev.balsa.client.consumer.OffsetAndMetadata;
import dev.balsa.client.net.BootstrapServers;
import dev.balsa.client.net.BrokerFailure;
import dev.balsa.client.net.ChannelFactory;
import dev.balsa.client.net.ClientClock;
import dev.balsa.client.net.ClientNetwork;
import dev.balsa.client.net.ClientSecurity;
import dev.balsa.client.net.Inbox;
import dev.balsa.client.net.MetadataCache;
import dev.balsa.client.net.NettyChannelFactory;
import dev.balsa.client.net.SocketLoop;
import dev.balsa.client.net.Timeouts;
import dev.balsa.client.producer.TransactionState.Operation;
import dev.balsa.client.serialization.Serializer;
import dev.balsa.common.record.Murmur2;
import dev.balsa.common.record.RecordBatch;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicLong;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Publishes records. Thread-safe, and most efficient when shared.
 *
 * <p>By default a record is acknowledged once it is durable on a majority of the partition's voters, and retries cause
 * neither duplicates nor reordering within a partition. See {@link ProducerConfig}.
 *
 * @param <K> the key type
 * @param <V> the value type
 */
public final class BalsaProducer<K, V> implements Producer<K, V> {
    private static final Logger LOG = LoggerFactory.getLogger(BalsaProducer.class);
    private static final AtomicLong COUNTER = new AtomicLong();
    private static final int MAX_INBOUND_BYTES = 4 << 20;
    private static final long STOP_GRACE_MS = 5_000;

    private final ProducerSettings settings;
    private final ClientClock clock;
    private final ProducerPlugins<K, V> plugins;
    private final TopicLookup topics;
    private final StickyPartitioner sticky;
    private final MetadataCache metadata = new MetadataCache();
    private final Inbox inbox;
    private final ProducerMetrics metrics = new ProducerMetrics();
    private final MemoryBudget budget;
    private final BatchAccumulator accumulator;
    private final ClientNetwork network;
    private final Sender sender;
    private final SenderThread thread;
    private final ConditionalAppends appends;
    /** Null without {@code transactional.id}. */
    private final @Nullable TransactionCalls transactions;

    private volatile boolean closed;

    /**
     * Creates a producer that uses the configured {@code key.serializer} and {@code value.serializer}.
     *
     * @throws ConfigException if the configuration is invalid
     */
    public BalsaProducer(Map<?, ?> options) {
        this(options, null, null);
    }

    /**
     * Creates a producer.
     *
     * @param keySerializer null to use {@code key.serializer}
     * @param valueSerializer null to use {@code value.serializer}
     * @throws ConfigException if the configuration is invalid
     */
    public BalsaProducer(
            Map<?, ?> options,
            @Nullable Serializer<? super K> keySerializer,
            @Nullable Serializer<? super V> valueSerializer) {
        this(
                validateBootstrap(ProducerConfig.TABLE.read(options)),
                keySerializer,
                valueSerializer,
                new NettyChannelFactory(
                        MAX_INBOUND_BYTES, ClientSecurity.of(options), options.get(ProducerConfig.CLIENT_ID_CONFIG)),
                ClientClock.SYSTEM,
                new Random());
    }

    private static OptionValues validateBootstrap(OptionValues values) {
        List<String> bootstrap = values.list(ProducerConfig.BOOTSTRAP_SERVERS_CONFIG);
        BootstrapServers.checkAll(ProducerConfig.BOOTSTRAP_SERVERS_CONFIG, bootstrap);
        BootstrapServers.requireAnyResolvable(
                ProducerConfig.BOOTSTRAP_SERVERS_CONFIG, bootstrap, BootstrapServers::isResolvable, LOG);
        return values;
    }

    BalsaProducer(
            OptionValues values,
            @Nullable Serializer<? super K> keySerializer,
            @Nullable Serializer<? super V> valueSerializer,
            ChannelFactory channelFactory,
            ClientClock clock,
            RandomGenerator random) {
        this.settings = ProducerSettings.of(values, LOG);
        this.clock = clock;
        this.plugins = new ProducerPlugins<>(values, keySerializer, valueSerializer);
        values.logWarnings(LOG);
        // Created after all validation, because only the sender thread closes it.
        SocketLoop sockets = new SocketLoop();
        this.inbox = new Inbox(sockets);
        this.budget = new MemoryBudget(settings.bufferBytes(), inbox::wake);
        this.accumulator = new BatchAccumulator(
                new BatchSize(settings.batchBytes(), settings.maxRequestBytes()), clock, budget, metrics, inbox::wake);
        this.sticky =
                new StickyPartitioner(settings.batchBytes(), topic -> partition -> load(topic, partition), random);
        this.network = ClientNetwork.of(values, channelFactory, clock, inbox);
        String name = settings.clientId().isEmpty() ? "producer-" + COUNTER.incrementAndGet() : settings.clientId();
        this.sender = new Sender(
                settings,
                clock,
                random,
                inbox,
                network.newChannels(sockets),
                network.newChannels(),
                metadata,
                accumulator,
                budget,
                metrics,
                name);
        this.transactions = sender.newTransactionCalls();
        this.thread = new SenderThread(name + "-sender", sender, inbox, sockets, clock, this::onSenderStopped);
        this.topics = new TopicLookup(sender, metadata, clock, metrics, settings.maxBlockMs());
        this.appends = new ConditionalAppends(settings, sender, metadata, network.newChannels(), clock, random);
        accumulator.completedBy(thread.thread());
        thread.start();
    }

    private void onSenderStopped() {
        budget.close();
        metadata.close();
        network.close();
        appends.close();
    }

    private long load(String topic, int partition) {
        TopicPartition key = new TopicPartition(topic, partition);
        long timeoutMs = settings.availabilityTimeoutMs();
        if (metadata.leader(key) == null
                || (timeoutMs > 0
                        && clock.nowMs() - timeoutMs - settings.lingerMs() > accumulator.unsentSinceMs(key))) {
            return -1;
        }
        return settings.adaptive() ? accumulator.queuedBytes(key) : 0;
    }

    @Override
    public Future<RecordMetadata> send(ProducerRecord<K, V> record, @Nullable Callback callback) {
        requireOpen();
        long transaction = transactions == null ? 0 : transactions.state().requireWritable("send");
        String topic = record.topic();
        OutgoingRecord outgoing = serialize(record, callback);
        Integer requested = record.partition();
        int partition = requested == null ? RecordMetadata.UNKNOWN_PARTITION : requested;
        try {
            int count = metadata.partitionCount(topic);
            long waitedMs = 0;
            if (count <= Math.max(0, partition)) {
                // Read the clock only on this slow path.
                long startMs = clock.nowMs();
                count = awaitPartition(topic, Math.max(0, partition));
                waitedMs = clock.nowMs() - startMs;
            }
            if (requested == null) {
                partition = choosePartition(record, outgoing, count);
            }
            record.headers().setReadOnly();
            reserve(outgoing, waitedMs);
            return transactions == null
                    ? accumulator.append(topic, partition, outgoing)
                    : accumulate(transactions.state(), transaction, topic, partition, outgoing);
        } catch (InterruptedException e) {
            throw new InterruptedClientException("interrupted while waiting to send to " + topic, e);
        } catch (BalsaException e) {
            // Close and fatal errors end a wait early, and take precedence over its result.
            requireOpen();
            metrics.recordErrors(1);
            if (transactions != null) {
                transactions.state().onRejected(transaction, e);
            }
            return DeliveryFuture.rejected(RecordMetadata.ofFailure(topic, partition), e, callback);
        }
    }

    @Override
    public long append(String topic, int partition, List<ProducerRecord<K, V>> records, long expectedEndOffset) {
        requireOpen();
        if (transactions != null || thread.isCurrent()) {
            throw new IllegalStateException("append() is not available in a callback or with transactional.id");
        }
        if (records.isEmpty() || partition < 0 || expectedEndOffset < 0) {
            throw new IllegalArgumentException("an append needs a record, and a partition and offset of at least 0");
        }
        TopicPartition target = new TopicPartition(topic, partition);
        List<OutgoingRecord> outgoing = new ArrayList<>();
        for (ProducerRecord<K, V> record : records) {
            if (!record.topic().equals(topic)
                    || Objects.requireNonNullElse(record.partition(), partition) != partition) {
                throw new IllegalArgumentException("a record of an append to " + target + " names another partition");
            }
            outgoing.add(serialize(record, null));
        }
        try {
            if (metadata.partitionCount(topic) <= partition) {
                awaitPartition(topic, partition);
            }
            return appends.append(target, outgoing, expectedEndOffset);
        } catch (InterruptedException e) {
            throw new InterruptedClientException(
                    "interrupted in an append to " + target + ", which may still succeed", e);
        }
    }

    private OutgoingRecord serialize(ProducerRecord<K, V> record, @Nullable Callback callback) {
        byte[] key = plugins.serializeKey(record);
        byte[] value = plugins.serializeValue(record);
        Long timestampMs = record.timestamp();
        return new OutgoingRecord(
                timestampMs == null ? clock.wallMs() : timestampMs,
                key,
                value,
                record.headers().toList(),
                callback);
    }

    private int awaitPartition(String topic, int partition) throws InterruptedException {
        return topics.await(topic, partition, thread.isCurrent());
    }

    private int choosePartition(ProducerRecord<K, V> original, OutgoingRecord record, int count) {
        String topic = original.topic();
        byte[] key = record.key();
        Partitioner partitioner = plugins.partitioner();
        if (partitioner != null) {
            int chosen = partitioner.partition(topic, original.key(), key, original.value(), record.value(), metadata);
            if (chosen < 0 || chosen >= Math.max(count, metadata.partitionCount(topic))) {
                throw new IllegalArgumentException(
                        "the partitioner chose partition " + chosen + " of topic " + topic + ", which has " + count);
            }
            return chosen;
        }
        return key != null && !settings.ignoreKeys()
                ? Murmur2.partition(key, count)
                : sticky.choose(topic, (int) Math.min(Integer.MAX_VALUE, record.reservedBytes()), count);
    }

    private DeliveryFuture accumulate(
            TransactionState state, long transaction, String topic, int partition, OutgoingRecord record) {
        try {
            return state.append(transaction, () -> accumulator.append(topic, partition, record));
        } catch (BalsaException | IllegalStateException e) {
            budget.release(record.reservedBytes());
            throw e;
        }
    }

    private void reserve(OutgoingRecord record, long waitedMs) throws InterruptedException {
        long neededBytes = record.reservedBytes();
        checkSize(
                neededBytes + RecordBatch.HEADER_BYTES,
                ProducerConfig.MAX_REQUEST_SIZE_CONFIG,
                settings.maxRequestBytes());
        checkSize(neededBytes, ProducerConfig.BUFFER_MEMORY_CONFIG, settings.bufferBytes());
        if (!budget.tryReserve(neededBytes)) {
            awaitMemory(neededBytes, waitedMs);
        }
    }

    private static void checkSize(long sizeBytes, String option, long limitBytes) {
        if (sizeBytes > limitBytes) {
            throw new RecordTooLargeException(
                    "the record takes " + sizeBytes + " bytes, " + option + " allows " + limitBytes, true);
        }
    }

    private void awaitMemory(long bytes, long waitedMs) throws InterruptedException {
        if (thread.isCurrent()) {
            // Only this thread frees memory, so it must neither wait nor queue behind the threads that do.
            if (!budget.take(bytes)) {
                throw new BufferExhaustedException(bytes, settings.bufferBytes());
            }
        } else if (!budget.reserve(bytes, Math.max(0, settings.maxBlockMs() - waitedMs))) {
            throw new BufferExhaustedException(
                    bytes, settings.bufferBytes(), settings.maxBlockMs(), sender.lastFailure());
        }
    }

    @Override
    public void initTransactions() {
        transactions(Operation.INIT.method()).run(Operation.INIT);
    }

    @Override
    public void beginTransaction() {
        transactions("beginTransaction").state().begin();
    }

    @Override
    public void sendOffsetsToTransaction(
            Map<TopicPartition, OffsetAndMetadata> offsets, ConsumerGroupMetadata groupMetadata) {
        transactions("sendOffsetsToTransaction").sendOffsets(offsets, groupMetadata);
    }

    @Override
    public void commitTransaction() {
        transactions(Operation.COMMIT.method()).run(Operation.COMMIT);
    }

    @Override
    public void abortTransaction() {
        transactions(Operation.ABORT.method()).run(Operation.ABORT);
    }

    private TransactionCalls transactions(String method) {
        if (transactions == null) {
            throw new IllegalStateException(method + "() needs the option " + ProducerConfig.TRANSACTIONAL_ID_CONFIG);
        }
        if (thread.isCurrent()) {
            throw new IllegalStateException(method + "() must not be called from a callback: it would deadlock");
        }
        // The state reports a fatal error, since only it knows whether a commit may have taken effect.
        requireNotClosed();
        return transactions;
    }

    @Override
    public List<PartitionInfo> partitionsFor(String topic) {
        partitionCount(topic);
        return metadata.partitionsForTopic(topic);
    }

    /** Returns the size of {@link #partitionsFor}. */
    public int partitionCount(String topic) {
        requireOpen();
        int count = metadata.partitionCount(topic);
        try {
            return count > 0 ? count : awaitPartition(topic, 0);
        } catch (InterruptedException e) {
            throw new InterruptedClientException("interrupted while waiting for metadata of " + topic, e);
        } catch (ClientTimeoutException e) {
            requireOpen();
            throw e;
        }
    }

    @Override
    public void flush() {
        if (thread.isCurrent()) {
            throw new IllegalStateException("flush() must not be called from a callback: it would deadlock");
        }
        long startNanos = System.nanoTime();
        accumulator.beginFlush();
        try {
            List<BatchOutcome> unfinished = accumulator.unfinished();
            inbox.wake();
            for (BatchOutcome outcome : unfinished) {
                outcome.awaitAll();
            }
        } catch (InterruptedException e) {
            throw new InterruptedClientException("interrupted while flushing", e);
        } finally {
            accumulator.endFlush();
            metrics.recordFlush(System.nanoTime() - startNanos);
        }
    }

    @Override
    public Map<String, Double> metrics() {
        return metrics.snapshot(budget, sender.metadataAgeMs());
    }

    @Override
    public void close() {
        close(Duration.ofMillis(Timeouts.FOREVER_MS));
    }

    @Override
    public void close(Duration timeout) {
        long timeoutMs = Timeouts.toMillis(timeout);
        closed = true;
        thread.close(clock.nowMs() + (thread.isCurrent() ? 0 : timeoutMs));
        try {
            if (!thread.isCurrent() && !thread.join(timeoutMs + STOP_GRACE_MS)) {
                LOG.warn("Sender thread did not stop in time; a callback may be blocked");
            }
        } catch (InterruptedException e) {
            throw new InterruptedClientException("interrupted while closing", e);
        } finally {
            plugins.close();
        }
    }

    private void requireNotClosed() {
        if (closed) {
            throw new IllegalStateException("the producer is closed");
        }
    }

    private void requireOpen() {
        requireNotClosed();
        BrokerFailure fatal = sender.fatalError();
        if (fatal != null) {
            throw fatal.toException(true);
        }
    }
}
