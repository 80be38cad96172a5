package dev.balsa.chaos.workload;

import dev.balsa.client.TopicPartition;
import dev.balsa.mirror.Lookup;
import dev.balsa.mirror.Source;
import dev.balsa.proto.v1.ListMirrorsRequest;
import dev.balsa.proto.v1.MirrorLink;
import dev.balsa.proto.v1.MirrorServiceGrpc;
import dev.balsa.proto.v1.Record;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.IntStream;

/**
 * The contents of a cluster. They are read while no application acts, so only a mirror can change them meanwhile.
 *
 * @param links of the mirror topics, including the promoted ones
 * @param records the committed ones, by offset
 * @param aclChanges how often the operator has changed an ACL
 */
record SiteSnapshot(
        SortedMap<String, Source.Topic> topics,
        Map<String, MirrorLink> links,
        SortedMap<TopicPartition, Source.Bounds> bounds,
        Map<TopicPartition, SortedMap<Long, Record>> records,
        Map<Reading, Source.Position> positions,
        Permissions permissions,
        int aclChanges) {
    /** A group on a partition. */
    record Reading(String group, TopicPartition partition) {}

    static SiteSnapshot of(Site site) {
        // First, so that a mirror has no time to correct what a command has overlooked.
        Permissions permissions = site.permissions();
        return site.retry(() -> {
            BalsaSource client = site.client;
            Map<Reading, Source.Position> positions = new LinkedHashMap<>();
            for (String group : Application.GROUPS) {
                client.positions(group).forEach((partition, at) -> positions.put(new Reading(group, partition), at));
            }
            SortedMap<String, Source.Topic> topics = client.topics();
            Map<String, MirrorLink> links = new HashMap<>();
            client.call(MirrorServiceGrpc.getListMirrorsMethod(), ListMirrorsRequest.getDefaultInstance())
                    .getMirrorsList()
                    .forEach(mirror -> links.put(mirror.getTopic(), mirror.getLink()));
            List<TopicPartition> partitions = new ArrayList<>();
            topics.forEach((name, topic) ->
                    IntStream.range(0, topic.partitions()).forEach(i -> partitions.add(new TopicPartition(name, i))));
            var bounds = all(client.bounds(partitions));
            return new SiteSnapshot(
                    topics, links, bounds, read(client, bounds), positions, permissions, site.ownChanges());
        });
    }

    private static Map<TopicPartition, SortedMap<Long, Record>> read(
            BalsaSource client, Map<TopicPartition, Source.Bounds> bounds) {
        Map<TopicPartition, SortedMap<Long, Record>> records = new HashMap<>();
        SortedMap<TopicPartition, Long> unread = new TreeMap<>();
        bounds.forEach((partition, range) -> unread.put(partition, range.startOffset()));
        while (!unread.isEmpty()) {
            all(client.fetch(unread)).forEach((partition, data) -> {
                long stableOffset =
                        Objects.requireNonNull(bounds.get(partition)).stableOffset();
                SortedMap<Long, Record> log = records.computeIfAbsent(partition, _ -> new TreeMap<>());
                data.getRecords().getRecordsList().forEach(record -> log.put(record.getOffset(), record));
                log.tailMap(stableOffset).clear();
                unread.compute(partition, (_, _) -> data.getNextOffset() < stableOffset ? data.getNextOffset() : null);
            });
        }
        return records;
    }

    static <K extends Comparable<K>, V> SortedMap<K, V> all(Lookup<K, V> lookup) {
        if (!lookup.errors().isEmpty()) {
            throw lookup.errors().firstEntry().getValue();
        }
        return lookup.values();
    }

    List<TopicPartition> partitions(String topic) {
        return bounds.keySet().stream().filter(one -> one.topic().equals(topic)).toList();
    }

    Source.Bounds bounds(TopicPartition partition) {
        return bounds.getOrDefault(partition, new Source.Bounds(0, 0, 0, -1));
    }

    SortedMap<Long, Record> records(TopicPartition partition) {
        return records.getOrDefault(partition, new TreeMap<>());
    }

    /** Returns -1 if the group has no position. */
    long offset(Reading reading) {
        Source.Position position = positions.get(reading);
        return position == null ? -1 : position.offset();
    }

    String topicId(String topic) {
        Source.Topic found = topics.get(topic);
        return found == null ? "" : found.id();
    }

    private MirrorLink link(String topic) {
        return links.getOrDefault(topic, MirrorLink.getDefaultInstance());
    }

    boolean isPromoted(String topic) {
        return link(topic).getPromotedAtMs() != 0;
    }

    boolean isMirror(String topic) {
        return links.containsKey(topic) && !isPromoted(topic);
    }

    /** Whether the topic is a mirror of the source's topic of this name, or was one. */
    boolean isCopyOf(SiteSnapshot source, String topic) {
        return links.containsKey(topic) && link(topic).getSource().getTopicId().equals(source.topicId(topic));
    }

    /** Returns where the mirrored records end; -1 if that is unknown. */
    long copiedEndOffset(TopicPartition partition) {
        if (!isPromoted(partition.topic())) {
            return bounds.containsKey(partition) ? bounds(partition).endOffset() : -1;
        }
        List<Long> ends = link(partition.topic()).getPromotedEndOffsetsList();
        return partition.partition() < ends.size() ? ends.get(partition.partition()) : -1;
    }
}
