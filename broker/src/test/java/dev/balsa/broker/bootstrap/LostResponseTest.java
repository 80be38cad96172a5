package dev.balsa.broker.bootstrap;

import static dev.balsa.broker.bootstrap.TestNode.connect;
import static dev.balsa.broker.bootstrap.TestNode.directory;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.proto.internal.v1.NodeState;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * One of three nodes is restored from an older copy, and the responses to some probes are lost or late. These are
 * counterexamples to the broken variants of {@code broker/models/rollback.pml}.
 */
class LostResponseTest {
    private final TestNode restored;
    private final TestNode witness;
    private final TestNode lagging;

    LostResponseTest() throws IOException {
        TestNode.Cluster cluster = new TestNode.Cluster(List.of(List.of(1, 2, 3)));
        TestNode copy = cluster.format(directory(1, 0), "live1");
        TestNode second = cluster.format(directory(2, 0), "live2");
        TestNode third = cluster.format(directory(3, 0), "live3");
        connect(copy, second, third);
        connect(copy.restart(), second);
        restored = copy.restart();
        witness = second.restart();
        lagging = third.restart();
    }

    @Test
    void witnessKeepsItsDataIfOnlyTheLaggingNodeKnowsOfTheMeeting() throws IOException {
        loseResponse(restored, lagging);

        witness.probe(restored);
        witness.probe(lagging);

        assertEquals(List.of(restored), evicted());
    }

    @Test
    void witnessKeepsItsDataIfOnlyTheRestoredNodeKnowsOfTheMeeting() throws IOException {
        loseResponse(lagging, restored);

        witness.probe(lagging);
        restored.probe(witness);

        assertEquals(List.of(restored), evicted());
    }

    @Test
    void partnerDoesNotAdmitAWitnessThatHasNotSeenTheBranch() throws IOException {
        connect(restored, lagging);

        loseResponse(witness, lagging);

        assertFalse(lagging.admits(witness));
    }

    @Test
    void responseFromBeforeTheBranchHadAPartnerDoesNotAdmitTheWitness() throws IOException {
        loseResponse(restored, lagging);
        NodeState request = lagging.detector.request(2);
        NodeState response = witness.detector.onRequest(request);
        connect(restored, lagging);

        lagging.detector.onResponse(request, response);

        assertFalse(lagging.admits(witness));
    }

    @Test
    void admittingTheRestoredNodeDisconnectsAKnownWitness() throws IOException {
        loseResponse(restored, lagging);
        connect(witness, lagging);
        assertTrue(lagging.admits(witness));

        connect(restored, lagging);

        assertTrue(lagging.admits(restored));
        assertFalse(lagging.admits(witness));
    }

    @Test
    void puttingTheOriginalBackDoesNotHideTheDivergence() throws IOException {
        TestNode.Cluster cluster = new TestNode.Cluster(List.of(List.of(1, 2, 3)));
        TestNode original = cluster.format(directory(1, 0), "live1");
        TestNode second = cluster.format(directory(2, 0), "live2");
        TestNode third = cluster.format(directory(3, 0), "live3");
        connect(original, second, third);
        TestNode hotCopy = original.restart();
        original.journalPosition++;
        connect(original, second);
        connect(hotCopy, third);
        TestNode returned = second.restart();
        loseResponse(original.restart(), returned);

        returned.probe(third);

        assertEquals(
                Optional.of(Eviction.Cause.DIVERGED),
                returned.detector.eviction().map(Eviction::cause));
        assertEquals(Optional.empty(), third.detector.eviction());
    }

    private static void loseResponse(TestNode caller, TestNode peer) throws IOException {
        NodeState _ = peer.detector.onRequest(caller.detector.request(peer.id.brokerId()));
    }

    private List<TestNode> evicted() {
        return Stream.of(restored, witness, lagging)
                .filter(node -> node.detector.eviction().isPresent())
                .toList();
    }
}
