package dev.balsa.broker.controller;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.limit.FairShares;
import dev.balsa.broker.limit.Limit;
import dev.balsa.broker.limit.LimitUsage;
import dev.balsa.broker.metadata.BrokerCapacity;
import dev.balsa.broker.metadata.BrokerRegistration;
import dev.balsa.broker.metadata.ConfigScope;
import dev.balsa.broker.metadata.ImageBuilder;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.testing.Copy;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

class MetadataSharesTest {
    private static final String GREEDY = "User:greedy";

    private BrokerCapacity capacity = BrokerCapacity.UNLIMITED;
    private final BrokerLiveness live = new BrokerLiveness(() -> 0, Long.MAX_VALUE / 2, () -> capacity);
    private int names;
    private final CommandEvaluator evaluator =
            new CommandEvaluator(ControllerSettings.DEFAULT, live, () -> new UUID(1, ++names), List.of(1));
    private MetadataShares shares = new MetadataShares(ControllerSettings.DEFAULT, live);
    private MetadataImage image = MetadataImage.EMPTY;

    private void start(int maxReplicas, int maxPartitions) throws FailureException {
        capacity = Copy.of(capacity)
                .with(BrokerCapacity::maxReplicas, maxReplicas)
                .with(BrokerCapacity::maxPartitions, maxPartitions)
                .build();
        live.onBecomeLeader();
        execute(
                FairShares.ANONYMOUS,
                new ControllerCommand.RegisterBroker(
                        new BrokerRegistration(1, new UUID(1, 1), "h:1", "p:1", "", false)));
    }

    private void execute(String owner, ControllerCommand command) throws FailureException {
        MetadataImage changed = new ImageBuilder(image)
                .applyAll(evaluator.evaluate(image, command).records())
                .image();
        shares.charge(owner, image, changed);
        image = changed;
    }

    private ControllerCommand topic() {
        return new ControllerCommand.CreateTopic("t" + names++, 1, 1, Map.of(), false);
    }

    private int fill(String owner, String limit, Supplier<ControllerCommand> command) {
        int[] accepted = {0};
        FailureException full = assertThrows(FailureException.class, () -> {
            for (; accepted[0] < 10_000; accepted[0]++) {
                execute(owner, command.get());
            }
        });
        assertEquals(limit, full.failure().metadata().get("limit"), full::getMessage);
        return accepted[0];
    }

    @Test
    void tenantsShareTheReplicasAndLeaveTheReserve() throws FailureException {
        start(/* maxReplicas= */ 160, /* maxPartitions= */ 10_000);
        assertEquals(113, fill(GREEDY, "replicas", this::topic));
        LimitUsage usage = shares.withHolders(List.of(new LimitUsage(Limit.REPLICAS, 0, 160, 0)))
                .getFirst();
        assertEquals(GREEDY, usage.largest().holder());
        assertEquals(LimitUsage.Level.WARNING, usage.level());
        assertTrue(fill("User:other", "replicas", this::topic) > 25);
        for (int i = 0; i < 20; i++) {
            fill("User:" + i, "replicas", this::topic);
        }
        assertEquals(10, fill(FairShares.ANONYMOUS, "replicas", this::topic));
    }

    @Test
    void firstRequestCannotTakeEverything() throws FailureException {
        start(/* maxReplicas= */ 10_000, /* maxPartitions= */ 160);
        assertEquals(
                0, fill(GREEDY, "partitions", () -> new ControllerCommand.CreateTopic("t", 140, 1, Map.of(), false)));
    }

    @Test
    void tenantAtItsShareCanChangeOptionsAndReplaceTopics() throws FailureException {
        start(/* maxReplicas= */ 10_000, /* maxPartitions= */ 160);
        fill(GREEDY, "metadata-memory", this::topic);
        execute(GREEDY, new ControllerCommand.AlterTopic("t0", Map.of("retention.ms", "1000"), List.of(), false));
        execute(GREEDY, new ControllerCommand.DeleteTopic("t0"));
        assertEquals(1, fill(GREEDY, "metadata-memory", this::topic));
    }

