import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.regex.Pattern;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.ListConsumerGroupOffsetsSpec;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.GroupType;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.errors.TopicExistsException;
import org.apache.kafka.common.errors.UnknownMemberIdException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.connect.errors.NotFoundException;
import org.apache.kafka.connect.mirror.DefaultConfigPropertyFilter;
import org.apache.kafka.connect.mirror.DefaultGroupFilter;
import org.apache.kafka.connect.mirror.MirrorClientConfig;
import org.apache.kafka.connect.mirror.MirrorMaker;
import org.apache.kafka.connect.mirror.MirrorMakerConfig;
import org.apache.kafka.connect.mirror.SourceAndTarget;
import org.apache.kafka.connect.runtime.rest.entities.ConnectorStateInfo;

/** The program behind ./mirror. It runs MirrorMaker and adds what that omits, or compares the two clusters. */
public class Migration {
    /** Balsa must not have a lower value than Kafka for these topic options. A negative value means no limit. */
    static final List<String> LIMITS = List.of(
            "retention.ms", "retention.bytes", "delete.retention.ms", "min.compaction.lag.ms", "max.message.bytes");

    static final int KEYS_PER_PASS = 1_000_000;

    final Map<String, String> properties;
    final Cluster kafka;
    final Cluster balsa;
    int differences;

    Migration(Map<String, String> properties) {
        this.properties = properties;
        kafka = new Cluster(new MirrorMakerConfig(properties).clientConfig("kafka"));
        balsa = new Cluster(new MirrorMakerConfig(properties).clientConfig("balsa"));
    }

    public static void main(String[] args) {
        try {
            Map<String, String> properties = Utils.propsToStringMap(Utils.loadProps(args[1]));
            properties.put("kafka.bootstrap.servers", args[2]);
            properties.put("balsa.bootstrap.servers", args[3]);
            properties.put("kafka->balsa.topics", args[4]);
            Migration migration = new Migration(properties);
            System.exit(args[0].equals("copy") ? migration.copy() : migration.compare());
        } catch (Exception e) {
            System.err.println("error: " + (e instanceof ExecutionException ? e.getCause() : e));
            System.exit(2);
        }
    }

    /** Returns the chosen topics of Kafka, including any that MirrorMaker does not copy. */
    Set<String> topics() throws Exception {
        String list = properties.get("kafka->balsa.topics");
        Pattern pattern = Pattern.compile(list.strip().replaceAll("\\s*,\\s*", "|"));
        Set<String> topics = kafka.topics();
        topics.removeIf(pattern.asMatchPredicate().negate());
        if (topics.isEmpty()) {
            throw new IllegalArgumentException("no topic of Kafka matches " + list);
        }
        return topics;
    }

    /** Returns the chosen groups of Kafka. Share groups have no committed offsets. */
    List<String> groups() throws Exception {
        DefaultGroupFilter filter = new DefaultGroupFilter();
        filter.configure(properties);
        return kafka.admin.listGroups().all().get().stream()
                .filter(group -> group.type().orElse(GroupType.CLASSIC) != GroupType.SHARE)
                .map(group -> group.groupId())
                .filter(filter::shouldReplicateGroup)
                .toList();
    }

    /** Returns only if the copy has failed. */
    int copy() throws Exception {
        // The status of an earlier run could show a failure that is over.
        await(balsa.admin.deleteTopics(List.of("mm2-status.kafka.internal")).all(),
                UnknownTopicOrPartitionException.class);
        while (!prepare()) {
            Thread.sleep(1000);
        }
        MirrorMaker maker = new MirrorMaker(properties, List.of("balsa"));
        maker.start();
        while (!hasFailed(maker, "MirrorSourceConnector") && !hasFailed(maker, "MirrorCheckpointConnector")) {
            Thread.sleep(3000);
            prepare();
        }
        return 1;
    }

