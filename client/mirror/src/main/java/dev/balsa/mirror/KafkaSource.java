package dev.balsa.mirror;

import dev.balsa.client.TopicPartition;
import dev.balsa.common.record.DeadLetterOrigin;
import dev.balsa.proto.v1.ClientQuotaEntry;
import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.ListOffsetsOptions;
import org.apache.kafka.clients.admin.ListOffsetsResult;
import org.apache.kafka.clients.admin.ListTransactionsOptions;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.ProducerState;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.jspecify.annotations.Nullable;

/** A cluster that speaks Kafka's protocol, read with Kafka's consumer and admin client. */
public final class KafkaSource implements Source, AutoCloseable {
    /** Short, because a lookup of many partitions takes this long if one has no leader. */
    private static final int TIMEOUT_MS = 6_000;

    /** Kafka does not mark the state of its tiered storage as internal. */
    private static final String TIERING_TOPIC = "__remote_log_metadata";

    private final ThreadScheduler scheduler;
    private final KafkaCalls calls;
    private final Map<String, Object> options =
            new HashMap<>(Map.of("client.id", "balsa-mirror", "metric.reporters", "", "enable.metrics.push", false));
    private final FetchSize fetchSize = new FetchSize();
    private @Nullable Admin admin;
    private boolean hasSeenAuthorizer;

    /**
     * @param options those of Kafka's clients. The mirror overrides the ones that its correctness depends on.
     * @throws MirrorException if a security option is unknown or would have no effect
     */
    public KafkaSource(ThreadScheduler scheduler, Map<String, String> options) {
        KafkaSourceOptions.check(options);
        this.scheduler = scheduler;
        this.calls = new KafkaCalls(scheduler);
        this.options.putAll(options);
    }

    /** Connects on first use, since the client cannot be created while the source's name does not resolve. */
    private Admin admin() {
        if (admin == null) {
            Map<String, Object> own = new HashMap<>(options);
            // Balsa reports the origin ids of its topics to no other client.
            own.put("client.id", DeadLetterOrigin.MIRROR_CLIENT_ID);
            if (!own.containsKey("request.timeout.ms") && !own.containsKey("default.api.timeout.ms")) {
                own.putAll(Map.of("request.timeout.ms", TIMEOUT_MS * 2 / 3, "default.api.timeout.ms", TIMEOUT_MS));
            }
            admin = create(() -> Admin.create(own));
        }
        return admin;
    }

    static <T> T create(Supplier<T> client) {
        try {
            return client.get();
        } catch (KafkaException e) {
            MirrorException error = KafkaCalls.translate(e);
            throw error.getMessage().contains("No resolvable bootstrap")
                    ? error
                    : new MirrorException(
                            MirrorException.Kind.REJECTED, error.getMessage() + "; check --source and --source-config");
        }
    }

    @Override
    public String clusterId() {
        return calls.get(admin().describeCluster().clusterId());
    }

    @Override
    public Collection<String> topicNames() {
        return calls.get(admin().listTopics().names()).stream()
                .filter(name -> !name.equals(TIERING_TOPIC))
                .toList();
    }

    @Override
    public Lookup<String, Topic> topics(Collection<String> names) {
        if (names.isEmpty()) {
            return new Lookup<>();
        }
        var results = admin().describeTopics(names).topicNameValues();
        return KafkaCalls.collect(
                names,
                name -> calls.find(
                                Objects.requireNonNull(results.get(name)),
                                UnknownTopicOrPartitionException.class::isInstance)
                        .map(topic -> {
                            if (topic.topicId() == null || topic.topicId().equals(Uuid.ZERO_UUID)) {
                                throw new MirrorException(
                                        MirrorException.Kind.REJECTED,
                                        "the source has no topic ids; upgrade it to Kafka 2.8 or newer");
                            }
                            return new Topic(
                                    topic.topicId().toString(),
                                    topic.partitions().size());
                        })
                        .orElse(null));
    }

    @Override
    public Lookup<String, Map<String, Option>> topicOptions(Collection<String> names) {
        return options(
                ConfigResource.Type.TOPIC, names, _ -> true, entry -> new Option(entry.value(), entry.isDefault()));
    }

    @Override
    public Lookup<String, Map<String, String>> groupOptions(Collection<String> groups) {
        return options(
                ConfigResource.Type.GROUP,
                groups,
                entry -> entry.source() == ConfigEntry.ConfigSource.DYNAMIC_GROUP_CONFIG,
                ConfigEntry::value);
    }

    private <V> Lookup<String, Map<String, V>> options(
            ConfigResource.Type type,
            Collection<String> names,
            Predicate<ConfigEntry> filter,
            Function<ConfigEntry, V> value) {
        var results = admin().describeConfigs(names.stream()
                        .map(name -> new ConfigResource(type, name))
                        .toList())
                .values();
        // Groups have had options only since Kafka 4.0.
        Predicate<Throwable> hasNone =
                error -> type == ConfigResource.Type.GROUP && error instanceof InvalidRequestException;
        return KafkaCalls.collect(
                names,
                name -> calls
                        .find(Objects.requireNonNull(results.get(new ConfigResource(type, name))), hasNone)
                        .map(Config::entries)
                        .orElse(List.of())
                        .stream()
                        .filter(entry -> entry.value() != null && filter.test(entry))
                        .collect(Collectors.toMap(ConfigEntry::name, value)));
    }

