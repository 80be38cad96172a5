package dev.balsa.broker.bootstrap;

import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.common.net.Endpoint;
import dev.balsa.log.crash.CrashFs;
import dev.balsa.proto.internal.v1.DirectoryStart;
import dev.balsa.proto.internal.v1.LineageState;
import dev.balsa.proto.internal.v1.NodeState;
import dev.balsa.raft.ReplicaId;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Collectors;

/** One start of a data directory, with its rollback detector. The test delivers every probe. */
final class TestNode implements RollbackDetector.Host {
    private static final Path DATA = Path.of("/data");

    /** Holds the voter sets and the start counter of a test cluster. */
    static final class Cluster {
        private final List<List<Integer>> groups;
        private long starts;

        /** @param groups the voters of each Raft group, beginning with the controllers */
        Cluster(List<List<Integer>> groups) {
            this.groups = groups;
        }

        TestNode format(ReplicaId id, String host) throws IOException {
            return new TestNode(this, id, host, LineageState.getDefaultInstance(), 0);
        }
    }

    private final Cluster cluster;
    final ReplicaId id;
    final String host;
    final Map<Integer, Endpoint> listed = new TreeMap<>();
    final CrashFs disk = new CrashFs(1);
    final Prober prober = new Prober(
            _ -> {
                throw new AssertionError("the test sends the probes");
            },
            Runnable::run);
    final LineageStore store;
    final RollbackDetector detector;
    long journalPosition;

    /** The voters of each Raft group as this process knows them, beginning with the metadata log. */
    List<List<Integer>> groups;

    private TestNode(Cluster cluster, ReplicaId id, String host, LineageState stored, long recoveredPosition)
            throws IOException {
        this.cluster = cluster;
        this.id = id;
        this.host = host;
        this.journalPosition = recoveredPosition;
        this.groups = cluster.groups;
        cluster.groups.stream()
                .flatMap(List::stream)
                .forEach(node -> listed.put(node, Endpoint.parse("live" + node + ":1")));
        disk.createDirectories(DATA);
        LineageFile file = new LineageFile(disk, DATA);
        file.read();
        file.write(stored);
        NodeState self = NodeState.newBuilder()
                .setClusterId("cluster")
                .setNodeId(id.brokerId())
                .setIncarnation(id.incarnation().toString())
                .setEndpoint(host + ":1")
                .putAllVoters(cluster.groups.getFirst().stream()
                        .collect(Collectors.toMap(node -> node, node -> "live" + node + ":1")))
                .build();
        long starts = ++cluster.starts;
        DirectoryStart start = DirectoryStart.newBuilder()
                .setId(starts)
                .setTimeMs(starts)
                .addPositions(recoveredPosition)
                .build();
        store = LineageStore.open(disk, DATA, self, start, () -> List.of(journalPosition));
        detector = new RollbackDetector(self, store, prober, this, 0);
        detector.started();
    }

    TestNode copyTo(String otherHost) throws IOException {
        store.flush();
        return new TestNode(cluster, id, otherHost, new LineageFile(disk, DATA).read(), journalPosition);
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
        return groups.stream()
                .map(voters -> voters.stream().map(node -> directory(node, 0)).toList())
                .toList();
    }

    @Override
    public Collection<List<ReplicaId>> controllerVoterSets() {
        return voterSets().stream().limit(1).toList();
    }

    @Override
    public MetadataImage image() {
        return MetadataImage.EMPTY;
    }

    @Override
    public void admissionChanged(int nodeId, boolean admitted) {}

    static void connect(TestNode... nodes) throws IOException {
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

    static ReplicaId directory(int nodeId, int disk) {
        return new ReplicaId(nodeId, new UUID(nodeId, disk));
    }
}
