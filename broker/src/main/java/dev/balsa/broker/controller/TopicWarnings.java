package dev.balsa.broker.controller;

import dev.balsa.broker.config.TopicOption;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.PartitionImage;
import dev.balsa.broker.metadata.TopicImage;
import dev.balsa.broker.metadata.TopicName;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Produces warnings about valid but risky settings of a new topic. */
final class TopicWarnings {
    private TopicWarnings() {}

    static List<String> of(MetadataImage before, TopicImage topic, LiveBrokers live) {
        List<String> warnings = new ArrayList<>();
        int replicas = topic.replicationFactor();
        if (replicas == 1
                && before.brokers().values().stream()
                                .filter(broker -> !broker.controllerOnly())
                                .count()
                        > 1) {
            warnings.add("replication factor 1: each partition is on one broker only and is lost with it");
        } else if (replicas == 2) {
            warnings.add("replication factor 2: the loss of either replica stops writes; 3 survives the loss of one");
        } else if (replicas % 2 == 0) {
            warnings.add("replication factor " + replicas + " survives the loss of " + (replicas - 1) / 2
                    + " replicas, as " + (replicas - 1) + " does");
        }
        TopicOption<?> unclean = TopicOption.UNCLEAN_LEADER_ELECTION_ENABLE;
        if (Boolean.parseBoolean(topic.configs().get(unclean.key()))) {
            warnings.add(unclean.key() + ": " + unclean.definition().doc());
        }
        Racks racks = new Racks(before);
        for (PartitionImage partition : topic.partitions()) {
            List<Integer> placed = partition.brokers();
            Optional<Integer> crowded = placed.stream()
                    .filter(id -> 2 * (racks.neighbors(id, placed) + 1) > replicas)
                    .findFirst();
            if (replicas > 2 && crowded.isPresent()) {
                warnings.add(
                        "rack " + TopicName.quoted(racks.of(crowded.get()))
                                + " holds the majority of a partition's replicas, so its loss stops writes; run brokers in three racks");
                break;
            }
        }
        topic.partitions().stream()
                .flatMap(partition -> partition.replicas().stream())
                .distinct()
                .filter(replica ->
                        !live.isAlive(replica.brokerId()) || before.fenced().contains(replica))
                .forEach(down -> warnings.add(
                        "broker " + down.brokerId() + " is down: the topic is under-replicated until it returns"));
        return warnings;
    }
}