    /** MirrorMaker keeps running after a connector or a task has failed, and does not restart it. */
    static boolean hasFailed(MirrorMaker maker, String connector) {
        try {
            ConnectorStateInfo status = maker.connectorStatus(new SourceAndTarget("kafka", "balsa"), connector);
            List<ConnectorStateInfo.AbstractState> parts = new ArrayList<>(status.tasks());
            parts.add(status.connector());
            parts.removeIf(part -> !part.state().equals("FAILED"));
            parts.forEach(part -> System.err.println("error: the copy has failed: " + part.trace()));
            return !parts.isEmpty();
        } catch (NotFoundException notStartedYet) {
            return false;
        }
    }

    /** Returns false if it has to be repeated. */
    boolean prepare() throws Exception {
        try {
            Set<String> topics = topics();
            createTopics(topics);
            copyOptions(topics);
            placeGroups(topics);
            return true;
        } catch (ExecutionException e) {
            if (!(e.getCause() instanceof RetriableException)) {
                throw e;
            }
            System.err.println("warning: trying again after " + e.getCause());
            return false;
        }
    }

    void createTopics(Set<String> topics) throws Exception {
        Set<String> missing = new TreeSet<>(topics);
        missing.removeAll(balsa.topics());
        short replicas = Short.parseShort(properties.get("replication.factor"));
        for (var topic : kafka.partitionCounts(missing).entrySet()) {
            NewTopic created = new NewTopic(topic.getKey(), topic.getValue(), replicas);
            await(balsa.admin.createTopics(List.of(created)).all(), TopicExistsException.class);
        }
    }

    /** Gives each topic the values that apply to it on Kafka, but keeps the options that are set on it in Balsa. */
    void copyOptions(Set<String> topics) throws Exception {
        DefaultConfigPropertyFilter filter = new DefaultConfigPropertyFilter();
        filter.configure(properties);
        Map<ConfigResource, Config> copies = balsa.options(topics);
        Map<ConfigResource, Collection<AlterConfigOp>> changes = new HashMap<>();
        kafka.options(topics).forEach((topic, options) -> {
            for (ConfigEntry option : options.entries()) {
                ConfigEntry copy = copies.get(topic).get(option.name());
                if (copy != null && !isSetOnTopic(copy) && option.value() != null
                        && (isSetOnTopic(option) || !option.value().equals(copy.value()))
                        && filter.shouldReplicateConfigProperty(option.name())) {
                    changes.computeIfAbsent(topic, key -> new ArrayList<>())
                            .add(new AlterConfigOp(option, AlterConfigOp.OpType.SET));
                }
            }
        });
        balsa.admin.incrementalAlterConfigs(changes).all().get();
    }

    static boolean isSetOnTopic(ConfigEntry option) {
        return option.source() == ConfigEntry.ConfigSource.DYNAMIC_TOPIC_CONFIG;
    }

    /**
     * MirrorMaker cannot translate every offset, and a group without one skips its backlog by default. So each group
     * starts at the beginning of the copy, from where MirrorMaker moves it forward.
     */
    void placeGroups(Set<String> topics) throws Exception {
        List<String> groups = groups();
        var copies = balsa.positions(groups);
        for (var group : kafka.positions(groups).entrySet()) {
            Map<TopicPartition, OffsetSpec> missing = new HashMap<>();
            for (TopicPartition partition : group.getValue().keySet()) {
                if (topics.contains(partition.topic()) && !copies.get(group.getKey()).containsKey(partition)) {
                    missing.put(partition, OffsetSpec.earliest());
                }
            }
            if (!missing.isEmpty()) {
                Map<TopicPartition, OffsetAndMetadata> starts = new HashMap<>();
                balsa.admin.listOffsets(missing).all().get()
                        .forEach((partition, start) -> starts.put(partition, new OffsetAndMetadata(start.offset())));
                // A group that has members on Balsa rejects the change.
                await(balsa.admin.alterConsumerGroupOffsets(group.getKey(), starts).all(),
                        UnknownMemberIdException.class);
            }
        }
    }

    static void await(Future<?> result, Class<? extends Exception> harmless) throws Exception {
        try {
            result.get();
        } catch (ExecutionException e) {
            if (!harmless.isInstance(e.getCause())) {
                throw e;
            }
        }
    }

