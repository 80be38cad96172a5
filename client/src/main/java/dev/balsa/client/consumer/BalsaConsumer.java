package dev.balsa.client.consumer;

import dev.balsa.client.BalsaException;
import dev.balsa.client.ClientTimeoutException;
import dev.balsa.client.InterruptedClientException;
import dev.balsa.client.TopicPartition;
import dev.balsa.client.config.ConfigException;
import dev.balsa.client.config.OptionValues;
import dev.balsa.client.group.MemberOptions;
import dev.balsa.client.group.Subscription;
import dev.balsa.client.net.BootstrapServers;
import dev.balsa.client.net.BrokerChannels;
import dev.balsa.client.net.ChannelFactory;
import dev.balsa.client.net.ClientClock;
import dev.balsa.client.net.Inbox;
import dev.balsa.client.net.MetadataCache;
import dev.balsa.client.net.MetadataRefresher;
import dev.balsa.client.net.NettyChannelFactory;
import dev.balsa.client.net.UnaryCalls;
import dev.balsa.client.serialization.Deserializer;
import dev.balsa.common.net.Backoff;
import java.time.Duration;
import java.util.Collection;
import java.util.ConcurrentModificationException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Consumes records, either as a member of a consumer group or from manually assigned partitions. Returns only committed
 * records, in order within each partition. See {@link ConsumerOptions}.
 *
 * <p>Not thread-safe: concurrent calls throw {@link ConcurrentModificationException}, except for {@link #wakeup} and
 * {@link #metrics}. Calls without a timeout use {@code default.api.timeout.ms}.
 *
 * @param <K> the key type
 * @param <V> the value type
 */
public final class BalsaConsumer<K, V> implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(BalsaConsumer.class);

    /** A response may exceed the requested size by one maximum-size batch. */
    private static final int MAX_INBOUND_BYTES = Fetcher.MAX_RESPONSE_BYTES + (9 << 20);

    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(30);
    private static final long LEAVE_TIMEOUT_MS = 10_000;
    private static final AtomicLong CLIENT_ID_SEQUENCE = new AtomicLong();

    /** The mutually exclusive ways of selecting partitions. */
    private enum Mode {
        NONE,
        TOPICS,
        PATTERN,
        PARTITIONS
    }

    private final ThreadGuard guard = new ThreadGuard();
    private final ConsumerMetrics metrics = new ConsumerMetrics();
    private final ConsumerSettings settings;
    private final ClientClock clock;
    private final RecordCollector<K, V> collector;
    private final BrokerChannels dataChannels;
    private final BrokerChannels controlChannels;
    private final MetadataCache metadata;
    private final Assignment assignment;
    private final ConsumerEventLoop loop;
    private final OffsetSearch search;
    private final Positions positions;
    /** Null without {@code group.id}. */
    private final @Nullable GroupSession group;

    private Mode mode = Mode.NONE;

    /**
     * Creates a consumer that uses the configured {@code key.deserializer} and {@code value.deserializer}.
     *
     * @throws ConfigException if the configuration is invalid
     */
    public BalsaConsumer(Map<?, ?> options) {
        this(options, null, null);
    }

    /**
     * Creates a consumer.
     *
     * @param keyDeserializer null to use {@code key.deserializer}
     * @param valueDeserializer null to use {@code value.deserializer}
     * @throws ConfigException if the configuration is invalid
     */
    public BalsaConsumer(
            Map<?, ?> options,
            @Nullable Deserializer<? extends K> keyDeserializer,
            @Nullable Deserializer<? extends V> valueDeserializer) {
        this(
                validateBootstrap(ConsumerOptions.TABLE.read(options)),
                keyDeserializer,
                valueDeserializer,
                new NettyChannelFactory(MAX_INBOUND_BYTES),
                ClientClock.SYSTEM,
                new Random());
    }

    private static OptionValues validateBootstrap(OptionValues values) {
        List<String> bootstrap = values.list(ConsumerOptions.BOOTSTRAP_SERVERS);
        BootstrapServers.checkAll(ConsumerOptions.BOOTSTRAP_SERVERS, bootstrap);
        BootstrapServers.requireAnyResolvable(
                ConsumerOptions.BOOTSTRAP_SERVERS, bootstrap, BootstrapServers::isResolvable, LOG);
        return values;
    }

    BalsaConsumer(
            OptionValues values,
            @Nullable Deserializer<? extends K> keyDeserializer,
            @Nullable Deserializer<? extends V> valueDeserializer,
            ChannelFactory channelFactory,
            ClientClock clock,
            RandomGenerator random) {
        values.logWarnings(LOG);
        this.clock = clock;
        this.settings = ConsumerSettings.of(values, "consumer-" + CLIENT_ID_SEQUENCE.incrementAndGet(), LOG);
        this.collector = RecordCollector.of(values, keyDeserializer, valueDeserializer);

        Inbox inbox = new Inbox();
        this.dataChannels = new BrokerChannels(channelFactory);
        this.controlChannels = new BrokerChannels(channelFactory);
        this.metadata = new MetadataCache();
        Backoff backoff = new Backoff(settings.retryBackoffMs(), settings.retryBackoffMaxMs(), random);
        MetadataRefresher refresher = new MetadataRefresher(
                new UnaryCalls(controlChannels, inbox),
                metadata,
                settings.bootstrap(),
                settings.rebootstrap(),
                settings.metadataMaxAgeMs(),
                backoff,
                random,
                changed -> {});
        ConsumerContext context = new ConsumerContext(
                settings, clock, metadata, refresher, new UnaryCalls(dataChannels, inbox), backoff, metrics);
        this.assignment = new Assignment();
        this.loop = new ConsumerEventLoop(inbox, clock, refresher, assignment);
        OffsetLookups lookups = new OffsetLookups(context);
        Fetcher fetcher = new Fetcher(context, lookups, assignment, settings.reset());
        this.search = new OffsetSearch(context, lookups, loop);
        this.positions = new Positions(context, assignment, lookups, fetcher, search, loop);
        loop.add(fetcher::step);
        MemberOptions member = settings.member();
        this.group = member == null
                ? null
                : GroupSession.of(
                        member,
                        context,
                        new GroupSession.Network(
                                controlChannels,
                                inbox,
                                random,
                                () -> UUID.randomUUID().toString()),
                        assignment,
                        fetcher,
                        loop);
        // Must run after the fetcher, which starts lookups.
        loop.add(lookups::step);
    }

    /** Subscribes without a listener; see {@link #subscribe(Collection, ConsumerRebalanceListener)}. */
    public void subscribe(Collection<String> topics) {
        subscribe(topics, null);
    }

    /**
     * Replaces the subscription. The consumer joins its group on the next poll, without stopping other members. Topics
     * need not exist yet. An empty collection is equivalent to {@link #unsubscribe}.
     *
     * @throws IllegalStateException if a manual assignment or pattern subscription is active
     * @throws InvalidGroupIdException if {@code group.id} is not set
     */
    public void subscribe(Collection<String> topics, @Nullable ConsumerRebalanceListener listener) {
        run(() -> {
            if (topics.stream().anyMatch(String::isBlank)) {
                throw new IllegalArgumentException("a topic's name must not be blank");
            }
            GroupSession session = requireGroup("subscribe");
            if (topics.isEmpty()) {
                releaseAll(CLOSE_TIMEOUT);
                return;
            }
            enterMode(Mode.TOPICS);
            session.rebalancer().subscribe(new Subscription(Set.copyOf(topics), ""), listener);
        });
    }

    /** Subscribes without a listener; see {@link #subscribe(Pattern, ConsumerRebalanceListener)}. */
    public void subscribe(Pattern pattern) {
        subscribe(pattern, null);
    }

    /**
     * Subscribes to all current and future non-internal topics whose full name matches. The coordinator evaluates the
     * pattern with RE2, so backreferences and lookaround are unsupported. Only the {@link Pattern#CASE_INSENSITIVE}
     * flag is honored.
     *
     * @throws IllegalStateException if a manual assignment or topic subscription is active
     * @throws InvalidGroupIdException if {@code group.id} is not set
     */
    public void subscribe(Pattern pattern, @Nullable ConsumerRebalanceListener listener) {
        run(() -> {
            if (pattern.pattern().isEmpty()) {
                throw new IllegalArgumentException("the pattern is empty");
            }
            GroupSession session = requireGroup("subscribe");
            enterMode(Mode.PATTERN);
            boolean ignoreCase = (pattern.flags() & Pattern.CASE_INSENSITIVE) != 0;
            session.rebalancer()
                    .subscribe(new Subscription(Set.of(), (ignoreCase ? "(?i)" : "") + pattern.pattern()), listener);
        });
    }

    /** Returns the topics subscribed to by name. */
    public Set<String> subscription() {
        return get(() -> group == null ? Set.of() : group.rebalancer().topics());
    }

    /**
     * Replaces the manual assignment, without joining a group. Retained partitions keep their positions. New ones start
     * at the offset committed for {@code group.id}, if any, and otherwise follow {@code auto.offset.reset}.
     *
     * @throws IllegalStateException if a subscription is active; call {@link #unsubscribe} first
     */
    public void assign(Collection<TopicPartition> partitions) {
        run(() -> {
            if (partitions.isEmpty()) {
                releaseAll(CLOSE_TIMEOUT);
                return;
            }
            enterMode(Mode.PARTITIONS);
            replaceAssignment(partitions);
        });
    }

    private void replaceAssignment(Collection<TopicPartition> partitions) {
        Set<TopicPartition> requested = Set.copyOf(partitions);
        List<AssignedPartition> removed = assignment.all().stream()
                .filter(partition -> !requested.contains(partition.partition()))
                .toList();
        if (group != null) {
            group.autoCommit().commitBeforeRevoke(removed, settings.apiTimeoutMs());
        }
        removed.forEach(positions::drop);
        for (TopicPartition partition : partitions) {
            if (assignment.find(partition) == null) {
                assignment.add(positions.initialize(partition, group != null));
            }
        }
    }

    /** @throws IllegalStateException if another mode is active */
    private void enterMode(Mode requested) {
        if (mode != Mode.NONE && mode != requested) {
            throw new IllegalStateException(
                    "topic subscription, pattern subscription and manual assignment are mutually exclusive; "
                            + "call unsubscribe() first");
        }
        mode = requested;
    }

    public Set<TopicPartition> assignment() {
        return get(() -> Set.copyOf(assignment.keys()));
    }

    /**
     * Clears the subscription or assignment and leaves the group, even as a static member. Commits first if {@code
     * enable.auto.commit} is set.
     */
    public void unsubscribe() {
        run(() -> releaseAll(Duration.ofMillis(settings.apiTimeoutMs())));
    }

    /** Waits up to the timeout for commits, then leaves the group and clears the assignment. */
    private void releaseAll(Duration timeout) {
        try {
            if (group != null) {
                group.commitBeforeLeaving(loop, assignment, timeout);
                group.rebalancer().leave("unsubscribed by the application", false, LEAVE_TIMEOUT_MS);
            }
        } finally {
            mode = Mode.NONE;
            List.copyOf(assignment.all()).forEach(positions::drop);
        }
    }

    /**
     * Returns up to {@code max.poll.records} records, waiting up to the timeout if none are buffered. Rebalance
     * listeners and commit callbacks run first.
     *
     * @throws WakeupException if {@link #wakeup} was called
     * @throws NoOffsetForPartitionException if there is no committed offset and {@code auto.offset.reset} is {@code
     *     none}
     * @throws OffsetOutOfRangeException if the position is not in the log and {@code auto.offset.reset} is {@code none}
     * @throws FencedInstanceIdException if another process has joined with this {@code group.instance.id}
     * @throws BalsaException on a non-retriable fetch or membership error; earlier polls have returned the preceding
     *     records
     * @throws IllegalStateException if there is no subscription or assignment, or if called from a listener
     */
    public ConsumerRecords<K, V> poll(Duration timeout) {
        return get(() -> {
            if (mode == Mode.NONE) {
                throw new IllegalStateException(
                        "nothing is assigned or subscribed to; call subscribe() or assign() first");
            }
            metrics.onPollStart(clock.nowMs());
            if (group != null) {
                group.rebalancer().onPollStart();
            }
            int returned = 0;
            try {
                ConsumerRecords<K, V> records = new ConsumerRecords<>(collect(timeout));
                returned = records.count();
                return records;
            } finally {
                // Prefetch while the application processes these records.
                sendPending();
                if (group != null) {
                    group.rebalancer().onPollEnd();
                }
                metrics.onPollEnd(returned, assignment.all().size(), largestLag());
            }
        });
    }

    private Map<TopicPartition, List<ConsumerRecord<K, V>>> collect(Duration timeout) {
        Map<TopicPartition, List<ConsumerRecord<K, V>>> records = new LinkedHashMap<>();
        loop.await(timeout, () -> {
            if (!prepareToRead()) {
                return false;
            }
            records.putAll(collector.collect(assignment.all()));
            if (records.isEmpty()) {
                assignment.all().forEach(AssignedPartition::throwFailure);
            }
            return !records.isEmpty();
        });
        return records;
    }

    /** Runs commit callbacks, auto-commit and rebalancing. Returns whether poll may return records. */
    private boolean prepareToRead() {
        if (group == null) {
            return true;
        }
        group.committer().invokeCallbacks();
        // Must precede any change to positions or the assignment.
        group.autoCommit().step(clock.nowMs());
        group.rebalancer().step();
        return group.rebalancer().mayRead();
    }

    /** Sends pending requests without blocking. */
    private void sendPending() {
        long nowMs = clock.nowMs();
        // A second pass sends the requests queued by the first.
        if (loop.step(nowMs) <= nowMs) {
            loop.step(nowMs);
        }
    }

    private long largestLag() {
        long largest = 0;
        for (AssignedPartition partition : assignment.all()) {
            largest = Math.max(largest, partition.lag().orElse(0));
        }
        return largest;
    }

    /** Commits all positions: everything that poll has returned; see {@link #commitSync(Map, Duration)}. */
    public void commitSync() {
        commitSync(Duration.ofMillis(settings.apiTimeoutMs()));
    }

    /** Commits all positions; see {@link #commitSync(Map, Duration)}. */
    public void commitSync(Duration timeout) {
        run(() -> requireGroup("commit").committer().commit(Assignment.consumed(assignment.all()), timeout));
    }

    /** Commits these offsets; see {@link #commitSync(Map, Duration)}. */
    public void commitSync(Map<TopicPartition, OffsetAndMetadata> offsets) {
        commitSync(offsets, Duration.ofMillis(settings.apiTimeoutMs()));
    }

    /**
     * Commits offsets and blocks until they are durable on a majority of the coordinator's replicas, retrying until the
     * timeout. Callbacks of earlier commits run before it returns.
     *
     * @param offsets the offset of the next record to read, per partition
     * @throws CommitFailedException if this consumer has lost its membership or a partition; not retriable
     * @throws FencedInstanceIdException if another process has joined with this {@code group.instance.id}
     * @throws ClientTimeoutException on timeout; the commit may still have succeeded
     * @throws InvalidGroupIdException if {@code group.id} is not set
     * @throws WakeupException if {@link #wakeup} was called; the commit is not cancelled
     */
    public void commitSync(Map<TopicPartition, OffsetAndMetadata> offsets, Duration timeout) {
        run(() -> requireGroup("commit").committer().commit(offsets, timeout));
    }

    /** Commits all positions asynchronously, ignoring the result. */
    public void commitAsync() {
        commitAsync(null);
    }

    /** Commits all positions asynchronously; see {@link #commitAsync(Map, OffsetCommitCallback)}. */
    public void commitAsync(@Nullable OffsetCommitCallback callback) {
        run(() -> commitInBackground(Assignment.consumed(assignment.all()), callback));
    }

    /**
     * Commits offsets asynchronously. Failures are not retried, since a later commit may have succeeded.
     *
     * @throws InvalidGroupIdException if {@code group.id} is not set
     */
    public void commitAsync(Map<TopicPartition, OffsetAndMetadata> offsets, @Nullable OffsetCommitCallback callback) {
        run(() -> commitInBackground(offsets, callback));
    }

    private void commitInBackground(
            Map<TopicPartition, OffsetAndMetadata> offsets, @Nullable OffsetCommitCallback callback) {
        requireGroup("commit").committer().submit(offsets, callback, false, settings.requestTimeoutMs());
        sendPending();
    }

    /** Returns the committed offsets; see {@link #committed(Set, Duration)}. */
    public Map<TopicPartition, @Nullable OffsetAndMetadata> committed(Set<TopicPartition> partitions) {
        return committed(partitions, Duration.ofMillis(settings.apiTimeoutMs()));
    }

    /**
     * Returns the committed offsets, with null for partitions that have none. Reflects all acknowledged commits.
     *
     * @throws InvalidGroupIdException if {@code group.id} is not set
     * @throws ClientTimeoutException on timeout
     */
    public Map<TopicPartition, @Nullable OffsetAndMetadata> committed(
            Set<TopicPartition> partitions, Duration timeout) {
        return get(() -> requireGroup("committed offsets").committed().find(partitions, timeout));
    }

    /**
     * Sets the offset of the next record to return.
     *
     * @throws IllegalArgumentException if the offset is negative
     * @throws IllegalStateException if the partition is not assigned
     */
    public void seek(TopicPartition partition, long offset) {
        run(() -> positions.seek(assignment.get(partition), offset));
    }

    /** Sets the offset of the next record to return, ignoring the metadata. */
    public void seek(TopicPartition partition, OffsetAndMetadata offset) {
        seek(partition, offset.offset());
    }

    /**
     * Seeks to the log start offset, resolved lazily by the next poll. An empty collection means all assigned
     * partitions.
     */
    public void seekToBeginning(Collection<TopicPartition> partitions) {
        run(() -> positions.seek(partitions, new OffsetQuery.Earliest()));
    }

    /** Seeks to the end offset, resolved lazily by the next poll. An empty collection means all assigned partitions. */
    public void seekToEnd(Collection<TopicPartition> partitions) {
        run(() -> positions.seek(partitions, new OffsetQuery.Latest()));
    }

    /** Returns the offset of the next record to be polled, blocking until it is known. */
    public long position(TopicPartition partition) {
        return position(partition, Duration.ofMillis(settings.apiTimeoutMs()));
    }

    /**
     * Returns the offset of the next record to be polled.
     *
     * @throws IllegalStateException if the partition is not assigned
     * @throws ClientTimeoutException on timeout
     */
    public long position(TopicPartition partition, Duration timeout) {
        return get(() -> positions.await(assignment.get(partition), timeout));
    }

    /**
     * Returns an assigned partition's lag in records as of the last fetch response; empty before the first. For a whole
     * group, see {@code balsa group lag}.
     */
    public OptionalLong currentLag(TopicPartition partition) {
        return get(() -> assignment.get(partition).lag());
    }

    /** Returns the log start offset of each partition. */
    public Map<TopicPartition, Long> beginningOffsets(Collection<TopicPartition> partitions) {
        return beginningOffsets(partitions, Duration.ofMillis(settings.apiTimeoutMs()));
    }

    /** Returns the log start offset of each partition. */
    public Map<TopicPartition, Long> beginningOffsets(Collection<TopicPartition> partitions, Duration timeout) {
        return get(() -> search.find(all(partitions, new OffsetQuery.Earliest()), timeout));
    }

    /** Returns the high watermark of each partition: the offset after its last committed record. */
    public Map<TopicPartition, Long> endOffsets(Collection<TopicPartition> partitions) {
        return endOffsets(partitions, Duration.ofMillis(settings.apiTimeoutMs()));
    }

    /** Returns the high watermark of each partition: the offset after its last committed record. */
    public Map<TopicPartition, Long> endOffsets(Collection<TopicPartition> partitions, Duration timeout) {
        return get(() -> search.find(all(partitions, new OffsetQuery.Latest()), timeout));
    }

    private static Map<TopicPartition, OffsetQuery> all(Collection<TopicPartition> partitions, OffsetQuery query) {
        return Set.copyOf(partitions).stream().collect(Collectors.toMap(Function.identity(), partition -> query));
    }

    /** Looks up offsets by timestamp; see {@link #offsetsForTimes(Map, Duration)}. */
    public Map<TopicPartition, @Nullable OffsetAndTimestamp> offsetsForTimes(Map<TopicPartition, Long> timestampsMs) {
        return offsetsForTimes(timestampsMs, Duration.ofMillis(settings.apiTimeoutMs()));
    }

    /**
     * Finds the first record at or after the given timestamp in each partition.
     *
     * @param timestampsMs non-negative epoch milliseconds
     * @return a map with null for partitions without such a record
     */
    public Map<TopicPartition, @Nullable OffsetAndTimestamp> offsetsForTimes(
            Map<TopicPartition, Long> timestampsMs, Duration timeout) {
        return get(() -> search.findTimes(timestampsMs, timeout));
    }

    /** Suspends consumption of these partitions until {@link #resume}. Buffered records are kept. */
    public void pause(Collection<TopicPartition> partitions) {
        run(() -> partitions.forEach(partition -> assignment.get(partition).paused(true)));
    }

    public void resume(Collection<TopicPartition> partitions) {
        run(() -> partitions.forEach(partition -> assignment.get(partition).paused(false)));
    }

    public Set<TopicPartition> paused() {
        return get(() -> assignment.all().stream()
                .filter(AssignedPartition::isPaused)
                .map(AssignedPartition::partition)
                .collect(Collectors.toSet()));
    }

    /**
     * Returns this consumer's identity in its group.
     *
     * @throws InvalidGroupIdException if {@code group.id} is not set
     */
    public ConsumerGroupMetadata groupMetadata() {
        return get(() -> requireGroup("group metadata").metadata());
    }

    /**
     * Returns a snapshot of the metrics, named as in Kafka where an equivalent exists. Totals, averages and maxima
     * cover the consumer's lifetime, except {@code records-lag-max}, the largest current partition lag. Times are in
     * milliseconds, sizes in bytes.
     *
     * <p>Cheap, thread-safe and usable after {@link #close}.
     */
    public Map<String, Double> metrics() {
        return metrics.snapshot(clock.nowMs());
    }

    /** Aborts the current or next blocking call with {@link WakeupException}. Thread-safe. */
    public void wakeup() {
        loop.wakeup();
    }

    /** Closes within 30 s; see {@link #close(Duration)}. */
    @Override
    public void close() {
        close(CLOSE_TIMEOUT);
    }

    /**
     * Closes the consumer: auto-commits if enabled, completes in-flight commits and their callbacks, revokes the
     * partitions and leaves the group. A static member keeps its partitions for the session timeout. Work unfinished at
     * the timeout is abandoned. Idempotent.
     *
     * @throws InterruptedClientException if the thread is interrupted; the consumer is still closed
     */
    public void close(Duration timeout) {
        guard.acquireEvenIfClosed();
        try {
            if (!guard.close()) {
                shutDown(ConsumerEventLoop.millis(timeout));
            }
        } finally {
            guard.release();
        }
    }

    private void shutDown(long timeoutMs) {
        long deadlineMs = clock.nowMs() + timeoutMs;
        try {
            if (group != null) {
                leave(group, deadlineMs);
            }
        } finally {
            metadata.close();
            dataChannels.close();
            controlChannels.close();
        }
    }

    private void leave(GroupSession session, long deadlineMs) {
        try {
            session.commitBeforeLeaving(loop, assignment, Duration.ofMillis(deadlineMs - clock.nowMs()));
        } finally {
            session.rebalancer().leave("closed by the application", true, Math.max(1, remainingMs(deadlineMs)));
            session.rebalancer().awaitLeft(remainingMs(deadlineMs));
        }
    }

    private long remainingMs(long deadlineMs) {
        return Math.max(0, deadlineMs - clock.nowMs());
    }

    private GroupSession requireGroup(String operation) {
        if (group == null) {
            throw new InvalidGroupIdException(operation + " needs a group: set option " + ConsumerOptions.GROUP_ID
                    + " when creating the consumer");
        }
        return group;
    }

    private void run(Runnable call) {
        guard.acquire();
        try {
            call.run();
        } finally {
            guard.release();
        }
    }

    private <T> T get(Supplier<T> call) {
        guard.acquire();
        try {
            return call.get();
        } finally {
            guard.release();
        }
    }
}
