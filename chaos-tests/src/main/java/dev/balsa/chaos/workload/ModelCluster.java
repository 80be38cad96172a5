package dev.balsa.chaos.workload;

import dev.balsa.client.TopicPartition;
import dev.balsa.mirror.Source;
import dev.balsa.proto.v1.AclEntry;
import dev.balsa.proto.v1.ClientQuotaEntry;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.LongSupplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** The state of a mirror's source. Tests change it, and mirrors read it through {@link ModelSource}. */
public final class ModelCluster {
    /** Both collections are mutable. */
    public record Topic(String id, List<ModelLog> logs, Map<String, String> options) {
        boolean isCompacted() {
            return options.getOrDefault("cleanup.policy", "").contains("compact");
        }
    }

    /**
     * All collections are mutable.
     *
     * @param pending the partitions whose next offset is pending in a transaction
     * @param assignedTopics empty if the group has no members
     */
    public record Group(
            boolean isShare,
            NavigableMap<TopicPartition, Source.Position> positions,
            SortedSet<TopicPartition> pending,
            SortedSet<String> assignedTopics) {}

    /** @param needs the end offsets that a copy must have before it may have this commit */
    record Commit(String group, TopicPartition partition, long offset, Map<TopicPartition, Long> needs, long atMs) {}

    final NavigableMap<String, Topic> topics = new TreeMap<>();
    final NavigableMap<String, Group> groups = new TreeMap<>();

    private final List<AclEntry> acls = new ArrayList<>();
    private final List<ClientQuotaEntry> quotas = new ArrayList<>();
    private final Set<String> deniedOptions = new HashSet<>();

    /** By its metadata, which is unique. */
    final Map<String, Commit> commits = new HashMap<>();

    private final LongSupplier nowMs;
    private String id = "source";
    private boolean isDown;
    private int createdTopics;

    public ModelCluster(LongSupplier nowMs) {
        this.nowMs = nowMs;
    }

    String id() {
        return id;
    }

    /** Lets the source's address lead to a cluster with this id. */
    public void setId(String clusterId) {
        id = clusterId;
    }

    boolean isDown() {
        return isDown;
    }

    public void setDown(boolean down) {
        isDown = down;
    }

    /** Creates a topic with a new id, in place of any other with this name. */
    public void createTopic(String name, int partitions, Map<String, String> options) {
        List<ModelLog> logs = Stream.generate(ModelLog::new).limit(partitions).toList();
        createdTopics++;
        topics.put(name, new Topic("topic-" + createdTopics, new ArrayList<>(logs), new TreeMap<>(options)));
    }

    public void deleteTopic(String name) {
        topics.remove(name);
        groups.values()
                .forEach(group ->
                        group.positions().keySet().removeIf(one -> one.topic().equals(name)));
    }

    public Topic topic(String name) {
        return Objects.requireNonNull(topics.get(name), name);
    }

    public ModelLog log(TopicPartition partition) {
        return topic(partition.topic()).logs().get(partition.partition());
    }

    boolean has(TopicPartition partition) {
        return partitions(partition.topic()).contains(partition);
    }

    List<TopicPartition> partitions(String topic) {
        return IntStream.range(
                        0, topics.containsKey(topic) ? topic(topic).logs().size() : 0)
                .mapToObj(number -> new TopicPartition(topic, number))
                .toList();
    }

    List<TopicPartition> partitions() {
        return topics.keySet().stream()
                .flatMap(topic -> partitions(topic).stream())
                .toList();
    }

    /** Returns a group. If there is none with this name, it creates a consumer group. */
    public Group group(String name) {
        return groups.computeIfAbsent(name, _ -> new Group(false, new TreeMap<>(), new TreeSet<>(), new TreeSet<>()));
    }

    public void deleteGroup(String name) {
        groups.remove(name);
    }

    /** Returns the mutable set of the topics whose options may not be described. */
    public Set<String> deniedOptions() {
        return deniedOptions;
    }

    /** Returns the mutable list. */
    public List<AclEntry> acls() {
        return acls;
    }

    /** Returns the mutable list. */
    public List<ClientQuotaEntry> quotas() {
        return quotas;
    }

    public void createShareGroup(String name) {
        groups.put(name, new Group(true, new TreeMap<>(), new TreeSet<>(), new TreeSet<>()));
    }

    /** @param outputs the end offsets of what the group has produced from the records before this offset */
    public void commit(String group, TopicPartition partition, long offset, Map<TopicPartition, Long> outputs) {
        Map<TopicPartition, Long> needs = new TreeMap<>(outputs);
        needs.merge(partition, offset, Math::max);
        String metadata = "commit-" + commits.size();
        commits.put(metadata, new Commit(group, partition, offset, needs, nowMs.getAsLong()));
        group(group)
                .positions()
                .put(partition, new Source.Position(offset, group(group).isShare() ? "" : metadata));
    }
}
