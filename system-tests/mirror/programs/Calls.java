import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.gson.Gson;
import com.google.gson.GsonBuilder;
import com.google.gson.JsonArray;
import com.google.gson.reflect.TypeToken;
import java.lang.reflect.Method;
import java.lang.reflect.InvocationTargetException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Future;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.GroupListing;
import org.apache.kafka.clients.admin.ListConsumerGroupOffsetsSpec;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.ListShareGroupOffsetsSpec;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.UserScramCredentialUpsertion;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AccessControlEntryFilter;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.quota.ClientQuotaFilter;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourcePatternFilter;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;

/**
 * Lets lab.py use Kafka's Java clients, whose options are the argument, in JSON. Each line of the input is a JSON array
 * of a method's name and its arguments, and gets a line with a result or an error. A partition is "TOPIC-NUMBER".
 */
public final class Calls {
    private static final Gson GSON = new GsonBuilder().serializeNulls().create();
    private static final Duration POLL = Duration.ofMillis(100);

    private final Map<String, String> connection;
    private final Admin admin;
    private final Map<Map<String, String>, KafkaProducer<byte[], byte[]>> producers = new HashMap<>();
    private final Set<Map<String, String>> inTransaction = new HashSet<>();

    /** Every component may be null. */
    record NewRecord(String key, String value, Long timestamp, List<List<String>> headers) {}

    record Batch(long first, long last, int records, int bytes, String codec, boolean marker, boolean horizon) {}

    private Calls(Map<String, String> connection) {
        this.connection = connection;
        this.admin = Admin.create(options(Map.of(), Map.of()));
    }

    public static void main(String[] arguments) throws IllegalAccessException {
        Calls calls = new Calls(GSON.fromJson(arguments[0], new TypeToken<Map<String, String>>() {}));
        for (String line = IO.readln(); line != null; line = IO.readln()) {
            IO.println(GSON.toJson(calls.invoke(GSON.fromJson(line, JsonArray.class))));
        }
    }

    private Map<String, Object> invoke(JsonArray call) throws IllegalAccessException {
        Method method = Arrays.stream(Calls.class.getMethods())
                .filter(one -> one.getName().equalsIgnoreCase(call.get(0).getAsString()))
                .findFirst()
                .orElseThrow();
        Object[] values = new Object[method.getParameterCount()];
        Arrays.setAll(values, i -> GSON.fromJson(call.get(i + 1), method.getGenericParameterTypes()[i]));
        try {
            return Collections.singletonMap("result", method.invoke(this, values));
        } catch (InvocationTargetException e) {
            e.printStackTrace();
            return Map.of("error", e.getCause().toString());
        }
    }

    /** Returns once the leaders respond. */
    public void create(String topic, int partitions, Map<String, String> options) throws Exception {
        createTopic(new NewTopic(topic, Optional.of(partitions), Optional.empty()).configs(options), partitions);
    }

    /** Creates a topic with one partition, which the first of the brokers leads. */
    public void createOn(String topic, List<Integer> brokers, Map<String, String> options) throws Exception {
        createTopic(new NewTopic(topic, Map.of(0, brokers)).configs(options), 1);
    }

    private void createTopic(NewTopic topic, int partitions) throws Exception {
        admin.createTopics(List.of(topic)).all().get();
        try (var consumer = consumer(Map.of())) {
            consumer.endOffsets(IntStream.range(0, partitions).mapToObj(i -> new TopicPartition(topic.name(), i)).toList());
        }
    }

    public void delete(String topic) throws Exception {
        admin.deleteTopics(List.of(topic)).all().get();
    }

    public void grow(String topic, int partitions) throws Exception {
        admin.createPartitions(Map.of(topic, NewPartitions.increaseTo(partitions))).all().get();
    }

    public Set<String> topics() throws Exception {
        return admin.listTopics().names().get();
    }