    @Override
    public Lookup<TopicPartition, Bounds> bounds(Collection<TopicPartition> partitions) {
        var starts = offsets(partitions, OffsetSpec.earliest(), IsolationLevel.READ_UNCOMMITTED);
        var ends = offsets(partitions, OffsetSpec.latest(), IsolationLevel.READ_UNCOMMITTED);
        var stable = offsets(partitions, OffsetSpec.latest(), IsolationLevel.READ_COMMITTED);
        return KafkaCalls.collect(partitions, partition -> {
            var name = KafkaCalls.toKafka(partition);
            long startOffset = calls.get(starts.partitionResult(name)).offset();
            long stableOffset = Math.max(
                    startOffset, calls.get(stable.partitionResult(name)).offset());
            var end = calls.get(ends.partitionResult(name));
            return new Bounds(
                    startOffset,
                    stableOffset,
                    Math.max(stableOffset, end.offset()),
                    end.leaderEpoch().orElse(-1));
        });
    }

    private ListOffsetsResult offsets(
            Collection<TopicPartition> partitions, OffsetSpec spec, IsolationLevel isolation) {
        return admin().listOffsets(
                        KafkaCalls.toKafka(partitions).stream().collect(Collectors.toMap(name -> name, _ -> spec)),
                        new ListOffsetsOptions(isolation));
    }

    @Override
    public Map<TopicPartition, String> openTransactions(Collection<TopicPartition> partitions) {
        var described = admin().describeProducers(KafkaCalls.toKafka(partitions));
        Lookup<TopicPartition, Long> producers = KafkaCalls.collect(
                partitions,
                partition ->
                        calls.get(described.partitionResult(KafkaCalls.toKafka(partition))).activeProducers().stream()
                                .filter(producer ->
                                        producer.currentTransactionStartOffset().isPresent())
                                .min(Comparator.comparingLong(producer ->
                                        producer.currentTransactionStartOffset().orElseThrow()))
                                .map(ProducerState::producerId)
                                .orElse(null));
        Map<Long, String> ids = new HashMap<>();
        calls.find(
                        admin().listTransactions(new ListTransactionsOptions()
                                        .filterProducerIds(producers.values().values()))
                                .all(),
                        _ -> true)
                .orElse(List.of())
                .forEach(
                        listed -> ids.put(listed.producerId(), " (transactional id " + listed.transactionalId() + ")"));
        Map<TopicPartition, String> names = new TreeMap<>();
        producers
                .values()
                .forEach((partition, id) -> names.put(partition, "producer " + id + ids.getOrDefault(id, "")));
        return names;
    }

    @Override
    public Source.Reader newReader(String clusterId) {
        return create(() -> new KafkaReader(scheduler, options, clusterId, fetchSize));
    }

    @Override
    public boolean hasSlowLink() {
        return fetchSize.bytes() < FetchSize.MAX_BYTES;
    }

    @Override
    public List<Group> groups() {
        return new KafkaGroups(admin(), calls).list();
    }

    @Override
    public Lookup<String, Map<TopicPartition, Position>> positions(Collection<Group> groups) {
        return new KafkaGroups(admin(), calls).positions(groups);
    }

    @Override
    public Lookup<String, List<TopicPartition>> pendingOffsets(Map<String, List<TopicPartition>> partitions) {
        return new KafkaGroups(admin(), calls).pendingOffsets(partitions);
    }

    @Override
    public Collection<String> groupsInTransactions(Collection<String> groups) {
        return groups.isEmpty() ? groups : new KafkaGroups(admin(), calls).inTransactions(groups);
    }

    @Override
    public Lookup<String, Set<String>> assignedTopics(Collection<Group> groups) {
        return new KafkaGroups(admin(), calls).assignedTopics(groups);
    }

    @Override
    public Source.Acls acls() {
        Optional<Source.Acls> acls = new KafkaSecurity(admin(), calls).acls();
        if (acls.isEmpty() && hasSeenAuthorizer) {
            // Its ACLs are not deleted, so those of the copy must stay.
            throw new MirrorException(
                    MirrorException.Kind.REJECTED,
                    "the source no longer has an authorizer; enable it again, or omit --acls");
        }
        hasSeenAuthorizer = acls.isPresent();
        return acls.orElseGet(() -> new Source.Acls(List.of(), List.of()));
    }

    @Override
    public Set<Tally.Subject> hiddenSubjects() {
        return new KafkaSecurity(admin(), calls).hiddenSubjects();
    }

    @Override
    public List<ClientQuotaEntry> quotas() {
        return new KafkaSecurity(admin(), calls).quotas();
    }

    @Override
    public List<String> omissions() {
        return new KafkaSecurity(admin(), calls).omissions();
    }

    @Override
    public void close() {
        if (admin != null) {
            admin.close(Duration.ZERO);
        }
    }
}
