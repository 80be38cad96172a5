package dev.balsa.broker.controller;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.controller.ControllerCommand.FenceDirectories;
import dev.balsa.broker.controller.ControllerCommand.RaiseFeatureLevel;
import dev.balsa.broker.controller.ControllerCommand.RegisterBroker;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.metadata.BrokerRegistration;
import dev.balsa.broker.metadata.FeatureLevel;
import dev.balsa.broker.metadata.FeatureRange;
import dev.balsa.broker.metadata.ImageBuilder;
import dev.balsa.broker.metadata.MetadataDelta;
import dev.balsa.broker.metadata.MetadataFormatException;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataRecord;
import dev.balsa.broker.metadata.MetadataRecord.DirectoriesFenced;
import dev.balsa.broker.metadata.MetadataRecord.FeatureLevelRaised;
import dev.balsa.broker.metadata.MetadataRecordBatch;
import dev.balsa.broker.replication.store.MemoryStateStore;
import dev.balsa.broker.testing.TestState;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.raft.ReplicaId;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class FeatureControlTest {
    private final CommandEvaluator evaluator =
            new CommandEvaluator(ControllerSettings.DEFAULT, _ -> true, UUID::randomUUID, List.of(1, 2));
    private final StoredImage store = TestState.image(new MemoryStateStore(), directory(1));
    private MetadataImage image = MetadataImage.EMPTY;

    private static ReplicaId directory(int id) {
        return new ReplicaId(id, new UUID(id, id));
    }

    private static RegisterBroker register(int id, FeatureRange features) {
        return new RegisterBroker(
                new BrokerRegistration(id, directory(id).incarnation(), "h:1", "p:1", "", false, features));
    }

    /** Passes the records through the codec and the store, as a follower that restarts would. */
    private void apply(ControllerCommand command) throws Exception {
        List<MetadataRecord> records = MetadataRecordBatch.decode(
                MetadataRecordBatch.encode(evaluator.evaluate(image, command).records(), 0));
        MetadataDelta delta = new ImageBuilder(image)
                .version(image.version() + 1)
                .applyAll(records)
                .delta();
        TestState.save(store, delta);
        image = store.load();
        assertEquals(delta.image(), image);
    }

    private void assertRejected(String cause, ControllerCommand command) {
        String message = assertThrows(FailureException.class, () -> evaluator.evaluate(image, command))
                .failure()
                .message();
        assertTrue(message.contains(cause), message);
    }

    @Test
    void newClusterStartsAtTheLatestLevelAndRejectsOlderBrokers() throws Exception {
        apply(register(1, FeatureRange.SUPPORTED));

        assertEquals(FeatureLevel.LATEST, image.featureLevel());
        assertRejected("broker 2 supports 1", register(2, FeatureRange.BASELINE));
        assertRejected("cannot be lowered", new RaiseFeatureLevel(FeatureLevel.BASELINE));
        assertRejected("the controller supports", new RaiseFeatureLevel(FeatureLevel.LATEST + 1));
    }

    @Test
    void levelRisesOnlyOnRequestAndAfterEveryBrokerIsUpgraded() throws Exception {
        apply(register(1, FeatureRange.BASELINE));
        apply(register(2, FeatureRange.BASELINE));
        apply(register(1, FeatureRange.SUPPORTED));
        assertRejected("brokers [2]", new RaiseFeatureLevel(FeatureLevel.LATEST));

        apply(register(2, FeatureRange.SUPPORTED));
        assertEquals(FeatureLevel.BASELINE, image.featureLevel());
        apply(new RaiseFeatureLevel(FeatureLevel.LATEST));
        assertEquals(FeatureLevel.LATEST, image.featureLevel());
    }

    @Test
    void theKafkaAddressIsStoredOnlyFromItsLevel() throws Exception {
        var listening = new RegisterBroker(new BrokerRegistration(
                1, directory(1).incarnation(), "h:1", "p:1", "", false, FeatureRange.SUPPORTED, "k:1"));
        apply(register(1, FeatureRange.BASELINE));
        apply(listening);
        assertEquals(register(1, FeatureRange.SUPPORTED).registration(), image.broker(1));

        apply(new RaiseFeatureLevel(FeatureLevel.KAFKA));
        apply(listening);
        assertEquals(listening.registration(), image.broker(1));
    }

    @Test
    void topicOptionsThatOlderLeadersIgnoreNeedTheLevel() throws Exception {
        apply(register(1, FeatureRange.BASELINE));
        apply(new ControllerCommand.CreateTopic("old", 1, 1, Map.of("retention.ms", "5"), false));
        Map<String, String> configs = Map.of("message.timestamp.type", "LogAppendTime");
        assertRejected("needs feature level 2", new ControllerCommand.CreateTopic("new", 1, 1, configs, false));
        assertRejected("needs feature level 2", new ControllerCommand.AlterTopic("old", configs, List.of(), false));
    }

    @Test
    void recordAboveTheClusterLevelIsRejected() {
        List<MetadataRecord> records = List.of(new DirectoriesFenced(List.of(directory(2))));
        FailureException rejected =
                assertThrows(FailureException.class, () -> FeatureControl.checkEnabled(image, records));
        assertEquals(ErrorReason.UNSUPPORTED_VERSION, rejected.failure().reason());
    }

    @Test
    void brokerDoesNotApplyALevelThatItDoesNotSupport() {
        ByteBuffer batch = MetadataRecordBatch.encode(List.of(new FeatureLevelRaised(99)), 0);
        String message = assertThrows(MetadataFormatException.class, () -> MetadataRecordBatch.decode(batch))
                .toString();
        assertTrue(message.contains("feature level 99"), message);
    }

    @Test
    void fencedDirectoryCannotRegisterAgain() throws Exception {
        apply(register(2, FeatureRange.SUPPORTED));
        apply(new FenceDirectories(List.of(directory(2))));

        assertRejected("declared this data directory of broker 2 lost", register(2, FeatureRange.SUPPORTED));
    }
}
