package dev.balsa.broker.cluster.bootstrap;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.common.net.Endpoint;
import dev.balsa.log.crash.CrashFs;
import dev.balsa.proto.internal.v1.DirectoryStart;
import dev.balsa.proto.internal.v1.HistoryState;
import dev.balsa.proto.internal.v1.NodeState;
import dev.balsa.raft.ReplicaId;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Copies of data directories meet the cluster of nodes 1 to 3 that they came from. The test delivers every probe. */
class CopiedDirectoryTest {
    private static final Path DATA = Path.of("/data");
    private static final HistoryState EMPTY = HistoryState.getDefaultInstance();

    private long starts;
    private TestNode one;
    private TestNode two;
    private TestNode three;

    /** One start of a directory. */
    private final class TestNode implements RollbackDetector.Host {
        final ReplicaId id;
        final String host;
        final Map<Integer, Endpoint> listed = new TreeMap<>();
        final CrashFs disk = new CrashFs(1);
        final Prober prober = new Prober(
                _ -> {
                    throw new AssertionError("the test sends the probes");
                },
                Runnable::run);
        final HistoryStore store;
        final RollbackDetector detector;

        TestNode(ReplicaId id, String host, HistoryState stored) throws IOException {
            this.id = id;
            this.host = host;
            List.of(1, 2, 3).forEach(node -> listed.put(node, Endpoint.parse("live" + node + ":1")));
            disk.createDirectories(DATA);
            HistoryFile file = new HistoryFile(disk, DATA);
            file.read();
            file.write(stored);
            NodeState self = NodeState.newBuilder()
                    .setClusterId("cluster")
                    .setNodeId(id.brokerId())
                    .setIncarnation(id.incarnation().toString())
                    .setEndpoint(host + ":1")
                    .build();
            starts++;
            DirectoryStart start = DirectoryStart.newBuilder()
                    .setId(starts)
                    .setTimeMs(starts)
                    .addPositions(0)
                    .build();
            store = HistoryStore.open(disk, DATA, self, start, () -> List.of(0L));
            detector = new RollbackDetector(self, store, prober, this, 0);
            detector.started();
        }

        TestNode copyTo(String otherHost) throws IOException {
            store.flush();
            return new TestNode(id, otherHost, new HistoryFile(disk, DATA).read());
        }

        TestNode restart() throws IOException {
            return copyTo(host);
        }

        TestNode recoverWithout(TestNode... lost) {
            for (TestNode node : lost) {
                store.fence(Map.of(node.id.incarnation().toString(), node.id.brokerId()));
            }
            return this;
        }

        void probe(TestNode peer) throws IOException {
            NodeState request = detector.request(peer.id.brokerId());
            NodeState response = peer.detector.onRequest(request);
            if (detector.checkSender(response).isEmpty()) {
                detector.onResponse(request, response);
            }
        }

        boolean admits(TestNode peer) {
            return detector.isAdmitted(peer.id.brokerId(), peer.detector.startId());
        }

        List<String> doubts() throws IOException {
            detector.maintain();
            return detector.doubts();
        }

        @Override
        public Map<Integer, Endpoint> addresses() {
            return listed;
        }

        @Override
        public Map<Integer, Endpoint> listedAddresses() {
            return listed;
        }

        @Override
        public Collection<List<ReplicaId>> voterSets() {
            return List.of(List.of(directory(1, 0), directory(2, 0), directory(3, 0)));
        }

        @Override
        public MetadataImage image() {
            return MetadataImage.EMPTY;
        }

        @Override
        public void admissionChanged(int nodeId, boolean admitted) {}
    }

    @BeforeEach
    void formCluster() throws IOException {
        one = new TestNode(directory(1, 0), "live1", EMPTY);
        two = new TestNode(directory(2, 0), "live2", EMPTY);
        three = new TestNode(directory(3, 0), "live3", EMPTY);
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
        TestNode replacement = new TestNode(directory(3, 1), "live3", EMPTY);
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
        TestNode added = new TestNode(directory(4, 0), "copy4", EMPTY);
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
        two = new TestNode(directory(2, 1), "live2", EMPTY);
        three = new TestNode(directory(3, 1), "live3", EMPTY);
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

    private static void connect(TestNode... nodes) throws IOException {
        for (int round = 0; round < 3; round++) {
            for (TestNode caller : nodes) {
                for (TestNode peer : nodes) {
                    if (!caller.equals(peer)) {
                        caller.probe(peer);
                    }
                }
            }
        }
    }

    private static void assertUnharmed(TestNode... nodes) {
        for (TestNode node : nodes) {
            assertEquals(Optional.empty(), node.detector.eviction(), node.host);
            assertTrue(node.host.startsWith("copy") || node.store.fenced().isEmpty(), node.host);
        }
    }

    private static ReplicaId directory(int nodeId, int disk) {
        return new ReplicaId(nodeId, new UUID(nodeId, disk));
    }
}