    /** Returns the leader of the first partition, or null while one of its replicas is not in sync. */
    public Integer leader(String topic) throws Exception {
        var first = admin.describeTopics(List.of(topic)).allTopicNames().get().get(topic).partitions().getFirst();
        return first.leader() == null || first.isr().size() < first.replicas().size() ? null : first.leader().id();
    }

    public void configure(ConfigResource.Type type, String name, String option, String value) throws Exception {
        var change = new AlterConfigOp(new ConfigEntry(option, value), AlterConfigOp.OpType.SET);
        admin.incrementalAlterConfigs(Map.of(new ConfigResource(type, name), List.of(change))).all().get();
    }

    public String option(String topic, String option) throws Exception {
        var resource = new ConfigResource(ConfigResource.Type.TOPIC, topic);
        return admin.describeConfigs(List.of(resource)).all().get().get(resource).get(option).value();
    }

    public void deleteRecords(String partition, long before) throws Exception {
        admin.deleteRecords(Map.of(partition(partition), RecordsToDelete.beforeOffset(before))).all().get();
    }

    /** Sends one batch, if the records fit. Equal options select the same producer, and continue its transaction. */
    public List<Long> send(Map<String, String> options, String partition, List<NewRecord> records) throws Exception {
        var producer = producer(options);
        TopicPartition target = partition(partition);
        List<Future<RecordMetadata>> writes = new ArrayList<>();
        for (NewRecord one : records) {
            var record = new ProducerRecord<>(target.topic(), target.partition(), one.timestamp, bytes(one.key), bytes(one.value));
            if (one.headers != null) {
                one.headers.forEach(header -> record.headers().add(header.get(0), bytes(header.get(1))));
            }
            writes.add(producer.send(record));
        }
        producer.flush();
        List<Long> offsets = new ArrayList<>();
        for (var write : writes) {
            offsets.add(write.get().offset());
        }
        return offsets;
    }

    @SuppressWarnings("removal")
    public void sendOffset(Map<String, String> options, String group, String partition, long offset) {
        producer(options).sendOffsetsToTransaction(Map.of(partition(partition), new OffsetAndMetadata(offset)), new ConsumerGroupMetadata(group));
    }

    public void commit(Map<String, String> options) {
        producer(options).commitTransaction();
        inTransaction.remove(options);
    }

    public void abort(Map<String, String> options) {
        producer(options).abortTransaction();
        inTransaction.remove(options);
    }

    public long producerId(String transactionalId) throws Exception {
        return admin.describeTransactions(List.of(transactionalId)).description(transactionalId).get().producerId();
    }

    private KafkaProducer<byte[], byte[]> producer(Map<String, String> options) {
        boolean isTransactional = options.containsKey("transactional.id");
        var producer = producers.computeIfAbsent(options, _ -> {
            var defaults = Map.of("linger.ms", "30000", "max.request.size", "10000000");
            var created = new KafkaProducer<>(options(defaults, options), new ByteArraySerializer(), new ByteArraySerializer());
            if (isTransactional) {
                created.initTransactions();
            }
            return created;
        });
        if (isTransactional && inTransaction.add(options)) {
            producer.beginTransaction();
        }
        return producer;
    }

    /** Returns the log start offset and the high watermark of each partition. */
    public Map<String, List<Long>> bounds(List<String> topics) {
        try (var consumer = consumer(Map.of("isolation.level", "read_uncommitted"))) {
            var starts = consumer.beginningOffsets(partitions(consumer, topics));
            var ends = consumer.endOffsets(starts.keySet());
            return byName(starts.keySet(), partition -> List.of(starts.get(partition), ends.get(partition)));
        }
    }

