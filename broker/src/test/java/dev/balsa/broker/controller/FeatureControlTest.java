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
import dev.balsa.broker.metadata.MetadataRecord.FeatureLevelRaised;
import dev.balsa.broker.metadata.MetadataRecordBatch;
import dev.balsa.broker.testing.TestState;
import dev.balsa.raft.ReplicaId;
import dev.balsa.testing.MemoryStateStore;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;

class FeatureControlTest {
    /** A level that exists only in this test. */
    private static final int NEXT_LEVEL = FeatureLevel.LATEST + 1;

    private static final FeatureRange NEXT_VERSION = new FeatureRange(FeatureLevel.BASELINE, NEXT_LEVEL);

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
        assertFails(cause, () -> evaluator.evaluate(image, command));
    }

    private static void assertFails(String cause, Executable action) {
        String message = assertThrows(FailureException.class, action).failure().message();
        assertTrue(message.contains(cause), message);
    }

    @Test
    void newClusterStartsAtTheLatestLevelAndRejectsOlderBrokers() throws Exception {
        assertRejected("broker 2 supports 1 to 7", register(2, new FeatureRange(1, 7)));
        apply(register(1, FeatureRange.SUPPORTED));

        assertEquals(FeatureLevel.LATEST, image.featureLevel());
        assertRejected("broker 2 supports 1 to 7", register(2, new FeatureRange(1, 7)));
        assertRejected("cannot be lowered", new RaiseFeatureLevel(FeatureLevel.BASELINE - 1));
        assertRejected("the controller supports", new RaiseFeatureLevel(NEXT_LEVEL));
    }

    @Test
    void firstRegistrationWritesTheLevelForBrokersThatStartBelowTheBaseline() throws Exception {
        RegisterBroker first = register(1, new FeatureRange(FeatureLevel.UNSET, FeatureLevel.BASELINE));

        assertEquals(
                new FeatureLevelRaised(FeatureLevel.BASELINE),
                evaluator.evaluate(image, first).records().getFirst());
    }

    @Test
    void nextLevelStartsOnlyOnRequestAndAfterEveryBrokerIsUpgraded() throws Exception {
        apply(register(1, FeatureRange.SUPPORTED));
        apply(register(2, FeatureRange.SUPPORTED));
        apply(register(1, NEXT_VERSION));
        assertFails("brokers [2]", () -> FeatureControl.raise(image, NEXT_LEVEL, NEXT_VERSION));

        RegisterBroker upgraded = register(2, NEXT_VERSION);
        assertEquals(List.of(), FeatureControl.admit(image, upgraded.registration(), NEXT_VERSION));
        apply(upgraded);
        assertFails(
                "needs feature level " + NEXT_LEVEL,
                () -> FeatureControl.checkLevel("a feature", NEXT_LEVEL, image.featureLevel()));

        // Bypasses the codec, which rejects the level.
        image = new ImageBuilder(image)
                .applyAll(FeatureControl.raise(image, NEXT_LEVEL, NEXT_VERSION).records())
                .image();
        FeatureControl.checkLevel("a feature", NEXT_LEVEL, image.featureLevel());
        assertRejected("broker 2 supports " + FeatureRange.SUPPORTED, register(2, FeatureRange.SUPPORTED));
    }

    @Test
    void controllerChangesNothingInAClusterBelowTheBaseline() {
        image = new ImageBuilder(image)
                .apply(new FeatureLevelRaised(7))
                .apply(new MetadataRecord.BrokerRegistered(
                        register(1, new FeatureRange(1, 7)).registration()))
                .image();

        assertRejected("run an earlier version", register(1, FeatureRange.SUPPORTED));
        assertRejected("needs feature level 8", new ControllerCommand.CreateTopic("new", 1, 1, Map.of(), false));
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