    int compare() throws Exception {
        Set<String> topics = topics();
        Set<String> present = balsa.topics();
        present.retainAll(topics);
        Map<String, Integer> copiedCounts = balsa.partitionCounts(present);
        List<String> groups = groups();
        var positions = kafka.positions(groups);
        var copiedPositions = balsa.positions(groups);
        Map<TopicPartition, Long> ends = new HashMap<>();
        for (var entry : kafka.partitionCounts(topics).entrySet()) {
            String topic = entry.getKey();
            int copiedCount = copiedCounts.getOrDefault(topic, 0);
            if (copiedCount != entry.getValue()) {
                differs(topic, "has %d partitions on Kafka and %d on Balsa", entry.getValue(), copiedCount);
                continue;
            }
            Set<String> policy = compareOptions(topic);
            for (int index = 0; index < copiedCount; index++) {
                PartitionComparison comparison = new PartitionComparison(new TopicPartition(topic, index), positions);
                if (policy.contains("compact")
                        ? comparison.hasEveryKey(policy.contains("delete"))
                        : comparison.hasEveryRecord()) {
                    comparison.compareGroups(copiedPositions);
                }
                ends.put(comparison.partition, comparison.original.end);
            }
        }
        // Unlike the consumer's end offset, this one includes open transactions.
        Map<TopicPartition, OffsetSpec> latest = new HashMap<>();
        ends.keySet().forEach(partition -> latest.put(partition, OffsetSpec.latest()));
        kafka.admin.listOffsets(latest).all().get().forEach((partition, end) -> {
            if (end.offset() != ends.get(partition)) {
                differs(partition, "still receives records on Kafka, or has an open transaction");
            }
        });
        System.out.println(differences == 0
                ? "The copy is complete. Topics compared: " + topics.size()
                : "The copy differs from the original. Differences: " + differences);
        return differences == 0 ? 0 : 1;
    }

    void differs(Object subject, String format, Object... arguments) {
        differences++;
        System.out.println("difference: " + subject + " " + format.formatted(arguments));
    }

    /** Returns the topic's cleanup policy on Kafka. */
    Set<String> compareOptions(String topic) throws Exception {
        Config original = kafka.options(Set.of(topic)).values().iterator().next();
        Config copy = balsa.options(Set.of(topic)).values().iterator().next();
        List<String> names = new ArrayList<>(LIMITS);
        names.removeIf(name -> limit(copy, name) >= limit(original, name));
        if (!policy(original).equals(policy(copy))) {
            names.add("cleanup.policy");
        }
        for (String name : names) {
            differs(topic, "has %s=%s on Kafka and %s on Balsa",
                    name, original.get(name).value(), copy.get(name).value());
        }
        return policy(original);
    }

    static long limit(Config options, String name) {
        long value = Long.parseLong(options.get(name).value());
        return value < 0 ? Long.MAX_VALUE : value;
    }

    static Set<String> policy(Config options) {
        return new TreeSet<>(Arrays.asList(options.get("cleanup.policy").value().strip().split("\\s*,\\s*")));
    }

    /** Finds the records of a Kafka partition in its copy, and with them the offsets that its groups should have. */
    class PartitionComparison {
        final TopicPartition partition;
        final Reader original;
        final Reader copy;
        /** Each group's offset on Kafka. */
        final Map<String, Long> committed = new TreeMap<>();
        /** The offset on Balsa of the first record that a group has not read on Kafka. */
        final Map<String, Long> firstUnread = new HashMap<>();

        PartitionComparison(TopicPartition partition, Map<String, Map<TopicPartition, OffsetAndMetadata>> positions) {
            this.partition = partition;
            original = new Reader(kafka.consumer, partition);
            copy = new Reader(balsa.consumer, partition);
            positions.forEach((group, offsets) -> {
                if (offsets.containsKey(partition)) {
                    committed.put(group, offsets.get(partition).offset());
                }
            });
        }

        void found(Entry record, Entry copied) {
            committed.forEach((group, offset) -> {
                if (record.offset >= offset) {
                    firstUnread.merge(group, copied.offset, Math::min);
                }
            });
        }

