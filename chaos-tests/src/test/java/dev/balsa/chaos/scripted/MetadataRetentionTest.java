package dev.balsa.chaos.scripted;

import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.chaos.simulated.ScriptedCluster;
import dev.balsa.proto.v1.ReplicaStatus;
import org.junit.jupiter.api.Test;

/** Retention of the metadata log. */
class MetadataRetentionTest {
    private final ScriptedCluster cluster = new ScriptedCluster(3, 3)
            .option("log.retention.check.interval.ms", "50")
            .option("metadata.log.segment.bytes", "4KiB")
            .option("metadata.max.retention.bytes", "4KiB")
            .startAll();

    /** The missed entries are deleted, so the controller catches up through InstallSnapshot. */
    @Test
    void laggingControllerInstallsSnapshot() {
        cluster.via(1).createTopic("before", 1, 3);
        awaitTopic("before");
        long knownIndex = metadataLog(3).getLastIndex();
        cluster.kill(3);
        for (int changes = 0; !hasDeleted(1, knownIndex + 1) || !hasDeleted(2, knownIndex + 1); changes++) {
            assertTrue(changes < 2_000, "the metadata log is never truncated");
            cluster.via(1).alterTopic("before", "retention.ms", Integer.toString(1_000_000 + changes));
        }
        cluster.via(1).createTopic("after", 1, 2);
        cluster.via(1).produce("before", 0, "kept");

        cluster.start(3);
        awaitTopic("after");
        assertTrue(hasDeleted(3, knownIndex + 1), "expected a snapshot instead of the missed entries");

        cluster.kill(2);
        cluster.via(3).produce("before", 0, "needed");
        cluster.via(3).createTopic("decided-with-it", 1, 1);
        // The installed snapshot survives a restart.
        cluster.kill(3);
        cluster.start(3);
        awaitTopic("decided-with-it");
        awaitTopic("after");
    }

    private void awaitTopic(String name) {
        cluster.eventually(() -> cluster.via(3).metadata(name, 0));
    }

    private boolean hasDeleted(int broker, long index) {
        return metadataLog(broker).getFirstIndex() > index;
    }

    private ReplicaStatus metadataLog(int broker) {
        return cluster.via(broker).replicas("").stream()
                .filter(replica -> replica.getGroupId() == 0)
                .findFirst()
                .orElseThrow();
    }
}