    /** Reads until the lag is 0: from the offsets of the options' group, or else from the start. Commits nothing. */
    public Map<String, List<Object>> read(List<String> topics, Map<String, String> options) {
        try (var consumer = consumer(options)) {
            var ends = consumer.endOffsets(partitions(consumer, topics));
            consumer.assign(ends.keySet());
            Map<String, List<Object>> found = byName(ends.keySet(), _ -> new ArrayList<>());
            while (ends.keySet().stream().anyMatch(one -> consumer.position(one) < ends.get(one))) {
                for (var one : consumer.poll(POLL)) {
                    List<Object> headers = new ArrayList<>();
                    one.headers().forEach(header -> headers.add(Arrays.asList(header.key(), text(header.value()))));
                    found.get(one.topic() + "-" + one.partition())
                            .add(Arrays.asList(one.offset(), one.timestamp(), text(one.key()), text(one.value()), headers, one.timestampType() == TimestampType.LOG_APPEND_TIME));
                }
            }
            return found;
        }
    }

    /** Returns the first offset at or after the time, for each partition. */
    public Map<String, Long> search(String topic, long timestamp) {
        try (var consumer = consumer(Map.of())) {
            var found = consumer.offsetsForTimes(partitions(consumer, List.of(topic)).stream().collect(Collectors.toMap(one -> one, _ -> timestamp)));
            return byName(found.keySet(), one -> found.get(one) == null ? null : found.get(one).offset());
        }
    }

    public void setOffset(String group, String partition, long offset, String metadata, Integer epoch) throws Exception {
        var value = new OffsetAndMetadata(offset, Optional.ofNullable(epoch), metadata);
        admin.alterConsumerGroupOffsets(group, Map.of(partition(partition), value)).all().get();
    }

    /** Returns the offset, metadata and leader epoch for each partition. */
    public Map<String, List<Object>> committed(String group) throws Exception {
        var offsets = admin.listConsumerGroupOffsets(group).partitionsToOffsetAndMetadata().get();
        return byName(offsets.keySet(), partition -> {
            OffsetAndMetadata one = offsets.get(partition);
            return Arrays.asList(one.offset(), one.metadata(), one.leaderEpoch().orElse(null));
        });
    }

    /** Takes the offsets by group and partition. */
    public void setOffsets(Map<String, Map<String, Long>> groups) throws Exception {
        List<Future<Void>> commits = new ArrayList<>();
        groups.forEach((group, offsets) -> commits.add(admin.alterConsumerGroupOffsets(group, offsets.entrySet().stream()
                .collect(Collectors.toMap(one -> partition(one.getKey()), one -> new OffsetAndMetadata(one.getValue())))).all()));
        for (var commit : commits) {
            commit.get();
        }
    }

    /** Returns the offsets of every group that has one. */
    public Map<String, Map<String, Long>> allOffsets() throws Exception {
        var groups = admin.listGroups().all().get().stream()
                .collect(Collectors.toMap(GroupListing::groupId, _ -> new ListConsumerGroupOffsetsSpec()));
        return admin.listConsumerGroupOffsets(groups).all().get().entrySet().stream()
                .filter(group -> !group.getValue().isEmpty())
                .collect(Collectors.toMap(Map.Entry::getKey, group -> byName(group.getValue().keySet(), one -> group.getValue().get(one).offset())));
    }

    public int members(String group) throws Exception {
        return admin.describeConsumerGroups(List.of(group)).all().get().get(group).members().size();
    }

    /** Accepts records as a member of a share group until it has seen the last value, and returns all values. */
    public List<String> receive(String group, String topic, String last) {
        var options = options(Map.of(), Map.of("group.id", group));
        try (var consumer = new KafkaShareConsumer<>(options, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
            consumer.subscribe(List.of(topic));
            List<String> values = new ArrayList<>();
            while (!values.contains(last)) {
                consumer.poll(POLL).forEach(record -> values.add(text(record.value())));
            }
            consumer.commitSync().values().forEach(result -> result.ifPresent(failure -> {
                throw failure;
            }));
            return values;
        }
    }

    public long shareStart(String group, String partition) throws Exception { return admin.listShareGroupOffsets(Map.of(group, new ListShareGroupOffsetsSpec())).partitionsToOffsetInfo(group).get().get(partition(partition)).startOffset(); }

public void setPassword(String user, String password) throws Exception {
        var credential = new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_512, 4096);
        admin.alterUserScramCredentials(List.of(new UserScramCredentialUpsertion(user, credential, password))).all().get();
    }