        boolean hasEveryRecord() {
            // The copy may begin with records that Kafka has deleted since.
            long deleted = 0;
            for (Entry record = original.next(); record != null; record = original.next()) {
                Entry copied = copy.next();
                while (copied != null && !copied.content.equals(record.content)) {
                    copied = copy.next();
                }
                if (copied == null) {
                    differs(partition, "lacks the record at Kafka's offset %d", record.offset);
                    return false;
                }
                if (original.count == 1) {
                    deleted = copy.count - 1;
                }
                found(record, copied);
            }
            copy.skipRest();
            deleted = Math.min(original.count == 0 ? copy.count : deleted, original.start);
            long surplus = copy.count - deleted - original.count;
            if (surplus > 0) {
                differs(partition, "has %d additional records on Balsa, such as duplicates", surplus);
            }
            return true;
        }

        /** Each cluster compacts at its own times, so only the latest record of each key has to be equal. */
        boolean hasEveryKey(boolean keysExpire) {
            int passes = 1;
            if (Math.max(original.end - original.start, copy.end - copy.start) > KEYS_PER_PASS) {
                passes += (int) (Math.max(original.skipRest(), copy.skipRest()) / KEYS_PER_PASS);
            }
            for (int pass = 0; pass < passes; pass++) {
                Map<UUID, Entry> copies = copy.latestOfKeys(pass, passes);
                for (Entry record : original.latestOfKeys(pass, passes).values()) {
                    Entry copied = copies.remove(record.key);
                    if (copied != null && copied.content.equals(record.content)) {
                        found(record, copied);
                    } else if (copied != null || !record.isTombstone) {
                        differs(partition, "lacks the record at Kafka's offset %d as its key's latest", record.offset);
                        return false;
                    }
                }
                copies.values().removeIf(Entry::isTombstone);
                if (!keysExpire && !copies.isEmpty()) {
                    differs(partition, "has a key at Balsa's offset %d that Kafka does not have",
                            copies.values().iterator().next().offset);
                    return false;
                }
            }
            return true;
        }

        void compareGroups(Map<String, Map<TopicPartition, OffsetAndMetadata>> copiedPositions) {
            committed.forEach((group, offset) -> {
                String subject = "group " + group + " on " + partition;
                long right = firstUnread.getOrDefault(group, copy.end);
                OffsetAndMetadata actual = copiedPositions.get(group).get(partition);
                if (actual == null) {
                    differs(subject, "has no offset on Balsa; it should be %d", right);
                } else if (actual.offset() > right || actual.offset() < copy.start) {
                    differs(subject, "can skip records: its offset on Balsa is %d, not %d", actual.offset(), right);
                } else if (actual.offset() < right && offset > original.last) {
                    differs(subject, "has finished, but its offset on Balsa is %d, not %d", actual.offset(), right);
                } else if (actual.offset() < right) {
                    System.out.printf("note: %s may repeat records: its offset on Balsa is %d, not %d%n",
                            subject, actual.offset(), right);
                }
            });
        }
    }

    /** A record, reduced to digests of its key and of everything that the copy has to keep. */
    record Entry(long offset, UUID key, UUID content, boolean isTombstone) {
        static Entry of(ConsumerRecord<byte[], byte[]> record) {
            List<byte[]> fields = new ArrayList<>(Arrays.asList(record.key(), record.value()));
            fields.add(ByteBuffer.allocate(Long.BYTES).putLong(record.timestamp()).array());
            record.headers().forEach(header ->
                    Collections.addAll(fields, header.key().getBytes(StandardCharsets.UTF_8), header.value()));
            return new Entry(record.offset(), digest(fields.subList(0, 1)), digest(fields), record.value() == null);
        }

        static UUID digest(List<byte[]> fields) {
            try {
                MessageDigest digest = MessageDigest.getInstance("SHA-256");
                for (byte[] field : fields) {
                    digest.update(ByteBuffer.allocate(Integer.BYTES).putInt(field == null ? -1 : field.length).array());
                    digest.update(field == null ? new byte[0] : field);
                }
                ByteBuffer bytes = ByteBuffer.wrap(digest.digest());
                return new UUID(bytes.getLong(), bytes.getLong());
            } catch (NoSuchAlgorithmException e) {
                throw new IllegalStateException(e);
            }
        }
    }

