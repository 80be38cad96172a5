package dev.balsa.broker.bootstrap;

import static dev.balsa.broker.bootstrap.TestNode.connect;
import static dev.balsa.broker.bootstrap.TestNode.directory;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.proto.internal.v1.NodeState;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** Node 1 of five is restored from an older copy, and meets lagging nodes before any witness of its newer state. */
class DivergenceTest {
    private static final List<Integer> CONTROLLERS = List.of(3, 4, 5);

    /** Indexed by node id. */
    private final TestNode[] nodes = new TestNode[6];

    private TestNode.Cluster cluster;

    @Test
    void smallerBranchIsQuarantined() throws IOException {
        restoreWithPartners(List.of(CONTROLLERS, List.of(1, 2, 3)), 2);
        connectAll();
        assertEquals(Map.of(1, Eviction.Cause.ROLLED_BACK, 2, Eviction.Cause.DIVERGED), evictions());
    }

    @Test
    void witnessRejectsThePartnerUntilItIsQuarantined() throws IOException {
        restoreWithPartners(List.of(CONTROLLERS, List.of(1, 2, 3)), 2);
        NodeState _ = nodes[3].detector.onRequest(nodes[2].detector.request(3));
        assertFalse(nodes[3].admits(nodes[2]));
    }

    @Test
    void largerBranchPrevails() throws IOException {
        restoreWithPartners(List.of(CONTROLLERS, List.of(1, 2, 4)), 2, 3);
        connectAll();
        assertEquals(Map.of(4, Eviction.Cause.DIVERGED, 5, Eviction.Cause.DIVERGED), evictions());
    }

    /** With one more partner, the branch would prevail over the witness for which node 2 has already given way. */
    @Test
    void branchDoesNotGrowOnceAWitnessHasSeenIt() throws IOException {
        restoreWithPartners(List.of(CONTROLLERS, List.of(1, 2, 3)), 2);
        nodes[3].probe(nodes[1]);
        nodes[2].probe(nodes[3]);
        nodes[5] = cluster.format(directory(5, 1), "live5");
        connect(nodes[1], nodes[5]);
        connectAll();
        assertEquals(Map.of(1, Eviction.Cause.ROLLED_BACK, 2, Eviction.Cause.DIVERGED), evictions());
    }

    /** No witness has reached node 1, so it records the new directory of node 2 as a further partner. */
    @Test
    void partnerThatReturnsFromItsQuarantineCountsOnce() throws IOException {
        restoreWithPartners(List.of(CONTROLLERS, List.of(1, 2, 3)), 2);
        nodes[2].probe(nodes[3]);
        assertEquals(Map.of(2, Eviction.Cause.DIVERGED), evictions());
        nodes[1] = nodes[1].restart();
        nodes[2] = cluster.format(directory(2, 1), "live2");
        connect(nodes[1], nodes[2]);
        assertTrue(nodes[1].admits(nodes[2]));

        connect(nodes[1], nodes[3], nodes[4], nodes[5]);
        assertEquals(Map.of(1, Eviction.Cause.ROLLED_BACK), evictions());
    }

    @Test
    void largerBranchAdmitsAWitnessThatHasGivenWay() throws IOException {
        restoreWithPartners(List.of(CONTROLLERS, List.of(1, 2, 4)), 2, 3);
        nodes[4].probe(nodes[1]);
        assertEquals(Map.of(4, Eviction.Cause.DIVERGED), evictions());
        nodes[4] = cluster.format(directory(4, 1), "live4");
        connect(nodes[1], nodes[4]);
        assertTrue(nodes[1].admits(nodes[4]));
    }

    /** The witness ignores requests from a new address until it has probed that address itself. */
    @Test
    void movedPartnerOfTheLargerBranchWaitsUntilTheWitnessHasComparedLineages() throws IOException {
        restoreWithPartners(List.of(CONTROLLERS, List.of(1, 2, 4)), 2, 3);
        nodes[2] = nodes[2].copyTo("moved2");
        nodes[2].probe(nodes[4]);
        nodes[2].probe(nodes[4]);
        assertEquals(Map.of(), evictions());
        assertFalse(nodes[2].admits(nodes[4]));

        connect(nodes[4], nodes[2]);
        assertEquals(Map.of(4, Eviction.Cause.DIVERGED), evictions());
    }

