package dev.balsa.client.producer;

import dev.balsa.client.BalsaException;
import dev.balsa.client.ClientTimeoutException;
import dev.balsa.client.InterruptedClientException;
import dev.balsa.client.SerializationException;
import dev.balsa.client.TopicPartition;
import dev.balsa.client.config.ConfigException;
import dev.balsa.client.config.OptionValues;
import dev.balsa.client.net.BootstrapServers;
import dev.balsa.client.net.BrokerChannels;
import dev.balsa.client.net.BrokerFailure;
import dev.balsa.client.net.ChannelFactory;
import dev.balsa.client.net.ClientClock;
import dev.balsa.client.net.Inbox;
import dev.balsa.client.net.MetadataCache;
import dev.balsa.client.net.NettyChannelFactory;
import dev.balsa.client.net.SocketLoop;
import dev.balsa.client.serialization.Serializer;
import dev.balsa.common.record.RecordBatch;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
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
 * neither duplicates nor reordering within a partition. See {@link ProducerOptions}.
 *
 * @param <K> the key type
 * @param <V> the value type
 */
public final class BalsaProducer<K, V> implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(BalsaProducer.class);
    private static final AtomicLong COUNTER = new AtomicLong();
    private static final int MAX_INBOUND_BYTES = 4 << 20;

    private final ProducerSettings settings;
    private final ClientClock clock;
    private final Serializer<? super K> keySerializer;
    private final Serializer<? super V> valueSerializer;
    private final Optional<Partitioner> partitioner;
    private final StickyPartitioner sticky;
    private final MetadataCache metadata = new MetadataCache();
    private final Inbox inbox;
    private final ProducerMetrics metrics = new ProducerMetrics();
    private final MemoryBudget budget;
    private final BatchAccumulator accumulator;
    private final BrokerChannels dataChannels;
    private final BrokerChannels controlChannels;
    private final Sender sender;
    private final SenderThread thread;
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
                validateBootstrap(ProducerOptions.TABLE.read(options)),
                keySerializer,
                valueSerializer,
                new NettyChannelFactory(MAX_INBOUND_BYTES),
                ClientClock.SYSTEM,
                new Random());
    }

    private static OptionValues validateBootstrap(OptionValues values) {
        List<String> bootstrap = values.list(ProducerOptions.BOOTSTRAP_SERVERS);
        BootstrapServers.checkAll(ProducerOptions.BOOTSTRAP_SERVERS, bootstrap);
        BootstrapServers.requireAnyResolvable(
                ProducerOptions.BOOTSTRAP_SERVERS, bootstrap, BootstrapServers::isResolvable, LOG);
        return values;
    }

    @SuppressWarnings("unchecked") // A configured class cannot be checked against K and V.
    BalsaProducer(
            OptionValues values,
            @Nullable Serializer<? super K> keySerializer,
            @Nullable Serializer<? super V> valueSerializer,
            ChannelFactory channelFactory,
            ClientClock clock,
            RandomGenerator random) {
        values.logWarnings(LOG);
        this.settings = ProducerSettings.of(values, LOG);
        this.clock = clock;
        this.keySerializer = keySerializer != null
                ? keySerializer
                : (Serializer<? super K>) configured(values, ProducerOptions.KEY_SERIALIZER);
        this.valueSerializer = valueSerializer != null
                ? valueSerializer
                : (Serializer<? super V>) configured(values, ProducerOptions.VALUE_SERIALIZER);
        this.partitioner = values.instance(ProducerOptions.PARTITIONER_CLASS, Partitioner.class);
        // Created after all validation, because only the sender thread closes it.
        SocketLoop sockets = new SocketLoop();
        this.inbox = new Inbox(sockets);
        this.budget = new MemoryBudget(settings.bufferBytes(), inbox::wake);
        this.accumulator = new BatchAccumulator(
                new BatchSize(settings.batchBytes(), settings.maxRequestBytes()), clock, budget, metrics, inbox::wake);
        this.sticky =
                new StickyPartitioner(settings.batchBytes(), topic -> partition -> load(topic, partition), random);
        this.dataChannels = new BrokerChannels(channelFactory.servedBy(sockets));
        this.controlChannels = new BrokerChannels(channelFactory);
        String name = settings.clientId().isEmpty() ? "producer-" + COUNTER.incrementAndGet() : settings.clientId();
        this.sender = new Sender(
                settings,
                clock,
                random,
                inbox,
                dataChannels,
                controlChannels,
                metadata,
                accumulator,
                budget,
                metrics,
                name);
        this.thread = new SenderThread(name + "-sender", sender, inbox, sockets, clock, this::onSenderStopped);
        sender.warmUp();
        thread.start();
    }

    private void onSenderStopped() {
        budget.close();
        metadata.close();
        dataChannels.close();
        controlChannels.close();
    }

    private static Serializer<?> configured(OptionValues values, String option) {
        return values.instance(option, Serializer.class)
                .orElseThrow(
                        () -> new ConfigException("option " + option + " is missing, and no serializer was given"));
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

    /** Sends a record; see {@link #send(ProducerRecord, Callback)}. */
    public Future<RecordMetadata> send(ProducerRecord<K, V> record) {
        return send(record, null);
    }

    /**
     * Appends a record to its partition's batch for asynchronous sending. Blocks for up to {@code max.block.ms} while
     * metadata is missing or {@code buffer.memory} is full.
     *
     * <p>Delivery failures, including oversized records and timeouts, are reported as a {@link BalsaException} through
     * both the future and the callback.
     *
     * @throws SerializationException if the key or value cannot be serialized
     * @throws IllegalArgumentException if the partitioner returns an invalid partition
     * @throws IllegalStateException after {@link #close}
     * @throws BalsaException after a fatal error: the producer was fenced or the cluster id changed
     * @throws InterruptedClientException if the thread is interrupted while blocked
     */
    public Future<RecordMetadata> send(ProducerRecord<K, V> record, @Nullable Callback callback) {
        requireOpen();
        byte[] key = serialize(keySerializer, record.topic(), record.key(), "key");
        byte[] value = serialize(valueSerializer, record.topic(), record.value(), "value");
        Long timestampMs = record.timestampMs();
        OutgoingRecord outgoing = new OutgoingRecord(
                timestampMs == null ? clock.wallMs() : timestampMs, key, value, record.headers(), callback);
        int requested = record.partition() == null ? 0 : record.partition();
        try {
            int count = metadata.partitionCount(record.topic());
            long waitedMs = 0;
            if (count <= requested) {
                // Read the clock only on this slow path.
                long startMs = clock.nowMs();
                count = awaitPartition(record.topic(), requested);
                waitedMs = clock.nowMs() - startMs;
            }
            int partition = record.partition() == null ? choosePartition(record.topic(), outgoing, count) : requested;
            return append(record.topic(), partition, outgoing, waitedMs);
        } catch (InterruptedException e) {
            throw new InterruptedClientException("interrupted while waiting to send to " + record.topic(), e);
        } catch (ClientTimeoutException | RecordTooLargeException e) {
            metrics.recordErrors(1);
            if (callback != null) {
                callback.onCompletion(null, e);
            }
            return DeliveryFuture.failed(new TopicPartition(record.topic(), requested), e);
        }
    }

    private static <T> byte @Nullable [] serialize(
            Serializer<? super T> serializer, String topic, @Nullable T data, String description) {
        if (data == null) {
            return null;
        }
        try {
            return serializer.serialize(topic, data);
        } catch (RuntimeException e) {
            throw new SerializationException(
                    "the " + description + " of a record for " + topic + " cannot be serialised: " + e, e);
        }
    }

    private int awaitPartition(String topic, int partition) throws InterruptedException {
        int validateBootstrap = metadata.partitionCount(topic);
        if (validateBootstrap > partition) {
            return validateBootstrap;
        }
        sender.awaitTopic(topic);
        long startNanos = System.nanoTime();
        int count = metadata.awaitPartition(topic, partition, settings.maxBlockMs());
        metrics.recordMetadataWait(System.nanoTime() - startNanos);
        sender.stopAwaitingTopic(topic, metadata.partitionCount(topic) > 0);
        if (count > 0) {
            return count;
        }
        requireOpen();
        BrokerFailure failure = sender.lastMetadataFailure();
        String detail;
        if (failure != null) {
            detail = "no broker responded: " + failure.message() + "; check " + ProducerOptions.BOOTSTRAP_SERVERS;
        } else if (metadata.partitionCount(topic) > 0) {
            detail = "the topic has " + metadata.partitionCount(topic) + " partitions";
        } else {
            detail = "the cluster has no such topic; create it first";
        }
        throw new ClientTimeoutException(
                "partition " + partition + " of topic " + topic + " is not known after " + settings.maxBlockMs()
                        + " ms: " + detail,
                true);
    }

    private int choosePartition(String topic, OutgoingRecord record, int count) {
        if (partitioner.isPresent()) {
            int chosen = partitioner.get().partition(topic, record.key(), record.value(), count);
            if (chosen < 0 || chosen >= count) {
                throw new IllegalArgumentException(
                        "the partitioner chose partition " + chosen + " of topic " + topic + ", which has " + count);
            }
            return chosen;
        }
        byte[] key = record.key();
        return key != null && !settings.ignoreKeys()
                ? Murmur2.partition(key, count)
                : sticky.choose(topic, (int) Math.min(Integer.MAX_VALUE, record.reservedBytes()), count);
    }

    private Future<RecordMetadata> append(String topic, int partition, OutgoingRecord record, long waitedMs)
            throws InterruptedException {
        long neededBytes = record.reservedBytes();
        long inBatchBytes = neededBytes + RecordBatch.HEADER_BYTES;
        if (inBatchBytes > settings.maxRequestBytes()) {
            throw new RecordTooLargeException(
                    inBatchBytes, ProducerOptions.MAX_REQUEST_SIZE, settings.maxRequestBytes());
        }
        if (neededBytes > settings.bufferBytes()) {
            throw new RecordTooLargeException(neededBytes, ProducerOptions.BUFFER_MEMORY, settings.bufferBytes());
        }
        if (!budget.tryReserve(neededBytes)
                && !budget.reserve(neededBytes, Math.max(0, settings.maxBlockMs() - waitedMs))) {
            requireOpen();
            throw new BufferExhaustedException(
                    neededBytes, settings.bufferBytes(), settings.maxBlockMs(), sender.lastFailure());
        }
        return accumulator.append(topic, partition, record);
    }

    /** Returns a topic's partition count, waiting up to {@code max.block.ms} for metadata. */
    public int partitionCount(String topic) {
        requireOpen();
        try {
            return awaitPartition(topic, 0);
        } catch (InterruptedException e) {
            throw new InterruptedClientException("interrupted while waiting for metadata of " + topic, e);
        }
    }

    /**
     * Sends all buffered records immediately and blocks until all previously sent records have completed.
     *
     * @throws IllegalStateException if called from a callback, which would deadlock, or after {@link #close}
     */
    public void flush() {
        requireOpen();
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

    /**
     * Returns a snapshot of the metrics, named as in Kafka where an equivalent exists.
     *
     * <p>Totals, averages and maxima cover the producer's lifetime. Sizes are in bytes and times in milliseconds,
     * except for {@code ns} metrics and {@code metadata-age} (seconds). {@code record-duplicate-total} counts records
     * that the broker deduplicated, {@code byte-total} is measured after compression, and {@code compression-rate-avg}
     * is compressed over uncompressed size.
     *
     * <p>Cheap, thread-safe and usable after {@link #close}.
     */
    public Map<String, Double> metrics() {
        return metrics.snapshot(budget, sender.metadataAgeMs());
    }

    /** Waits up to {@code delivery.timeout.ms} for all sent records to complete, then closes. */
    @Override
    public void close() {
        close(Duration.ofMillis(settings.deliveryTimeoutMs()));
    }

    /**
     * Waits up to the timeout for sent records to complete, fails the rest and closes. Does not block if called from a
     * callback.
     */
    public void close(Duration timeout) {
        closed = true;
        long timeoutMs = thread.isCurrent() ? 0 : Math.max(0, timeout.toMillis());
        thread.close(clock.nowMs() + timeoutMs);
        if (thread.isCurrent()) {
            return;
        }
        try {
            if (!thread.join(timeoutMs + 5_000)) {
                LOG.warn("Sender thread did not stop in time; a callback may be blocked");
            }
        } catch (InterruptedException e) {
            throw new InterruptedClientException("interrupted while closing", e);
        }
    }

    private void requireOpen() {
        if (closed) {
            throw new IllegalStateException("the producer is closed");
        }
        BrokerFailure fatal = sender.fatalError();
        if (fatal != null) {
            throw fatal.toException(true);
        }
    }
}