    /** Reads the committed records that a partition has when the reader is created. */
    static class Reader {
        final KafkaConsumer<byte[], byte[]> consumer;
        final TopicPartition partition;
        final long start;
        final long end;
        Iterator<ConsumerRecord<byte[], byte[]>> polled;
        long count;
        long last = -1;

        Reader(KafkaConsumer<byte[], byte[]> consumer, TopicPartition partition) {
            this.consumer = consumer;
            this.partition = partition;
            consumer.assign(List.of(partition));
            start = consumer.beginningOffsets(List.of(partition)).get(partition);
            end = consumer.endOffsets(List.of(partition)).get(partition);
            rewind();
        }

        void rewind() {
            consumer.seek(partition, start);
            polled = Collections.emptyIterator();
            count = 0;
        }

        /** Returns null at the end. */
        Entry next() {
            long deadline = System.nanoTime() + Duration.ofMinutes(2).toNanos();
            while (!polled.hasNext() && consumer.position(partition) < end) {
                if (System.nanoTime() - deadline > 0) {
                    throw new IllegalStateException("timed out while reading " + partition);
                }
                polled = consumer.poll(Duration.ofMillis(100)).iterator();
            }
            ConsumerRecord<byte[], byte[]> record = polled.hasNext() ? polled.next() : null;
            if (record == null || record.offset() >= end) {
                return null;
            }
            count++;
            last = record.offset();
            return Entry.of(record);
        }

        /** Returns the number of all records. */
        long skipRest() {
            while (next() != null) {}
            return count;
        }

        /** Each pass covers another share of the keys, which bounds the memory. */
        Map<UUID, Entry> latestOfKeys(int pass, int passes) {
            rewind();
            Map<UUID, Entry> latest = new HashMap<>();
            for (Entry record = next(); record != null; record = next()) {
                if (Math.floorMod(record.key.getLeastSignificantBits(), passes) == pass) {
                    latest.put(record.key, record);
                }
            }
            return latest;
        }
    }

    /** The clients of one cluster, with the security options that MirrorMaker uses for it. */
    static class Cluster {
        final Admin admin;
        final KafkaConsumer<byte[], byte[]> consumer;

        Cluster(MirrorClientConfig config) {
            admin = Admin.create(config.adminConfig());
            Map<String, Object> options = new HashMap<>(config.consumerConfig());
            options.put("isolation.level", "read_committed");
            options.put("auto.offset.reset", "earliest");
            options.put("allow.auto.create.topics", false);
            // The fetch at the end of one partition delays the first fetch of the next.
            options.put("fetch.max.wait.ms", 10);
            consumer = new KafkaConsumer<>(options, new ByteArrayDeserializer(), new ByteArrayDeserializer());
        }

        Set<String> topics() throws Exception {
            return new TreeSet<>(admin.listTopics().names().get());
        }

        Map<String, Integer> partitionCounts(Set<String> topics) throws Exception {
            Map<String, Integer> counts = new TreeMap<>();
            admin.describeTopics(topics).allTopicNames().get()
                    .forEach((name, topic) -> counts.put(name, topic.partitions().size()));
            return counts;
        }

        Map<ConfigResource, Config> options(Set<String> topics) throws Exception {
            var resources = topics.stream().map(topic -> new ConfigResource(ConfigResource.Type.TOPIC, topic));
            return admin.describeConfigs(resources.toList()).all().get();
        }

        /** Returns the committed offsets of each group. */
        Map<String, Map<TopicPartition, OffsetAndMetadata>> positions(List<String> groups) throws Exception {
            Map<String, ListConsumerGroupOffsetsSpec> all = new HashMap<>();
            groups.forEach(group -> all.put(group, new ListConsumerGroupOffsetsSpec()));
            var positions = admin.listConsumerGroupOffsets(all).all().get();
            positions.values().forEach(offsets -> offsets.values().removeIf(offset -> offset == null));
            return positions;
        }
    }
}