    @Test
    void movedPartnerOfTheSmallerBranchIsQuarantined() throws IOException {
        restoreWithPartners(List.of(CONTROLLERS, List.of(1, 2, 3)), 2);
        nodes[3].groups = List.of(CONTROLLERS);
        nodes[2] = nodes[2].copyTo("moved2");
        connect(nodes[2], nodes[3]);
        assertEquals(Map.of(2, Eviction.Cause.DIVERGED), evictions());
    }

    @Test
    void partnerThatSharesNoGroupWithTheRestoredNodeKeepsItsData() throws IOException {
        restoreWithPartners(List.of(CONTROLLERS, List.of(1, 3, 4), List.of(2, 4, 5)), 2);
        connectAll();
        assertEquals(Map.of(1, Eviction.Cause.ROLLED_BACK), evictions());
        assertTrue(nodes[3].admits(nodes[2]));
    }

    @Test
    void partnerIsQuarantinedAlthoughTheWitnessesHaveMovedItsReplica() throws IOException {
        restoreWithPartners(List.of(CONTROLLERS, List.of(1, 2, 3)), 2);
        for (int witness = 3; witness <= 5; witness++) {
            nodes[witness].groups = List.of(CONTROLLERS, List.of(1, 3, 5));
        }
        nodes[2].probe(nodes[3]);
        nodes[2].probe(nodes[3]);
        assertFalse(nodes[2].admits(nodes[3]));
        connectAll();
        assertEquals(Map.of(1, Eviction.Cause.ROLLED_BACK, 2, Eviction.Cause.DIVERGED), evictions());
    }

    @Test
    void partnerKeepsTheOnlyOtherReplicaOfAPartition() throws IOException {
        restoreWithPartners(List.of(CONTROLLERS, List.of(1, 2)), 2);
        for (int witness = 3; witness <= 5; witness++) {
            nodes[witness].groups = List.of(CONTROLLERS);
        }
        connectAll();
        assertEquals(Map.of(1, Eviction.Cause.ROLLED_BACK), evictions());
        assertTrue(nodes[2].admits(nodes[3]));
    }

    @Test
    void partnerIsQuarantinedIfTheCopyIsOfTheOnlyController() throws IOException {
        restoreWithPartners(List.of(List.of(1), List.of(2, 4, 5), List.of(3, 4, 5)), 2);
        for (int witness = 3; witness <= 5; witness++) {
            nodes[witness].groups = List.of(List.of(1, 3, 4), List.of(2, 4, 5), List.of(3, 4, 5));
        }
        connectAll();
        assertEquals(Map.of(1, Eviction.Cause.ROLLED_BACK, 2, Eviction.Cause.DIVERGED), evictions());
    }

    @Test
    void partnerIsQuarantinedIfTheOnlyControllerWasCopiedWhileAnotherWasBeingAdded() throws IOException {
        restoreWithPartners(List.of(List.of(1, 3), List.of(2, 4, 5), List.of(3, 4, 5)), 2);
        for (int member = 1; member <= 2; member++) {
            nodes[member].groups = List.of(List.of(1), List.of(2, 4, 5), List.of(3, 4, 5));
        }
        connectAll();
        assertEquals(Map.of(1, Eviction.Cause.ROLLED_BACK, 2, Eviction.Cause.DIVERGED), evictions());
    }

    @Test
    void partnerIsQuarantinedAlthoughBothSidesHaveReplacedTheRestoredController() throws IOException {
        restoreWithPartners(List.of(List.of(1, 2, 3), List.of(2, 4, 5)), 2);
        for (int id = 1; id <= 5; id++) {
            nodes[id].groups = List.of(id <= 2 ? List.of(2) : CONTROLLERS, List.of(2, 4, 5));
        }
        connectAll();
        assertEquals(Map.of(1, Eviction.Cause.ROLLED_BACK, 2, Eviction.Cause.DIVERGED), evictions());
    }

