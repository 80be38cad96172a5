package dev.balsa.broker.coordinator.group.decide;

import dev.balsa.broker.coordinator.group.state.Bytes;
import dev.balsa.broker.coordinator.group.state.ClassicMember;
import dev.balsa.broker.coordinator.group.state.ConsumerEncoding;
import dev.balsa.broker.coordinator.group.state.Member;
import dev.balsa.broker.coordinator.group.state.PartitionKey;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/** Converts between partitions and the bytes that classic consumers exchange. Omits partitions that do not exist. */
final class ClassicPartitions {
    private ClassicPartitions() {}

    static SortedSet<PartitionKey> resolve(Map<String, List<Integer>> partitions, TopicCatalog catalog) {
        SortedSet<PartitionKey> keys = new TreeSet<>();
        partitions.forEach((name, numbers) -> {
            TopicCatalog.Topic topic = catalog.byName(name);
            for (int number : numbers) {
                if (topic != null && number >= 0 && number < topic.partitions()) {
                    keys.add(new PartitionKey(topic.id(), number));
                }
            }
        });
        return keys;
    }

    /** Returns the partitions that the member kept during its last join. */
    static SortedSet<PartitionKey> claimed(Member member, TopicCatalog catalog) {
        SortedSet<PartitionKey> claimed = new TreeSet<>();
        for (ClassicMember.Protocol protocol : member.requireClassic().protocols()) {
            ConsumerEncoding.readMetadata(protocol.metadata())
                    .ifPresent(metadata -> claimed.addAll(resolve(metadata.owned(), catalog)));
        }
        return claimed;
    }

    /** Returns the metadata of the preferred protocol; empty unless it is a consumer's. */
    static Optional<ConsumerEncoding.Metadata> metadata(List<ClassicMember.Protocol> protocols) {
        return ConsumerEncoding.readMetadata(protocols.getFirst().metadata());
    }

    static Bytes assignment(Member receiver, Set<PartitionKey> partitions, TopicCatalog catalog) {
        Map<String, List<Integer>> byName = new TreeMap<>();
        for (PartitionKey partition : partitions) {
            TopicCatalog.Topic topic = catalog.byId(partition.topicId());
            if (topic != null) {
                byName.computeIfAbsent(topic.name(), _ -> new ArrayList<>()).add(partition.partition());
            }
        }
        return ConsumerEncoding.assignment(
                metadata(receiver.requireClassic().protocols())
                        .map(ConsumerEncoding.Metadata::version)
                        .orElse(0),
                byName);
    }
}
