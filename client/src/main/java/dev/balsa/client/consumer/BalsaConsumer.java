package dev.balsa.client.consumer;

import dev.balsa.client.TopicPartition;
import dev.balsa.client.config.ConfigException;
import dev.balsa.client.config.OptionValues;
import dev.balsa.client.consumer.CloseOptions.GroupMembershipOperation;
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
 * records, in order within each partition. See {@link ConsumerConfig}.
 *
 * <p>Not thread-safe: concurrent calls throw {@link ConcurrentModificationException}, except for {@link #wakeup} and
 * {@link #metrics}. Calls without a timeout use {@code default.api.timeout.ms}.
 *
 * @param <K> the key type
 * @param <V> the value type
 */
public final class BalsaConsumer<K, V> implements Consumer<K, V> {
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
                validateBootstrap(ConsumerConfig.TABLE.read(options)),
                keyDeserializer,
                valueDeserializer,
                new NettyChannelFactory(MAX_INBOUND_BYTES),
                ClientClock.SYSTEM,
                new Random());
    }

    private static OptionValues validateBootstrap(OptionValues values) {
        List<String> bootstrap = values.list(ConsumerConfig.BOOTSTRAP_SERVERS_CONFIG);
        BootstrapServers.checkAll(ConsumerConfig.BOOTSTRAP_SERVERS_CONFIG, bootstrap);
        BootstrapServers.requireAnyResolvable(
                ConsumerConfig.BOOTSTRAP_SERVERS_CONFIG, bootstrap, BootstrapServers::isResolvable, LOG);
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

    @Override
    public void subscribe(Collection<String> topics) {
        subscribe(topics, null);
    }

    @Override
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

    @Override
    public void subscribe(Pattern pattern) {
        subscribe(pattern, null);
    }

    @Override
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

    @Override
    public void subscribe(SubscriptionPattern pattern) {
        subscribe(pattern, null);
    }

    @Override
    public void subscribe(SubscriptionPattern pattern, @Nullable ConsumerRebalanceListener listener) {
        run(() -> {
            GroupSession session = requireGroup("subscribe");
            enterMode(Mode.PATTERN);
            session.rebalancer().subscribe(new Subscription(Set.of(), pattern.pattern()), listener);
        });
    }

    @Override
    public Set<String> subscription() {
        return get(() -> group == null ? Set.of() : group.rebalancer().topics());
    }

    @Override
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

    @Override
    public Set<TopicPartition> assignment() {
        return get(() -> Set.copyOf(assignment.keys()));
    }

    @Override
    public void unsubscribe() {
        run(() -> releaseAll(Duration.ofMillis(settings.apiTimeoutMs())));
    }

    /** Waits up to the timeout for commits, then leaves the group and clears the assignment. */
    private void releaseAll(Duration timeout) {
        try {
            if (group != null) {
                group.commitBeforeLeaving(loop, assignment, timeout);
                group.rebalancer()
                        .leave(
                                "unsubscribed by the application",
                                GroupMembershipOperation.LEAVE_GROUP,
                                LEAVE_TIMEOUT_MS);
            }
        } finally {
            mode = Mode.NONE;
            List.copyOf(assignment.all()).forEach(positions::drop);
        }
    }

    @Override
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
                ConsumerRecords<K, V> records = collect(timeout);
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

    private ConsumerRecords<K, V> collect(Duration timeout) {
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
        return new ConsumerRecords<>(
                records,
                Assignment.consumed(
                        records.keySet().stream().map(assignment::get).toList()));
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

    @Override
    public void commitSync() {
        commitSync(Duration.ofMillis(settings.apiTimeoutMs()));
    }

    @Override
    public void commitSync(Duration timeout) {
        run(() -> requireGroup("commit").committer().commit(Assignment.consumed(assignment.all()), timeout));
    }

    @Override
    public void commitSync(Map<TopicPartition, OffsetAndMetadata> offsets) {
        commitSync(offsets, Duration.ofMillis(settings.apiTimeoutMs()));
    }

    @Override
    public void commitSync(Map<TopicPartition, OffsetAndMetadata> offsets, Duration timeout) {
        run(() -> requireGroup("commit").committer().commit(offsets, timeout));
    }

    @Override
    public void commitAsync() {
        commitAsync(null);
    }

    @Override
    public void commitAsync(@Nullable OffsetCommitCallback callback) {
        run(() -> commitInBackground(Assignment.consumed(assignment.all()), callback));
    }

    @Override
    public void commitAsync(Map<TopicPartition, OffsetAndMetadata> offsets, @Nullable OffsetCommitCallback callback) {
        run(() -> commitInBackground(offsets, callback));
    }

    private void commitInBackground(
            Map<TopicPartition, OffsetAndMetadata> offsets, @Nullable OffsetCommitCallback callback) {
        requireGroup("commit").committer().submit(offsets, callback, false, settings.requestTimeoutMs());
        sendPending();
    }

    @Override
    public Map<TopicPartition, @Nullable OffsetAndMetadata> committed(Set<TopicPartition> partitions) {
        return committed(partitions, Duration.ofMillis(settings.apiTimeoutMs()));
    }

    @Override
    public Map<TopicPartition, @Nullable OffsetAndMetadata> committed(
            Set<TopicPartition> partitions, Duration timeout) {
        return get(() -> requireGroup("committed offsets").committed().find(partitions, timeout));
    }

    @Override
    public void seek(TopicPartition partition, long offset) {
        run(() -> positions.seek(assignment.get(partition), offset));
    }

    @Override
    public void seek(TopicPartition partition, OffsetAndMetadata offset) {
        seek(partition, offset.offset());
    }

    @Override
    public void seekToBeginning(Collection<TopicPartition> partitions) {
        run(() -> positions.seek(partitions, new OffsetQuery.Earliest()));
    }

    @Override
    public void seekToEnd(Collection<TopicPartition> partitions) {
        run(() -> positions.seek(partitions, new OffsetQuery.Latest()));
    }

    @Override
    public long position(TopicPartition partition) {
        return position(partition, Duration.ofMillis(settings.apiTimeoutMs()));
    }

    @Override
    public long position(TopicPartition partition, Duration timeout) {
        return get(() -> positions.await(assignment.get(partition), timeout));
    }

    @Override
    public OptionalLong currentLag(TopicPartition partition) {
        return get(() -> assignment.get(partition).lag());
    }

    @Override
    public Map<TopicPartition, Long> beginningOffsets(Collection<TopicPartition> partitions) {
        return beginningOffsets(partitions, Duration.ofMillis(settings.apiTimeoutMs()));
    }

    @Override
    public Map<TopicPartition, Long> beginningOffsets(Collection<TopicPartition> partitions, Duration timeout) {
        return get(() -> search.find(all(partitions, new OffsetQuery.Earliest()), timeout));
    }

    @Override
    public Map<TopicPartition, Long> endOffsets(Collection<TopicPartition> partitions) {
        return endOffsets(partitions, Duration.ofMillis(settings.apiTimeoutMs()));
    }

    @Override
    public Map<TopicPartition, Long> endOffsets(Collection<TopicPartition> partitions, Duration timeout) {
        return get(() -> search.find(all(partitions, new OffsetQuery.Latest()), timeout));
    }

    private static Map<TopicPartition, OffsetQuery> all(Collection<TopicPartition> partitions, OffsetQuery query) {
        return Set.copyOf(partitions).stream().collect(Collectors.toMap(Function.identity(), partition -> query));
    }

    @Override
    public Map<TopicPartition, @Nullable OffsetAndTimestamp> offsetsForTimes(Map<TopicPartition, Long> timestampsMs) {
        return offsetsForTimes(timestampsMs, Duration.ofMillis(settings.apiTimeoutMs()));
    }

    @Override
    public Map<TopicPartition, @Nullable OffsetAndTimestamp> offsetsForTimes(
            Map<TopicPartition, Long> timestampsMs, Duration timeout) {
        return get(() -> search.findTimes(timestampsMs, timeout));
    }

    @Override
    public void pause(Collection<TopicPartition> partitions) {
        run(() -> partitions.forEach(partition -> assignment.get(partition).paused(true)));
    }

    @Override
    public void resume(Collection<TopicPartition> partitions) {
        run(() -> partitions.forEach(partition -> assignment.get(partition).paused(false)));
    }

    @Override
    public Set<TopicPartition> paused() {
        return get(() -> assignment.all().stream()
                .filter(AssignedPartition::isPaused)
                .map(AssignedPartition::partition)
                .collect(Collectors.toSet()));
    }

    @Override
    public ConsumerGroupMetadata groupMetadata() {
        return get(() -> requireGroup("group metadata").metadata());
    }

    @Override
    public Map<String, Double> metrics() {
        return metrics.snapshot(clock.nowMs());
    }

    @Override
    public void wakeup() {
        loop.wakeup();
    }

    @Override
    public void close() {
        close(CLOSE_TIMEOUT);
    }

    @Override
    public void close(Duration timeout) {
        close(CloseOptions.timeout(timeout));
    }

    @Override
    public void close(CloseOptions options) {
        long timeoutMs = ConsumerEventLoop.millis(options.timeout().orElse(CLOSE_TIMEOUT));
        guard.acquireEvenIfClosed();
        try {
            if (!guard.close()) {
                shutDown(timeoutMs, options.groupMembershipOperation());
            }
        } finally {
            guard.release();
        }
    }

    private void shutDown(long timeoutMs, GroupMembershipOperation operation) {
        long deadlineMs = clock.nowMs() + timeoutMs;
        try {
            if (group != null) {
                leave(group, deadlineMs, operation);
            }
        } finally {
            metadata.close();
            dataChannels.close();
            controlChannels.close();
        }
    }

    private void leave(GroupSession session, long deadlineMs, GroupMembershipOperation operation) {
        try {
            session.commitBeforeLeaving(loop, assignment, Duration.ofMillis(deadlineMs - clock.nowMs()));
        } finally {
            session.rebalancer().leave("closed by the application", operation, Math.max(1, remainingMs(deadlineMs)));
            session.rebalancer().awaitLeft(remainingMs(deadlineMs));
        }
    }

    private long remainingMs(long deadlineMs) {
        return Math.max(0, deadlineMs - clock.nowMs());
    }

    private GroupSession requireGroup(String operation) {
        if (group == null) {
            throw new InvalidGroupIdException(operation + " needs a group: set option " + ConsumerConfig.GROUP_ID_CONFIG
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
