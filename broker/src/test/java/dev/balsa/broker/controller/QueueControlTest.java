package dev.balsa.broker.controller;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.metadata.BrokerCapacity;
import dev.balsa.broker.metadata.BrokerRegistration;
import dev.balsa.broker.metadata.ConfigScope;
import dev.balsa.broker.metadata.DeadLetterOwner;
import dev.balsa.broker.metadata.FeatureRange;
import dev.balsa.broker.metadata.ImageBuilder;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataRecords;
import dev.balsa.broker.metadata.QueueImage;
import dev.balsa.broker.metadata.RestoreSource;
import dev.balsa.broker.metadata.TopicDefaults;
import dev.balsa.broker.queue.config.QueueOptions;
import dev.balsa.broker.server.BrokerSettings;
import dev.balsa.testing.Copy;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class QueueControlTest {
    private static final String DEAD_LETTERS = "errors.deadletterqueue.topic.name";
    private static final String LIMIT = "share.delivery.count.limit";
    private static final String POLICY = "cleanup.policy";
    private static final String MARK = "errors.deadletterqueue.group.enable";
    private static final ConfigScope GROUP = ConfigScope.group("g");

    private final CommandEvaluator evaluator = new CommandEvaluator(
            Copy.of(ControllerSettings.DEFAULT)
                    .with(ControllerSettings::options, BrokerSettings.OPTIONS)
                    .build(),
            _ -> true,
            UUID::randomUUID,
            List.of(1));
    private MetadataImage image = MetadataImage.EMPTY;

    @BeforeEach
    void twoTopics() throws FailureException {
        register(1, Map.of());
        createTopic("work", 1);
        createTopic("failed", 1);
    }

    @Test
    void repeatedCommandsNeitherMoveNorDeleteANewerQueue() throws FailureException {
        QueueImage first = create("work", 7);
        assertEquals(first, create("work", 9));
        var delete = new ControllerCommand.DeleteQueues(List.of(first.id()));
        execute(delete);
        QueueImage second = create("work", 9);
        execute(delete);
        assertEquals(List.of(second), image.queues().ofGroup("g"));
        assertEquals(List.of(9L, 0L), List.of(second.startOffset(0), second.startOffset(1)));
    }

    @Test
    void aRecreatedTopicInheritsNeitherQueuesNorTheirOffsets() throws FailureException {
        QueueImage old = create("work", 7);
        execute(new ControllerCommand.DeleteTopic("work"));
        createTopic("work", 1);
        assertFalse(image.queues().hasGroup("g"));
        assertRejected(
                "has been deleted",
                () -> execute(new ControllerCommand.CreateQueue("g", old.topicId(), old.startOffsets())));
    }

    @Test
    void aDeadLetterTopicExistsAndIsNotConsumedByItsGroup() throws FailureException {
        create("work", 0);
        assertRejected("create it first", () -> set(GROUP, DEAD_LETTERS, "absent"));
        assertRejected("the group consumes", () -> set(GROUP, DEAD_LETTERS, "work"));
        execute(new ControllerCommand.CreateTopic("table", 1, 1, Map.of("cleanup.policy", "compact"), false));
        assertRejected("compaction", () -> set(GROUP, DEAD_LETTERS, "table"));
        set(GROUP, DEAD_LETTERS, "failed");
        execute(new ControllerCommand.DeleteTopic("failed"));
        set(GROUP, LIMIT, "3");
        assertEquals("failed", options("work").deadLetterTopic(), "records wait instead of being dropped");
    }

    @Test
    void aDeadLetterTopicCannotBeCompactedWhileAGroupNamesIt() throws FailureException {
        ConfigScope failed = ConfigScope.topic("failed");
        set(GROUP, DEAD_LETTERS, "failed");
        assertRejected("cannot be compacted", () -> set(failed, POLICY, "compact,delete"));
        assertRejected("cannot have", () -> set(failed, MARK, "false"));
        execute(new ControllerCommand.DeleteTopic("failed"));
        assertRejected(
                "cannot be compacted",
                () -> execute(new ControllerCommand.CreateTopic("failed", 1, 1, Map.of(POLICY, "compact"), false)));
        createTopic("failed", 1);
        set(GROUP, DEAD_LETTERS, "");
        set(failed, POLICY, "compact");
        assertTrue(compacts("failed"));
        set(ConfigScope.topic("work"), MARK, "false");
        assertRejected("reset that option", () -> set(GROUP, DEAD_LETTERS, "work"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"cluster", "broker", "file"})
    void noDefaultCompactsDeadLetters(String source) throws FailureException {
        ConfigScope failed = ConfigScope.topic("failed");
        set(failed, POLICY, "delete");
        set(GROUP, DEAD_LETTERS, "failed");
        switch (source) {
            case "cluster" -> set(ConfigScope.CLUSTER, "log." + POLICY, "compact");
            case "broker" -> set(ConfigScope.broker(1), "log." + POLICY, "compact");
            default -> register(1, Map.of("log." + POLICY, "compact"));
        }
        assertTrue(compacts("work"));
        assertRejected("compaction", () -> set(ConfigScope.group("other"), DEAD_LETTERS, "work"));

        execute(new ControllerCommand.AlterConfigs(failed, List.of(), /* replaces= */ true, false));
        assertFalse(compacts("failed"), "without its own policy");
        execute(new ControllerCommand.DeleteTopic("failed"));
        createTopic("failed", 1);
        assertFalse(compacts("failed"), "created again");
        set(GROUP, DEAD_LETTERS, "");
        assertFalse(compacts("failed"), "it still has the earlier dead letters");
        execute(new ControllerCommand.AlterConfigs(failed, List.of(), /* replaces= */ true, false));
        assertTrue(compacts("failed"));
    }

    @Test
    void aRestoreCompactsNoDeadLetters() throws FailureException {
        execute(new ControllerCommand.Restore(new RestoreRequest.AddSettings(
                List.of(MetadataRecords.configsChanged(GROUP, new TreeMap<>(Map.of(DEAD_LETTERS, "restored")))))));
        assertRejected("cannot be compacted", () -> restore("restored", Map.of(POLICY, "compact")));
        restore("restored", Map.of());
        assertFalse(compacts("restored"));
    }

    /** Restores a dead-letter topic of a cluster whose default was compaction. */
    private void restore(String name, Map<String, String> overrides) throws FailureException {
        var topic = new RestoreRequest.Topic(
                name,
                new UUID(7, 7),
                /* originId= */ new UUID(6, 6),
                1,
                false,
                Map.of(MARK, "true"),
                Map.of(POLICY, "compact"),
                overrides,
                List.of(new RestoreSource("key", 1, 1)),
                List.of(),
                /* mirror= */ null);
        execute(new ControllerCommand.Restore(new RestoreRequest.CreateTopics(List.of(topic), false)));
    }

    @Test
    void whoeverSetsTheDeadLetterTopicOwnsIt() throws FailureException {
        var first = new DeadLetterOwner("User:CN=a b", "::1");
        var second = new DeadLetterOwner("User:second", "");
        setAs(first, DEAD_LETTERS, "failed");
        setAs(second, LIMIT, "3");
        assertEquals(Optional.of(first), DeadLetterOwner.of(image, "g"));
        assertRejected("unknown group option", () -> setAs(second, DeadLetterOwner.KEY, " User:admin"));
        setAs(second, DEAD_LETTERS, "failed");
        assertEquals(Optional.of(second), DeadLetterOwner.of(image, "g"));
        execute(new ControllerCommand.AlterConfigs(
                GROUP, ConfigChange.of(Map.of(), List.of(DEAD_LETTERS, LIMIT)), false, false, first));
        assertEquals(List.of(), image.configuredGroups());
    }

    private void setAs(DeadLetterOwner caller, String name, String value) throws FailureException {
        execute(new ControllerCommand.AlterConfigs(
                GROUP, ConfigChange.of(Map.of(name, value), List.of()), false, false, caller));
    }

    private boolean compacts(String topic) {
        return TopicDefaults.of(image)
                .cleanupPolicy(Objects.requireNonNull(image.topic(topic)).configs())
                .compacts();
    }

    @Test
    void deadLettersAreNeverDeadLetteredAgain() throws FailureException {
        set(GROUP, DEAD_LETTERS, "failed");
        set(GROUP, "share.order", "key");
        assertTrue(options("work").isKeyOrdered());
        assertTrue(create("failed", 0).isRedrive());
        assertEquals("", options("failed").deadLetterTopic());
        assertEquals(Integer.MAX_VALUE, options("failed").deliveryLimit());
        assertFalse(options("failed").isKeyOrdered());
        assertTrue(options("failed").readsCommitted());
    }

    @Test
    void oneBrokersFileCannotLowerTheDeliveryLimit() throws FailureException {
        register(1, Map.of("group." + LIMIT, "2"));
        assertEquals(2, options("work").deliveryLimit());
        register(2, Map.of());
        assertEquals(5, options("work").deliveryLimit());
        set(ConfigScope.CLUSTER, "group." + LIMIT, "4");
        assertEquals(4, options("work").deliveryLimit());
        set(GROUP, LIMIT, "3");
        assertEquals(3, options("work").deliveryLimit());
    }

    @ParameterizedTest
    @CsvSource({"off,0,0", "fixed,100,100", "exponential,100,30000"})
    void backoffModes(String mode, int firstMs, int maxMs) throws FailureException {
        set(GROUP, "share.release.backoff.mode", mode);
        assertEquals(firstMs, options("work").backoffMs());
        assertEquals(maxMs, options("work").maxBackoffMs());
    }

    @ParameterizedTest
    @ValueSource(strings = {"PTT", "-PT1S", "P99999999999999D"})
    void rejectsDurationsThatCannotBeApplied(String duration) {
        assertRejected("is invalid", () -> set(GROUP, "share.auto.offset.reset", "by_duration:" + duration));
    }

    @Test
    void limitsSpareExistingQueuesAndDeletions() throws FailureException {
        createTopic("wide", QueueControl.MAX_PARTITIONS / QueueControl.MAX_QUEUES);
        createTopic("wider", 100);
        QueueImage first = create("wide", 0);
        var builder = new ImageBuilder(image);
        for (int id = 1; id < QueueControl.MAX_QUEUES; id++) {
            builder.apply(
                    MetadataRecords.queueCreated(new QueueImage(id, "g" + id, first.topicId(), List.of(), false)));
        }
        image = builder.image();
        assertRejected("limit queues", () -> create("work", 0));
        assertRejected("limit queue-partitions", () -> execute(new ControllerCommand.AddPartitions("wide", 100)));
        assertEquals(first, create("wide", 0));
        execute(new ControllerCommand.DeleteQueues(List.of(first.id())));
        assertRejected("limit queue-partitions", () -> create("wider", 0));
        create("work", 0);
    }

    @Test
    void partitionsOfQueuesFollowTheHeap() throws FailureException {
        createTopic("wide", 10);
        create("wide", 0);
        var live = new BrokerLiveness(() -> 0, 1, () -> new BrokerCapacity(1_000, 120));
        assertRejected("may have 10 partitions", () -> QueueControl.checkPartitions(image, 1, live));
        register(2, Map.of());
        live.onCapacityReported(2, new BrokerCapacity(1_000, 1_200));
        QueueControl.checkPartitions(image, 10, live);
        assertRejected("may have 20 partitions", () -> QueueControl.checkPartitions(image, 11, live));
    }

    private static void assertRejected(String expected, Executable action) {
        String message = assertThrows(FailureException.class, action).failure().message();
        assertTrue(message.contains(expected), message);
    }

    private void register(int id, Map<String, String> file) throws FailureException {
        execute(new ControllerCommand.RegisterBroker(new BrokerRegistration(
                id, new UUID(0, id), List.of(), "h:2", "", false, FeatureRange.SUPPORTED, file)));
    }

    private void createTopic(String name, int partitions) throws FailureException {
        execute(new ControllerCommand.CreateTopic(name, partitions, 1, Map.of(), false));
    }

    private QueueImage create(String topic, long startOffset) throws FailureException {
        UUID topicId = Objects.requireNonNull(image.topic(topic)).id();
        execute(new ControllerCommand.CreateQueue("g", topicId, List.of(startOffset)));
        return Objects.requireNonNull(image.queues().get("g", topicId));
    }

    private QueueOptions options(String topic) throws FailureException {
        return QueueOptions.of(image, create(topic, 0));
    }

    private void set(ConfigScope scope, String name, String value) throws FailureException {
        execute(new ControllerCommand.AlterConfigs(
                scope, ConfigChange.of(Map.of(name, value), List.of()), false, false));
    }

    private void execute(ControllerCommand command) throws FailureException {
        image = new ImageBuilder(image)
                .applyAll(evaluator.evaluate(image, command).records())
                .image();
    }
}