    /** A name that ends in * is a prefix. */
    public void addAcls(AclPermissionType permission, String user, ResourceType type, String name, List<AclOperation> operations) throws Exception {
        var pattern = new ResourcePattern(type, name.replace("*", ""), name.endsWith("*") ? PatternType.PREFIXED : PatternType.LITERAL);
        var bindings = operations.stream()
                .map(operation -> new AclBinding(pattern, new AccessControlEntry("User:" + user, "*", operation, permission)))
                .toList();
        admin.createAcls(bindings).all().get();
    }

    public void deleteAcls(String user) throws Exception {
        var entries = new AccessControlEntryFilter("User:" + user, null, AclOperation.ANY, AclPermissionType.ANY);
        admin.deleteAcls(List.of(new AclBindingFilter(ResourcePatternFilter.ANY, entries))).all().get();
    }

    public List<String> acls(String user) throws Exception {
        return admin.describeAcls(AclBindingFilter.ANY).values().get().stream()
                .filter(binding -> binding.entry().principal().equals("User:" + user))
                .map(AclBinding::toString)
                .sorted()
                .toList();
    }

    public void setQuota(Map<String, String> entity, String key, double value) throws Exception {
        var change = new ClientQuotaAlteration(new ClientQuotaEntity(entity), List.of(new ClientQuotaAlteration.Op(key, value)));
        admin.alterClientQuotas(List.of(change)).all().get();
    }

    public Map<String, Double> quota(Map<String, String> entity) throws Exception {
        return admin.describeClientQuotas(ClientQuotaFilter.all()).entities().get().get(new ClientQuotaEntity(entity));
    }

    /** Decodes segment files of a Kafka broker, given in Base64. */
    public List<Batch> batches(String log) {
        List<Batch> batches = new ArrayList<>();
        for (var one : MemoryRecords.readableRecords(ByteBuffer.wrap(Base64.getDecoder().decode(log))).batches()) {
            batches.add(new Batch(one.baseOffset(), one.lastOffset(), one.countOrNull(), one.sizeInBytes(), one.compressionType().name, one.isControlBatch(), one.deleteHorizonMs().isPresent()));
        }
        return batches;
    }

    private KafkaConsumer<byte[], byte[]> consumer(Map<String, String> options) {
        var defaults = Map.of(
                "isolation.level", "read_committed",
                "auto.offset.reset", options.containsKey("group.id") ? "none" : "earliest",
                "enable.auto.commit", "false",
                "allow.auto.create.topics", "false",
                "fetch.max.wait.ms", "50");
        return new KafkaConsumer<>(options(defaults, options), new ByteArrayDeserializer(), new ByteArrayDeserializer());
    }

    private Map<String, Object> options(Map<String, String> defaults, Map<String, String> chosen) {
        Map<String, Object> all = new HashMap<>(connection);
        all.putAll(defaults);
        all.putAll(chosen);
        return all;
    }

    private static List<TopicPartition> partitions(KafkaConsumer<?, ?> consumer, List<String> topics) {
        return topics.stream()
                .flatMap(topic -> consumer.partitionsFor(topic).stream())
                .map(one -> new TopicPartition(one.topic(), one.partition()))
                .toList();
    }

    private static TopicPartition partition(String name) {
        int dash = name.lastIndexOf('-');
        return new TopicPartition(name.substring(0, dash), Integer.parseInt(name.substring(dash + 1)));
    }

    private static <T> Map<String, T> byName(Set<TopicPartition> partitions, Function<TopicPartition, T> value) {
        Map<String, T> named = new TreeMap<>();
        partitions.forEach(partition -> named.put(partition.toString(), value.apply(partition)));
        return named;
    }

    private static byte[] bytes(String text) {
        return text == null ? null : text.getBytes(ISO_8859_1);
    }

    private static String text(byte[] bytes) {
        return bytes == null ? null : new String(bytes, ISO_8859_1);
    }
}