    @Test
    void newControllerLeavesRoomForTheQueuesOfOthers() throws FailureException {
        start(/* maxReplicas= */ 10_000, /* maxPartitions= */ 12 * 160);
        execute(GREEDY, topic());
        UUID topicId = Objects.requireNonNull(image.topic("t0")).id();
        Supplier<ControllerCommand> queue =
                () -> new ControllerCommand.CreateQueue("q" + names++, topicId, List.of(0L));
        assertEquals(113, fill(GREEDY, "queue-partitions", queue));
        shares = new MetadataShares(ControllerSettings.DEFAULT, live);
        assertEquals(4, fill(GREEDY, "queue-partitions", queue));
        assertTrue(fill("User:other", "queue-partitions", queue) > 0);
    }

    @Test
    void topicsThatAnAdministratorDeletesAreReleasedFromTheirCreator() throws FailureException {
        start(/* maxReplicas= */ 160, /* maxPartitions= */ 10_000);
        for (int i = 0; i < 100; i++) {
            execute(GREEDY, topic());
        }
        for (int i = 0; i < 200; i++) {
            execute("User:other", new ControllerCommand.CreateTopic("brief", 2, 1, Map.of(), false));
            execute(FairShares.ANONYMOUS, new ControllerCommand.DeleteTopic("brief"));
        }
        assertEquals(13, fill(GREEDY, "replicas", this::topic));
        assertEquals(113, largest(Limit.REPLICAS));
        assertEquals(113, largest(Limit.PARTITIONS));
    }

    @Test
    void queuesAndGroupOptionsAreReleasedFromTheirCreator() throws FailureException {
        start(/* maxReplicas= */ 10_000, /* maxPartitions= */ 10_000);
        execute(GREEDY, topic());
        UUID topicId = Objects.requireNonNull(image.topic("t0")).id();
        execute(GREEDY, new ControllerCommand.CreateQueue("kept", topicId, List.of(0L)));
        setGroupOptions(GREEDY, "kept", Map.of("share.delivery.count.limit", "3"));
        long bytes = largest(Limit.METADATA_MEMORY);
        for (int i = 0; i < 20; i++) {
            execute("User:other", new ControllerCommand.CreateTopic("brief", 1, 1, Map.of(), false));
            UUID briefId = Objects.requireNonNull(image.topic("brief")).id();
            execute("User:other", new ControllerCommand.CreateQueue("brief", briefId, List.of(0L)));
            setGroupOptions("User:other", "brief", Map.of("share.delivery.count.limit", "3"));
            setGroupOptions(FairShares.ANONYMOUS, "brief", Map.of());
            execute(FairShares.ANONYMOUS, new ControllerCommand.DeleteTopic("brief"));
        }
        assertEquals(1, largest(Limit.QUEUES));
        assertEquals(1, largest(Limit.QUEUE_PARTITIONS));
        assertEquals(1, largest(Limit.GROUP_OPTIONS));
        assertEquals(bytes, largest(Limit.METADATA_MEMORY));
    }

    @Test
    void deletingAnInheritedTopicRelievesNoTenant() throws FailureException {
        start(/* maxReplicas= */ 160, /* maxPartitions= */ 10_000);
        execute(GREEDY, new ControllerCommand.CreateTopic("old", 50, 1, Map.of(), false));
        shares = new MetadataShares(ControllerSettings.DEFAULT, live);
        execute(GREEDY, new ControllerCommand.CreateTopic("new", 10, 1, Map.of(), false));
        execute(GREEDY, new ControllerCommand.DeleteTopic("old"));
        assertEquals(10, largest(Limit.PARTITIONS));
    }

    private void setGroupOptions(String owner, String group, Map<String, String> options) throws FailureException {
        var configs = new TreeMap<>(image.dynamicConfigs());
        configs.compute(ConfigScope.group(group), (_, _) -> options.isEmpty() ? null : new TreeMap<>(options));
        MetadataImage changed =
                Copy.of(image).with(MetadataImage::dynamicConfigs, configs).build();
        shares.charge(owner, image, changed);
        image = changed;
    }

    /** What the largest holder has, which must be the greedy one. */
    private long largest(Limit limit) {
        LimitUsage usage =
                shares.withHolders(List.of(new LimitUsage(limit, 0, 1, 0))).getFirst();
        assertEquals(GREEDY, usage.largest().holder(), limit::toString);
        return usage.largest().used();
    }
}
