package dev.balsa.client.consumer;

import dev.balsa.client.PartitionInfo;
import dev.balsa.client.TopicPartition;
import dev.balsa.client.config.ConfigException;
import dev.balsa.client.config.OptionValues;
import dev.balsa.client.consumer.CloseOptions.GroupMembershipOperation;
import dev.balsa.client.group.ClusterBinding;
import dev.balsa.client.group.MemberOptions;
import dev.balsa.client.group.Subscription;
import dev.balsa.client.net.BootstrapServers;
import dev.balsa.client.net.BrokerChannels;
import dev.balsa.client.net.ChannelFactory;
import dev.balsa.client.net.ClientClock;
import dev.balsa.client.net.ClientNetwork;
import dev.balsa.client.net.ClientSecurity;
import dev.balsa.client.net.Inbox;
import dev.balsa.client.net.MetadataCache;
import dev.balsa.client.net.MetadataRefresher;
import dev.balsa.client.net.NettyChannelFactory;
import dev.balsa.client.net.StallLog;
import dev.balsa.client.net.Timeouts;
import dev.balsa.client.net.TopicNames;
import dev.balsa.client.net.UnaryCalls;
import dev.balsa.client.serialization.Deserializer;
import dev.balsa.common.net.Backoff;
import dev.balsa.common.record.RecordBatch;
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
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Consumes records, either as a member of a consumer group or from manually assigned partitions. Returns only
 * replicated records, in order within each partition. See {@link ConsumerConfig}.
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
    private static final int MAX_INBOUND_BYTES = FetchSender.MAX_RESPONSE_BYTES + 2 * RecordBatch.MAX_BYTES;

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
    private final ClientNetwork network;
    private final MetadataCache metadata;
    private final Assignment assignment;
    private final ConsumerEventLoop loop;
    private final Fetcher fetcher;
    private final OffsetSearch search;
    private final Positions positions;
    private final TopicLookups topicLookups;
    /** Null without {@code group.id}. */
    private final @Nullable GroupSession group;

    private Mode mode = Mode.NONE;
    private boolean disconnected;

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
                new NettyChannelFactory(
                        MAX_INBOUND_BYTES, ClientSecurity.of(options), options.get(ConsumerConfig.CLIENT_ID_CONFIG)),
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
        this.clock = clock;
        this.settings = ConsumerSettings.of(values, "consumer-" + CLIENT_ID_SEQUENCE.incrementAndGet(), LOG);
        this.collector = RecordCollector.of(values, keyDeserializer, valueDeserializer);
        values.logWarnings(LOG);

        Inbox inbox = new Inbox();
        this.network = ClientNetwork.of(values, channelFactory, clock, Runnable::run);
        this.dataChannels = network.newChannels();
        BrokerChannels controlChannels = network.newChannels();
        this.metadata = new MetadataCache();
        ClusterBinding cluster = new ClusterBinding();
        Backoff backoff = new Backoff(settings.retryBackoffMs(), settings.retryBackoffMaxMs(), random);
        MetadataRefresher refresher = new MetadataRefresher(
                new UnaryCalls(controlChannels, inbox),
                metadata,
                settings.bootstrap(),
                settings.rebootstrap(),
                settings.metadataMaxAgeMs(),
                backoff,
                random,
                changed -> cluster.observe(metadata.clusterId()));
        ConsumerContext context = new ConsumerContext(
                settings,
                clock,
                cluster,
                metadata,
                refresher,
                new UnaryCalls(dataChannels, inbox),
                backoff,
                metrics,
                new StallLog(LOG));
        this.assignment = new Assignment();
        this.loop = new ConsumerEventLoop(inbox, clock, refresher, cluster, assignment);
        this.topicLookups = new TopicLookups(context, new UnaryCalls(controlChannels, inbox), loop);
        OffsetLookups lookups = new OffsetLookups(context, new UnaryCalls(controlChannels, inbox));
        this.fetcher = new Fetcher(context, lookups, assignment, settings.reset(), inbox);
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
        // Must run after the tasks that start lookups.
        loop.add(lookups::step);
        loop.add(topicLookups);
    }

    @Override
    public void subscribe(Collection<String> topics) {
        run(() -> subscribeTo(topics, null));
    }

    @Override
    public void subscribe(Collection<String> topics, ConsumerRebalanceListener listener) {
        run(() -> subscribeTo(topics, Arguments.require(listener, "the listener")));
    }

    @Override
    public void subscribe(Pattern pattern) {
        run(() -> subscribeTo(Mode.PATTERN, select(pattern), null));
    }

    @Override
    public void subscribe(Pattern pattern, ConsumerRebalanceListener listener) {
        run(() -> subscribeTo(Mode.PATTERN, select(pattern), Arguments.require(listener, "the listener")));
    }

    @Override
    public void subscribe(SubscriptionPattern pattern) {
        run(() -> subscribeTo(Mode.PATTERN, select(pattern), null));
    }

    @Override
    public void subscribe(SubscriptionPattern pattern, ConsumerRebalanceListener listener) {
        run(() -> subscribeTo(Mode.PATTERN, select(pattern), Arguments.require(listener, "the listener")));
    }

    private TopicSelection select(Pattern pattern) {
        requireGroup("subscribe");
        Arguments.requireText(Arguments.require(pattern, "the pattern").pattern(), "the pattern");
        return new LocalPattern(pattern, topicLookups, settings.metadataMaxAgeMs());
    }

    private TopicSelection select(SubscriptionPattern pattern) {
        requireGroup("subscribe");
        String expression =
                Arguments.requireText(Arguments.require(pattern, "the pattern").pattern(), "the pattern");
        return new TopicSelection.Remote(new Subscription(Set.of(), expression));
    }

    private void subscribeTo(Collection<String> topics, @Nullable ConsumerRebalanceListener listener) {
        requireGroup("subscribe");
        Arguments.require(topics, "the topics").forEach(topic -> Arguments.requireText(topic, "a topic's name"));
        if (topics.isEmpty()) {
            releaseAll();
        } else {
            subscribeTo(Mode.TOPICS, new TopicSelection.Names(new Subscription(Set.copyOf(topics), "")), listener);
        }
    }

    private void subscribeTo(Mode kind, TopicSelection topics, @Nullable ConsumerRebalanceListener listener) {
        GroupSession session = requireGroup("subscribe");
        enterMode(kind);
        session.rebalancer().subscribe(topics, listener);
    }

    @Override
    public Set<String> subscription() {
        return get(() -> group == null ? Set.of() : group.rebalancer().topics());
    }

    @Override
    public void assign(Collection<TopicPartition> partitions) {
        run(() -> {
            for (TopicPartition partition : Arguments.require(partitions, "the partitions")) {
                Arguments.requireText(
                        Arguments.require(partition, "a partition").topic(), "a topic's name");
            }
            if (partitions.isEmpty()) {
                releaseAll();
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
            group.autoCommit().step(clock.nowMs());
        }
        removed.forEach(positions::drop);
        for (TopicPartition partition : partitions) {
            if (assignment.find(partition) == null) {
                assignment.add(positions.initialize(partition));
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
        run(this::releaseAll);
    }

    /** Waits for pending commits, then leaves the group and clears the assignment. */
    private void releaseAll() {
        GroupSession session = group;
        try {
            if (session != null) {
                long deadlineMs = clock.nowMs() + settings.apiTimeoutMs();
                session.shutDown(
                        loop,
                        () -> Duration.ofMillis(remainingMs(deadlineMs)),
                        () -> session.rebalancer()
                                .leave(
                                        "unsubscribed by the application",
                                        GroupMembershipOperation.LEAVE_GROUP,
                                        LEAVE_TIMEOUT_MS));
            }
        } finally {
            mode = Mode.NONE;
            List.copyOf(assignment.all()).forEach(positions::drop);
        }
    }

    @Override
    public ConsumerRecords<K, V> poll(Duration timeout) {
        Duration bounded = Duration.ofMillis(Timeouts.toMillis(timeout));
        return get(() -> {
            if (mode == Mode.NONE) {
                throw new IllegalStateException(
                        "nothing is assigned or subscribed to; call subscribe() or assign() first");
            }
            ConsumerEventLoop.throwIfInterrupted();
            if (group != null) {
                group.rebalancer().onPollStart();
            }
            metrics.onPollStart(clock.nowMs());
            int returned = 0;
            try {
                ConsumerRecords<K, V> records = collect(bounded);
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
        positions.retryReported();
        Map<TopicPartition, List<ConsumerRecord<K, V>>> records = new LinkedHashMap<>();
        loop.await(timeout, () -> {
            boolean mayRead = prepareToRead();
            assignment.active().forEach(AssignedPartition::demandRecords);
            // A wakeup during a listener or callback was deferred.
            loop.throwIfWoken();
            if (disconnected || mode == Mode.NONE) {
                // A listener or callback has closed the consumer or unsubscribed.
                return true;
            } else if (!mayRead) {
                return false;
            }
            // Busy partitions must not hide the error of another one.
            assignment.throwFailure(true);
            records.putAll(collector.collect(assignment.active()));
            if (records.isEmpty()) {
                assignment.throwFailure(false);
            }
            return !records.isEmpty();
        });
        Map<TopicPartition, OffsetAndMetadata> nextOffsets = Assignment.consumed(
                records.keySet().stream().map(assignment::get).toList());
        records.values().removeIf(List::isEmpty);
        return new ConsumerRecords<>(records, nextOffsets);
    }

    /** Runs commit callbacks, auto-commit and rebalancing. Returns whether poll may return records. */
    private boolean prepareToRead() {
        if (mode == Mode.PARTITIONS) {
            assignment.active().forEach(positions::followRecreatedTopic);
        }
        if (group == null) {
            return true;
        }
        loop.deferringWakeup(group.committer()::invokeCallbacks);
        // Must precede any change to positions or the assignment.
        group.autoCommit().step(clock.nowMs());
        group.rebalancer().step();
        return group.rebalancer().mayRead();
    }

    private void sendPending() {
        if (!disconnected) {
            loop.flush();
        }
    }

    private long largestLag() {
        long largest = 0;
        for (AssignedPartition partition : assignment.active()) {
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
        run(() -> positions.seek(partition, offset));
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
        return get(() -> positions.await(assignment.get(partition), mode == Mode.PARTITIONS, timeout));
    }

    @Override
    public OptionalLong currentLag(TopicPartition partition) {
        return get(() -> positions.lag(assignment.get(partition)));
    }

    @Override
    public Map<TopicPartition, Long> beginningOffsets(Collection<TopicPartition> partitions) {
        return beginningOffsets(partitions, Duration.ofMillis(settings.apiTimeoutMs()));
    }

    @Override
    public Map<TopicPartition, Long> beginningOffsets(Collection<TopicPartition> partitions, Duration timeout) {
        return get(() -> search.findOffsets(partitions, new OffsetQuery.Earliest(), timeout));
    }

    @Override
    public Map<TopicPartition, Long> endOffsets(Collection<TopicPartition> partitions) {
        return endOffsets(partitions, Duration.ofMillis(settings.apiTimeoutMs()));
    }

    @Override
    public Map<TopicPartition, Long> endOffsets(Collection<TopicPartition> partitions, Duration timeout) {
        return get(() -> {
            Map<TopicPartition, Long> ends = search.findOffsets(partitions, new OffsetQuery.Latest(), timeout);
            ends.forEach((partition, end) -> {
                AssignedPartition assigned = assignment.find(partition);
                if (assigned != null) {
                    assigned.endOffset(end);
                }
            });
            return ends;
        });
    }

    @Override
    public List<PartitionInfo> partitionsFor(String topic) {
        return partitionsFor(topic, Duration.ofMillis(settings.apiTimeoutMs()));
    }

    @Override
    public List<PartitionInfo> partitionsFor(String topic, Duration timeout) {
        return get(() -> {
            TopicNames.check(topic);
            return topicLookups.describe(List.of(topic), timeout).getOrDefault(topic, List.of());
        });
    }

    @Override
    public Map<String, List<PartitionInfo>> listTopics() {
        return listTopics(Duration.ofMillis(settings.apiTimeoutMs()));
    }

    @Override
    public Map<String, List<PartitionInfo>> listTopics(Duration timeout) {
        return get(() -> topicLookups.describe(List.of(), timeout));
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
        long timeoutMs = Timeouts.toMillis(options.timeout().orElse(CLOSE_TIMEOUT));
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
            disconnected = true;
            fetcher.close(new UnaryCalls(dataChannels, Runnable::run), remainingMs(deadlineMs));
            metadata.close();
            network.close();
            collector.close();
        }
    }

    private void leave(GroupSession session, long deadlineMs, GroupMembershipOperation operation) {
        session.autoCommit()
                .commitBeforeRevoke(
                        assignment.all().stream()
                                .filter(partition -> !partition.isRevoked())
                                .toList(),
                        remainingMs(deadlineMs));
        session.shutDown(loop, () -> Duration.ofMillis(remainingMs(deadlineMs)), () -> {
            session.rebalancer().leave("closed by the application", operation, Math.max(1, remainingMs(deadlineMs)));
            session.rebalancer().awaitLeft(remainingMs(deadlineMs));
        });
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