    @Test
    void partnerIsQuarantinedIfTheRestoredNodeBecameAControllerLater() throws IOException {
        restoreWithPartners(List.of(CONTROLLERS, List.of(2, 4, 5)), 2);
        nodes[1].groups = List.of(List.of(1, 2, 3));
        nodes[1].detector.maintain();
        connect(nodes[1], nodes[2]);
        nodes[1].groups = List.of(CONTROLLERS);
        connectAll();
        assertEquals(Map.of(1, Eviction.Cause.ROLLED_BACK, 2, Eviction.Cause.DIVERGED), evictions());
    }

    /** The partners that the restored node had before its copy was taken do not count. */
    @Test
    void partnerKeepsItsDataIfTheBranchIsHalfOfTheControllers() throws IOException {
        restoreWithPartners(List.of(List.of(1, 2, 3, 4), List.of(2, 4, 5)), 2);
        connectAll();
        assertEquals(Map.of(1, Eviction.Cause.ROLLED_BACK), evictions());
    }

    @Test
    void witnessRejectsAnObserverOfTheBranchWhileTheControllersChange() throws IOException {
        restoreWithPartners(List.of(List.of(1, 3), List.of(2, 4, 5), List.of(3, 4, 5)), 2);
        nodes[4].groups = List.of(List.of(1), List.of(2, 4, 5), List.of(3, 4, 5));
        NodeState response = nodes[4].detector.onRequest(nodes[2].detector.request(4));
        assertEquals(List.of(nodes[1].id.incarnation().toString()), response.getAbandonedBranchesList());
    }

    @Test
    void partnerKeepsItsDataWhenItLaterJoinsAGroupOfTheRestoredNode() throws IOException {
        restoreWithPartners(List.of(CONTROLLERS, List.of(1, 3, 4)), 2);
        connectAll();
        nodes[2].groups = List.of(CONTROLLERS, List.of(1, 2, 4));
        connectAll();
        assertEquals(Map.of(1, Eviction.Cause.ROLLED_BACK), evictions());
    }

    @Test
    void partnerDoesNotTakeTheWordOfAWitnessWithoutProof() throws IOException {
        form(List.of(CONTROLLERS, List.of(1, 2, 3)));
        NodeState request = nodes[2].detector.request(3);
        nodes[2].detector.onResponse(
                request,
                nodes[3].detector.onRequest(request).toBuilder()
                        .addAbandonedBranches(nodes[1].id.incarnation().toString())
                        .build());
        assertEquals(Map.of(), evictions());
    }

    private void form(List<List<Integer>> groups) throws IOException {
        cluster = new TestNode.Cluster(groups);
        for (int id = 1; id <= 5; id++) {
            nodes[id] = cluster.format(directory(id, 0), "live" + id);
        }
        connectAll();
    }

    /** The partners are nodes 2 and up. They miss the start of node 1 that the restore then erases. */
    private void restoreWithPartners(List<List<Integer>> groups, int... partners) throws IOException {
        form(groups);
        TestNode original = nodes[1].restart();
        for (int witness = partners.length + 2; witness <= 5; witness++) {
            connect(original, nodes[witness]);
            nodes[witness] = nodes[witness].restart();
        }
        nodes[1] = nodes[1].restart();
        for (int partner : partners) {
            nodes[partner] = nodes[partner].restart();
        }
        connect(Arrays.copyOfRange(nodes, 1, partners.length + 2));
        assertTrue(nodes[2].admits(nodes[1]));
    }

    private void connectAll() throws IOException {
        connect(Arrays.copyOfRange(nodes, 1, 6));
    }

    private Map<Integer, Eviction.Cause> evictions() {
        Map<Integer, Eviction.Cause> causes = new TreeMap<>();
        for (int id = 1; id <= 5; id++) {
            int node = id;
            nodes[id].detector.eviction().ifPresent(eviction -> causes.put(node, eviction.cause()));
        }
        return causes;
    }
}
