package dev.balsa.kafka.group;

import static dev.balsa.kafka.KafkaTestCluster.eventually;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.balsa.kafka.KafkaTestCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ConsumerGroupDescription;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.GroupState;
import org.apache.kafka.common.GroupType;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Redeploys Kafka's Java consumers one at a time, to KIP-848 and back. */
@Tag("full")
@Timeout(300)
class ProtocolChangeTest {
    private static final String NAME = "rolling";
    private static final int MEMBERS = 2;

    private final Set<TopicPartition> owned = new HashSet<>();
    private final List<String> violations = new ArrayList<>();
    private final Map<Integer, KafkaConsumer<String, String>> members = new TreeMap<>();

    @ParameterizedTest
    @CsvSource({"Range, false", "Range, true", "CooperativeSticky, false", "CooperativeSticky, true"})
    void membersHandOverTheirPartitionsAndCommit(String assignor, boolean isStatic, @TempDir Path directory)
            throws Exception {
        try (var cluster = new KafkaTestCluster(directory, 1, Map.of("group.consumer.heartbeat.interval.ms", "200"));
                Admin admin = cluster.admin(Map.of());
                var producer = cluster.producer(Map.of("transactional.id", NAME))) {
            cluster.createTopic(NAME, 4);
            producer.initTransactions();
            for (GroupType type : List.of(GroupType.CLASSIC, GroupType.CONSUMER, GroupType.CLASSIC)) {
                for (int slot = 0; slot < MEMBERS; slot++) {
                    replace(slot, cluster.consumer(options(type, assignor, isStatic ? "instance" + slot : "")));
                    awaitStable(admin);
                    for (var member : members.values()) {
                        producer.beginTransaction();
                        producer.sendOffsetsToTransaction(offsets(member.assignment()), member.groupMetadata());
                        producer.commitTransaction();
                    }
                }
                assertEquals(type, describe(admin).type());
            }
            members.values().forEach(KafkaConsumer::close);
        }
        assertEquals(List.of(), violations);
    }

    private static Map<String, Object> options(GroupType type, String assignor, String instanceId) {
        Map<String, Object> options =
                new HashMap<>(Map.of("group.id", NAME, "group.protocol", type.name(), "fetch.max.wait.ms", 20));
        if (type == GroupType.CLASSIC) {
            options.put("heartbeat.interval.ms", 100);
            options.put("partition.assignment.strategy", "org.apache.kafka.clients.consumer." + assignor + "Assignor");
        }
        if (!instanceId.isEmpty()) {
            options.put("group.instance.id", instanceId);
        }
        return options;
    }

    private void replace(int slot, KafkaConsumer<String, String> consumer) {
        Optional.ofNullable(members.put(slot, consumer)).ifPresent(KafkaConsumer::close);
        consumer.subscribe(List.of(NAME), new ConsumerRebalanceListener() {
            @Override
            public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
                for (TopicPartition partition : partitions) {
                    if (!owned.add(partition)) {
                        violations.add(partition + " has two owners");
                    }
                }
            }

            @Override
            public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
                owned.removeAll(partitions);
            }

            @Override
            public void onPartitionsLost(Collection<TopicPartition> partitions) {
                violations.add(partitions + " were lost");
            }
        });
    }

    private void awaitStable(Admin admin) {
        eventually(() -> {
            members.values().forEach(member -> member.poll(Duration.ofMillis(20)));
            members.values()
                    .forEach(member ->
                            assertEquals(4 / members.size(), member.assignment().size()));
            assertEquals(GroupState.STABLE, describe(admin).groupState());
            // A classic consumer learns its generation only in a poll.
            members.values().forEach(member -> {
                member.commitSync(offsets(member.assignment()));
                member.poll(Duration.ofMillis(20));
            });
        });
    }

    private static ConsumerGroupDescription describe(Admin admin) {
        return admin.describeConsumerGroups(List.of(NAME))
                .all()
                .toCompletionStage()
                .toCompletableFuture()
                .join()
                .get(NAME);
    }

    private static Map<TopicPartition, OffsetAndMetadata> offsets(Set<TopicPartition> partitions) {
        return partitions.stream().collect(Collectors.toMap(partition -> partition, _ -> new OffsetAndMetadata(0)));
    }
}
