package dev.balsa.chaos.workload;

import dev.balsa.broker.coordinator.group.assign.AssignmentInput.Topic;
import dev.balsa.broker.coordinator.group.state.Group;
import dev.balsa.broker.queue.api.ShareFetchApi.Bounds;
import dev.balsa.chaos.workload.QueueAttempt.Position;
import dev.balsa.client.TopicPartition;
import dev.balsa.common.record.BatchRecord;
import dev.balsa.mirror.Lookup;
import dev.balsa.mirror.MirrorException;
import dev.balsa.mirror.Source;
import dev.balsa.proto.v1.ClientQuotaEntry;
import dev.balsa.proto.v1.Record;
import dev.balsa.proto.v1.TimestampType;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import picocli.CommandLine.Option;

/** One process's connection to a {@link ModelCluster}. A response takes time, so it can be outdated when it arrives. */
record ModelSource(ModelCluster cluster, TaskProcess process) implements Source {
    static final Map<String, Option> DEFAULT_OPTIONS = Map.of(
            "cleanup.policy", new Option("delete", true),
            "compression.type", new Option("producer", true),
            "delete.retention.ms", new Option("86400000", true),
            "max.message.bytes", new Option("1048588", true),
            "retention.ms", new Option("-1", false));

    private static final long TIMEOUT_MS = 1_000;
    private static final long FETCH_WAIT_MS = 100;

    private <T> T respond(Supplier<T> read) {
        if (cluster.isDown()) {
            process.sleep(TIMEOUT_MS);
            throw new MirrorException(MirrorException.Kind.UNAVAILABLE, "the source does not respond");
        }
        T response = read.get();
        process.sleep(process.random().between(1, process.random().chance(0.03) ? 400 : 10));
        return response;
    }

    private <K extends Comparable<K>, V> Lookup<K, V> lookUp(
            Collection<K> keys, Predicate<K> exists, Function<K, V> read) {
        return respond(() -> {
            Lookup<K, V> found = new Lookup<>();
            for (K key : keys) {
                if (exists.test(key)) {
                    found.values().put(key, read.apply(key));
                } else {
                    found.errors()
                            .put(
                                    key,
                                    new MirrorException(
                                            MirrorException.Kind.UNAVAILABLE, "the source does not know " + key));
                }
            }
            return found;
        });
    }

    private <V> Lookup<String, V> lookUp(Collection<Group> groups, Function<ModelCluster.Group, V> read) {
        var absent = new ModelCluster.Group(false, new TreeMap<>(), new TreeSet<>(), new TreeSet<>());
        return lookUp(
                groups.stream().map(Group::name).toList(),
                _ -> true,
                name -> read.apply(cluster.groups.getOrDefault(name, absent)));
    }

    @Override
    public String clusterId() {
        return respond(cluster::id);
    }

    @Override
    public Collection<String> topicNames() {
        return respond(() -> List.copyOf(cluster.topics.keySet()));
    }

    @Override
    public Lookup<String, Topic> topics(Collection<String> names) {
        Lookup<String, Topic> found = lookUp(
                names,
                cluster.topics::containsKey,
                name -> new Topic(
                        cluster.topic(name).id(), cluster.topic(name).logs().size()));
        found.errors().clear();
        return found;
    }

    @Override
    public Lookup<String, Map<String, Option>> topicOptions(Collection<String> names) {
        var found = lookUp(names, cluster.topics::containsKey, name -> {
            Map<String, Option> options = new TreeMap<>(DEFAULT_OPTIONS);
            cluster.topic(name).options().forEach((option, value) -> options.put(option, new Option(value, false)));
            return options;
        });
        for (String name : cluster.deniedOptions()) {
            if (found.values().remove(name) != null) {
                found.errors().put(name, new MirrorException(MirrorException.Kind.REJECTED, "not authorized"));
            }
        }
        return found;
    }

    @Override
    public Lookup<TopicPartition, Bounds> bounds(Collection<TopicPartition> partitions) {
        return lookUp(
                partitions, cluster::has, partition -> cluster.log(partition).bounds());
    }

    @Override
    public Map<TopicPartition, String> openTransactions(Collection<TopicPartition> partitions) {
        return lookUp(
                        partitions,
                        partition -> cluster.has(partition)
                                && cluster.log(partition).oldestOpenProducer().isPresent(),
                        partition -> "producer "
                                + cluster.log(partition).oldestOpenProducer().orElseThrow())
                .values();
    }

    @Override
    public List<Group> groups() {
        return respond(() -> cluster.groups.keySet().stream()
                .map(name -> new Group(
                        name,
                        cluster.group(name).isShare(),
                        !cluster.group(name).assignedTopics().isEmpty()))
                .toList());
    }

