package dev.balsa.broker.bootstrap;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.proto.internal.v1.DirectoryLineage;
import dev.balsa.proto.internal.v1.DirectoryStart;
import dev.balsa.proto.internal.v1.NodeState;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Rollback detection in a cluster in which most nodes share no Raft group. */
class LargeClusterTest {
    private static final int NODES = 15;

    private final TestNode.Cluster cluster = new TestNode.Cluster(IntStream.range(0, NODES / 3)
            .mapToObj(group -> List.of(3 * group + 1, 3 * group + 2, 3 * group + 3))
            .toList());
    private final TestNode[] nodes = new TestNode[NODES];

    @BeforeEach
    void connect() throws IOException {
        for (int id = 1; id <= NODES; id++) {
            nodes[id - 1] = cluster.format(TestNode.directory(id, 0), "live" + id);
        }
        settle();
    }

    private void settle() throws IOException {
        for (int round = 0; round < 4; round++) {
            TestNode.connect(nodes);
            for (TestNode node : nodes) {
                IntStream.range(0, 1_000 / Prober.TICK_MS).forEach(_ -> node.prober.tick(node.detector));
                node.detector.maintain();
            }
        }
    }

    @Test
    void idleProbesAreBriefAndOnlyRaftPeersGetThemOften() throws IOException {
        settle();
        for (int id = 2; id <= NODES; id++) {
            NodeState request = nodes[0].detector.request(id);
            assertTrue(request.getBrief() && request.getLineage().getPartnersCount() == 0, "request to " + id);
            assertEquals(id <= 3, nodes[0].detector.minIntervalMs(id) == 0);
        }
        assertEquals(
                NODES - 1,
                Objects.requireNonNull(
                                nodes[0].store.peer(nodes[1].id.incarnation().toString()))
                        .getPartnersCount());
    }

    @Test
    void nodeThatSharesNoGroupStillWitnessesARollback() throws IOException {
        TestNode backup = nodes[0].copyTo("live1");
        nodes[0] = nodes[0].restart();
        settle();
        backup.probe(nodes[NODES - 1]);
        assertEquals(
                Eviction.Cause.ROLLED_BACK,
                backup.detector.eviction().orElseThrow().cause());
        assertFalse(nodes[NODES - 1].admits(backup));
    }

    @Test
    void lineagesOfThreeHundredNodesFitTheFile() throws IOException {
        Random random = new Random(1);
        Map<String, Long> partners = new HashMap<>();
        IntStream.range(0, 300)
                .forEach(_ -> partners.put(new UUID(random.nextLong(), random.nextLong()).toString(), 1L));
        for (String incarnation : partners.keySet()) {
            nodes[0].store.remember(DirectoryLineage.newBuilder()
                    .setIncarnation(incarnation)
                    .addStarts(DirectoryStart.newBuilder().setNumber(1).setId(random.nextLong()))
                    .putAllPartners(partners)
                    .build());
        }
        assertEquals(300 + NODES - 1, nodes[0].restart().restart().store.peers().size());
    }
}
