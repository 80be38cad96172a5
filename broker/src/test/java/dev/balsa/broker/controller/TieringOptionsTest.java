package dev.balsa.broker.controller;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.config.TopicOption;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.metadata.ConfigScope;
import dev.balsa.broker.metadata.ImageBuilder;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataRecords;
import dev.balsa.broker.metadata.PartitionImage;
import dev.balsa.broker.metadata.TopicDefaults;
import dev.balsa.broker.metadata.TopicImage;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TieringOptionsTest {
    private static final Map<String, String> TIERED = Map.of("remote.storage.enable", "true");

    private MetadataImage image = MetadataImage.EMPTY;

    private void run(ControllerCommand command) throws FailureException {
        var evaluator = new CommandEvaluator(ControllerSettings.DEFAULT, _ -> true, UUID::randomUUID, List.of(1));
        image = new ImageBuilder(image)
                .applyAll(evaluator.evaluate(image, command).records())
                .image();
    }

    @BeforeEach
    void createTieredTopic() {
        UUID id = new UUID(1, 1);
        image = new ImageBuilder(image)
                .apply(MetadataRecords.topicCreated("t", id, 1, new TreeMap<>(TIERED)))
                .apply(MetadataRecords.partitionCreated(
                        id, new PartitionImage(0, new RaftGroupId(1), List.of(new ReplicaId(1, id)))))
                .image();
    }

    @ParameterizedTest
    @CsvSource({
        "local.retention.ms=1000 local.retention.bytes=1000,",
        "retention.ms=-1 local.retention.ms=-1,",
        "local.retention.ms=-1, must not exceed retention.ms",
        "retention.bytes=5 local.retention.bytes=6, must not exceed retention.bytes",
        "cleanup.policy=compact, cannot be tiered",
        "remote.log.copy.disable=true,",
        "remote.log.copy.disable=true local.retention.ms=5, set it to -2",
        "remote.storage.enable=false, confirm with",
        "remote.storage.enable=false remote.log.delete.on.disable=true cleanup.policy=compact,"
    })
    void changesFollowTheRulesOfKafka(String options, @Nullable String error) throws FailureException {
        Map<String, String> set = Stream.of(options.split(" "))
                .map(option -> option.split("="))
                .collect(Collectors.toMap(pair -> pair[0], pair -> pair[1]));
        var command = new ControllerCommand.AlterConfigs(
                ConfigScope.topic("t"), ConfigChange.of(set, List.of()), false, false);
        if (error == null) {
            run(command);
        } else {
            String message = assertThrows(FailureException.class, () -> run(command))
                    .failure()
                    .message();
            assertTrue(message.contains(error), message);
        }
    }

    @Test
    void onlyTurningItOnNeedsAStore() throws FailureException {
        TopicImage topic = Objects.requireNonNull(image.topic("t"));
        TieringOptions.check(image, topic, /* hasObjectStore= */ false);

        run(new ControllerCommand.DeleteTopic("t"));
        TieringOptions.check(image, topic, true);
        assertThrows(FailureException.class, () -> TieringOptions.check(image, topic, false));
    }

    @Test
    void aLaterDefaultCompactsNoTieredTopic() throws FailureException {
        run(new ControllerCommand.AlterConfigs(
                ConfigScope.CLUSTER,
                ConfigChange.of(Map.of("log.cleanup.policy", "compact,delete"), List.of()),
                false,
                false));
        assertEquals("delete", TopicDefaults.of(image).textOf(TopicOption.CLEANUP_POLICY, TIERED));
        assertEquals("", TopicDefaults.cleanupFor(TIERED, "compact"));
        TieringOptions.check(image, TIERED, Map.of("remote.storage.enable", "true", "retention.ms", "5"), true);
        assertThrows(FailureException.class, () -> TieringOptions.check(image, Map.of(), TIERED, true));
    }

    @Test
    void aTieredTopicRollsHourlyUnlessBrokersSayOtherwise() {
        assertEquals(3_600_000, TopicDefaults.of(image).valueOf(TopicOption.SEGMENT_MS, TIERED));
        assertEquals(
                7_200_000,
                TopicDefaults.of(image, 1, Map.of("log.roll.hours", "2")).valueOf(TopicOption.SEGMENT_MS, TIERED));
    }
}