    @Override
    public Lookup<String, Map<TopicPartition, Position>> positions(Collection<Group> groups) {
        return lookUp(groups, group -> new TreeMap<>(group.positions()));
    }

    @Override
    public Lookup<String, List<TopicPartition>> pendingOffsets(Map<String, List<TopicPartition>> partitions) {
        return lookUp(
                partitions.keySet(),
                _ -> true,
                group -> cluster.group(group).pending().stream()
                        .filter(partitions.getOrDefault(group, List.of())::contains)
                        .toList());
    }

    @Override
    public Lookup<String, Set<String>> assignedTopics(Collection<Group> groups) {
        return lookUp(groups, group -> new TreeSet<>(group.assignedTopics()));
    }

    @Override
    public Lookup<String, Map<String, String>> groupOptions(Collection<String> groups) {
        return lookUp(groups, _ -> true, _ -> Map.of());
    }

    @Override
    public Acls acls() {
        return respond(() -> new Acls(List.copyOf(cluster.acls()), List.of()));
    }

    @Override
    public List<ClientQuotaEntry> quotas() {
        return respond(() -> List.copyOf(cluster.quotas()));
    }

    @Override
    public List<String> omissions() {
        return List.of();
    }

    @Override
    public Reader newReader(String clusterId) {
        return new ModelReader(clusterId);
    }

    static SourceRecord convert(Record record) {
        List<BatchRecord.Header> headers = record.getHeadersList().stream()
                .map(header -> new BatchRecord.Header(
                        header.getKey(),
                        header.getNullValue() ? null : header.getValue().asReadOnlyByteBuffer()))
                .toList();
        return new SourceRecord(
                new BatchRecord(
                        record.getOffset(),
                        record.getTimestampMs(),
                        record.getHasKey() ? record.getKey().asReadOnlyByteBuffer() : null,
                        record.getNullValue() ? null : record.getValue().asReadOnlyByteBuffer(),
                        headers),
                record.getTimestampType() == TimestampType.TIMESTAMP_TYPE_LOG_APPEND_TIME);
    }

    /** Like Kafka's consumer on a Balsa source, it notices neither a recreated topic nor a tail that was rewritten. */
    private final class ModelReader implements Reader {
        private final String clusterId;
        private final NavigableMap<TopicPartition, Long> positions = new TreeMap<>();

        ModelReader(String clusterId) {
            this.clusterId = clusterId;
        }

        @Override
        public void seek(Map<TopicPartition, Long> offsets) {
            positions.putAll(offsets);
        }

        @Override
        public void remove(Collection<TopicPartition> partitions) {
            partitions.forEach(positions::remove);
        }

        @Override
        public Lookup<TopicPartition, Chunk> poll(long timeoutMs) {
            if (!cluster.isDown() && !cluster.id().equals(clusterId)) {
                process.sleep(1);
                throw new MirrorException(
                        MirrorException.Kind.UNAVAILABLE, "the source is now cluster " + cluster.id());
            }
            Lookup<TopicPartition, Chunk> polled = new Lookup<>();
            positions.replaceAll((partition, offset) -> fetch(partition, offset, polled));
            process.sleep(
                    polled.values().isEmpty()
                            ? Math.clamp(timeoutMs, 1, FETCH_WAIT_MS)
                            : process.random().between(1, 5));
            return polled;
        }

        /** Returns the next position. */
        private long fetch(TopicPartition partition, long offset, Lookup<TopicPartition, Chunk> polled) {
            if (cluster.isDown()
                    || !cluster.has(partition)
                    || cluster.log(partition).isStalled()) {
                return offset;
            }
            ModelLog log = cluster.log(partition);
            if (offset < log.startOffset() || offset > log.endOffset()) {
                polled.errors()
                        .put(
                                partition,
                                new MirrorException(
                                        MirrorException.Kind.UNAVAILABLE,
                                        "offset " + offset + " is out of range at the source"));
                return offset;
            }
            if (offset >= log.stableOffset()) {
                return offset;
            }
            // A response can end anywhere, also among aborted records.
            long nextOffset = log.fetch(offset, log.stableOffset(), false).stream()
                    .skip(process.random().between(1, 40))
                    .mapToLong(Record::getOffset)
                    .findFirst()
                    .orElse(log.stableOffset());
            List<SourceRecord> records = log.fetch(offset, nextOffset, /* readCommitted= */ true).stream()
                    .map(ModelSource::convert)
                    .toList();
            polled.values().put(partition, new Chunk(records, nextOffset, log.epochAt(nextOffset - 1)));
            return nextOffset;
        }

        @Override
        public void close() {}
    }
}
