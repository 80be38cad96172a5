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
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataRecordBatch;
import dev.balsa.broker.testing.TestState;
import dev.balsa.proto.internal.v1.MetadataRecord;
import dev.balsa.raft.ReplicaId;
import dev.balsa.testing.MemoryStateStore;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;

class FeatureControlTest {
    /** A level that exists only in this test. */
    private static final int NEXT_LEVEL = FeatureLevel.LATEST + 1;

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
    void newClusterStartsAtTheLatestLevelAndRejectsBrokersThatDoNotSupportIt() throws Exception {
        assertRejected("broker 2 supports 8 to 9", register(2, new FeatureRange(8, 9)));
        apply(register(1, FeatureRange.SUPPORTED));

        assertEquals(FeatureLevel.LATEST, image.featureLevel());
        assertRejected("broker 2 supports 8 to 9", register(2, new FeatureRange(8, 9)));
        assertRejected("cannot be lowered", new RaiseFeatureLevel(FeatureLevel.UNSET));
        assertRejected("the controller supports", new RaiseFeatureLevel(NEXT_LEVEL));
    }

    @Test
    void fencedDirectoryCannotRegisterAgain() throws Exception {
        apply(register(2, FeatureRange.SUPPORTED));
        apply(new FenceDirectories(List.of(directory(2))));

        assertRejected("declared this data directory of broker 2 lost", register(2, FeatureRange.SUPPORTED));
    }
}
