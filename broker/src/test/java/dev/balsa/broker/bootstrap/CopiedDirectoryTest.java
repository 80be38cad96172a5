package dev.balsa.broker.bootstrap;

import static dev.balsa.broker.bootstrap.TestNode.connect;
import static dev.balsa.broker.bootstrap.TestNode.directory;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.common.net.Endpoint;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Copies of data directories meet the cluster of nodes 1 to 3 that they came from. The test delivers every probe. */
class CopiedDirectoryTest {
    private final TestNode.Cluster cluster = new TestNode.Cluster(List.of(List.of(1, 2, 3)));
    private TestNode one;
    private TestNode two;
    private TestNode three;

    @BeforeEach
    void formCluster() throws IOException {
        one = cluster.format(directory(1, 0), "live1");
        two = cluster.format(directory(2, 0), "live2");
        three = cluster.format(directory(3, 0), "live3");
        connect(one, two, three);
    }

    @Test
    void recoveredCopyIsIgnoredWhileItsOriginalRuns() throws IOException {
        TestNode copy = one.copyTo("copy1").recoverWithout(two, three);
        restartCluster();
        connect(copy, two, three);
        assertUnharmed(one, two, three, copy);
        assertTrue(two.admits(one));
        assertEquals(List.of(), two.doubts());
    }

    @Test
    void recoveredCopyAtTheAddressOfItsOriginalIsReported() throws IOException {
        TestNode copy = one.restart().recoverWithout(two, three);
        restartCluster();
        two = two.restart();
        connect(copy, two);
        assertUnharmed(two);
        assertEquals(1, two.doubts().size());
    }

    @Test
    void nodeThatWasDownSinceTheBackupObeysOnlyAListedAddress() throws IOException {
        TestNode copy = one.copyTo("copy1").recoverWithout(two, three);
        two = two.restart();
        connect(copy, two);
        assertUnharmed(two);
        assertEquals(List.of("live1:1"), two.detector.targets().get(1));
        assertEquals(1, two.doubts().size());

        two.listed.put(1, Endpoint.parse("copy1:1"));
        connect(copy, two);
        assertEquals(Optional.of(Eviction.Cause.FENCED), two.detector.eviction().map(Eviction::cause));
    }

    @Test
    void hotCopyThatAdvertisesTheAddressOfItsOriginalCannotFence() throws IOException {
        TestNode copy = one.restart().recoverWithout(two, three);
        copy.probe(two);
        connect(one, two, three);
        assertUnharmed(one, two, three);
    }

    @Test
    void hotCopyDoesNotReplaceItsRunningOriginal() throws IOException {
        TestNode copy = one.copyTo("copy1");
        copy.probe(two);
        assertEquals(List.of("live1:1"), two.detector.targets().get(1));
        connect(one, two, three);
        assertUnharmed(one, two, three);
        assertFalse(two.admits(copy) || copy.admits(two));
    }

    @Test
    void fenceOfACopyIsNotAcceptedFromAThirdNode() throws IOException {
        TestNode copy = one.restart().recoverWithout(two, three);
        restartCluster();
        TestNode replacement = cluster.format(directory(3, 1), "live3");
        connect(copy, replacement);
        assertTrue(replacement.detector.isFenced(two.id));
        one = one.restart();
        two = two.restart();
        connect(replacement, one, two);
        assertUnharmed(one, two);
    }

    @Test
    void majorityOfCopiesIsNoDivergence() throws IOException {
        TestNode first = one.copyTo("copy1");
        TestNode third = three.copyTo("copy3");
        TestNode added = cluster.format(directory(4, 0), "copy4");
        connect(first, third, added);
        assertTrue(first.admits(third));
        restartCluster();
        one = one.restart();
        two = two.restart();
        added.probe(one);
        added.probe(two);
        first.probe(two);
        assertUnharmed(one, two);
    }

    @Test
    void copyOfARecoveredClusterCannotFenceIt() throws IOException {
        one = one.restart().recoverWithout(two, three);
        two = cluster.format(directory(2, 1), "live2");
        three = cluster.format(directory(3, 1), "live3");
        connect(one, two, three);
        assertTrue(one.admits(two) && two.admits(three));
        TestNode copy = one.copyTo("copy1").recoverWithout(two, three);
        connect(copy, two, three);
        assertEquals(Optional.empty(), two.detector.eviction());
        assertFalse(two.detector.isFenced(three.id));
    }

    @Test
    void originalSurvivorFencesReturningNodes() throws IOException {
        one = one.restart().recoverWithout(two, three);
        connect(one, two);
        assertEquals(Optional.of(Eviction.Cause.FENCED), two.detector.eviction().map(Eviction::cause));
    }

    @Test
    void backupFromBeforeARecoveryIsRolledBack() throws IOException {
        TestNode restored = one.restart();
        restartCluster();
        two.recoverWithout(three);
        connect(restored, two);
        assertEquals(
                Optional.of(Eviction.Cause.ROLLED_BACK),
                restored.detector.eviction().map(Eviction::cause));
    }

    private void restartCluster() throws IOException {
        one = one.restart();
        two = two.restart();
        three = three.restart();
        connect(one, two, three);
    }

    private static void assertUnharmed(TestNode... nodes) {
        for (TestNode node : nodes) {
            assertEquals(Optional.empty(), node.detector.eviction(), node.host);
            assertTrue(node.host.startsWith("copy") || node.store.fenced().isEmpty(), node.host);
        }
    }
}
