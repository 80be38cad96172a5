package dev.balsa.broker.controller;

import dev.balsa.broker.config.TopicOption;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.TopicImage;
import dev.balsa.broker.metadata.TopicName;
import java.util.ArrayList;
import java.util.List;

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
        topic.partitions().stream()
                .flatMap(partition -> racks.criticalRack(partition.brokers()).stream())
                .findFirst()
                .ifPresent(rack -> warnings.add("a partition has no majority without rack " + TopicName.quoted(rack)
                        + ", so the loss of that rack stops it; "
                        + (racks.canSpread(replicas, MovePlanner.hosts(before))
                                ? "run `balsa cluster rebalance` while all brokers are up"
                                : "use 3 replicas, and run brokers in three racks")));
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
