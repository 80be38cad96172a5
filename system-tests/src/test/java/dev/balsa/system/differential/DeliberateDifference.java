package dev.balsa.system.differential;

import dev.balsa.system.differential.Step.Assign;
import dev.balsa.system.differential.Step.CommitSync;
import dev.balsa.system.differential.Step.CommitToMissing;
import dev.balsa.system.differential.Step.Completion;
import dev.balsa.system.differential.Step.CreateTopic;
import dev.balsa.system.differential.Step.Message;
import dev.balsa.system.differential.Step.Offset;
import dev.balsa.system.differential.Step.OpenConsumer;
import dev.balsa.system.differential.Step.OpenProducer;
import dev.balsa.system.differential.Step.Partition;
import dev.balsa.system.differential.Step.PollToEnd;
import dev.balsa.system.differential.Step.Send;
import dev.balsa.system.differential.Step.Subscribe;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The calls for which Balsa is meant to differ from Kafka. Each has an example whose last step differs, and a row with
 * the same title in the porting guide. Generated sequences avoid these calls, so any difference in them is a failure.
 */
enum DeliberateDifference {
    NEGATIVE_PARTITION(
            "`TopicPartition` with a negative number",
            "throws IllegalStateException",
            "throws IllegalArgumentException",
            consumer("negative"),
            new Step.Position(new Partition("negative", -1))),

    COMMIT_TO_MISSING_TOPIC(
            "Commit for a topic that does not exist",
            "throws TimeoutException",
            "throws UnknownTopicOrPartitionException",
            consumer("missing"),
            new CommitToMissing(first("missing"))),

    COMMIT_OF_UNASSIGNED_PARTITION(
            "A group member commits a partition that is not assigned to it",
            "ok",
            "throws CommitFailedException",
            topic("owned"),
            topic("foreign"),
            consumer("owned"),
            new Subscribe(List.of("owned")),
            new PollToEnd(),
            new CommitSync(Map.of(first("foreign"), new Offset(0, "")))),

    LAG_BEYOND_THE_END(
            "`currentLag` after a seek past the end",
            "OptionalLong[-5]",
            "OptionalLong[0]",
            topic("lag"),
            consumer("lag"),
            new Assign(List.of(first("lag"))),
            new Step.Seek(first("lag"), 5),
            new Step.CurrentLag(first("lag"))),

    ADDED_PARTITION_UNDER_LATEST(
            "A partition is added to a subscribed topic, with `auto.offset.reset=latest`",
            "{} after [assigned grown-1]",
            "{grown-1=[@0 CREATE_TIME t=1 key null value null sizes -1 -1 headers []]} after [assigned grown-1]",
            topic("grown"),
            consumer("grown"),
            new Subscribe(List.of("grown")),
            new PollToEnd(),
            new Step.AddPartitions("grown", 2),
            new OpenProducer(Map.of()),
            send(new Partition("grown", 1)),
            new PollToEnd()),

    INCREMENTAL_REBALANCE(
            "Rebalance with `RangeAssignor`, Kafka's default",
            "{} after [assigned eager-0, assigned extra-0, revoked eager-0]",
            "{} after [assigned extra-0]",
            topic("eager"),
            topic("extra"),
            consumer("eager", "partition.assignment.strategy", "org.apache.kafka.clients.consumer.RangeAssignor"),
            new Subscribe(List.of("eager")),
            new PollToEnd(),
            new Subscribe(List.of("eager", "extra")),
            new PollToEnd());

    private final String title;
    private final String kafka;
    private final String balsa;
    private final List<Step> example;

    DeliberateDifference(String title, String kafka, String balsa, Step... example) {
        this.title = title;
        this.kafka = kafka;
        this.balsa = balsa;
        this.example = List.of(example);
    }

    String title() {
        return title;
    }

    /** Returns Kafka's outcome of the example's last step. */
    String kafka() {
        return kafka;
    }

    /** Returns Balsa's outcome of the example's last step. */
    String balsa() {
        return balsa;
    }

    List<Step> example() {
        return example;
    }

    private static Step topic(String name) {
        return new CreateTopic(name, 1, Map.of());
    }

    private static Partition first(String topic) {
        return new Partition(topic, 0);
    }

    private static Step send(Partition partition) {
        Message message = new Message(partition.topic(), partition.index(), 1L, null, null, null);
        return new Send(List.of(message), Completion.GET);
    }

    /** @param options alternating keys and values */
    private static Step consumer(String group, String... options) {
        Map<String, String> all = new HashMap<>(Map.of("group.id", group, "enable.auto.commit", "false"));
        for (int i = 0; i < options.length; i += 2) {
            all.put(options[i], options[i + 1]);
        }
        return new OpenConsumer(all);
    }
}
