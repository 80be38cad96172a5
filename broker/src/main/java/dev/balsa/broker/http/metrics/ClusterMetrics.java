package dev.balsa.broker.http.metrics;

import dev.balsa.broker.api.BrokerIdentity;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataSource;
import dev.balsa.broker.metric.Metric;
import dev.balsa.broker.metric.MetricSource;
import dev.balsa.broker.metric.Samples;
import dev.balsa.broker.peer.transport.TcpPeerTransport;
import dev.balsa.broker.peer.transport.TransportCounters;
import dev.balsa.raft.deferral.BatchTrigger;
import dev.balsa.raft.runtime.ElectionCounts;
import dev.balsa.raft.runtime.MultiRaftHost;
import java.util.Locale;
import java.util.function.BooleanSupplier;
import java.util.function.IntPredicate;

/**
 * Reports this node's view of brokers, metadata and Raft connections.
 *
 * @param isAlive tests a broker id against the controller's last report
 * @param reachesController whether that report is current
 */
public record ClusterMetrics(
        BrokerIdentity identity,
        MetadataSource metadata,
        MultiRaftHost host,
        TcpPeerTransport transport,
        IntPredicate isAlive,
        BooleanSupplier reachesController)
        implements MetricSource {
    @Override
    public void collect(Samples samples) {
        MetadataImage image = metadata.image();
        IntPredicate liveness = reachesController.getAsBoolean()
                ? isAlive
                : id -> id == identity.brokerId() || transport.isConnected(id);
        long alive = image.brokers().keySet().stream().filter(liveness::test).count();
        samples.add(Metric.NODE, 1, identity.clusterId(), Integer.toString(identity.brokerId()));
        samples.add(Metric.BROKERS, (double) alive, "alive");
        samples.add(Metric.BROKERS, (double) (image.brokers().size() - alive), "down");
        samples.add(Metric.METADATA_INDEX, (double) image.version());
        samples.add(Metric.TOPICS, image.topics().size());
        samples.add(Metric.PARTITIONS, image.partitions().size());

        collectRaft(samples);
    }

    private void collectRaft(Samples samples) {
        ElectionCounts elections = host.elections();
        samples.add(Metric.RAFT_ELECTIONS, (double) elections.won(), "won");
        samples.add(Metric.RAFT_ELECTIONS, (double) elections.lost(), "lost");
        samples.add(Metric.RAFT_MAINTENANCE_RUNS, (double) host.listenerTicks());
        samples.add(Metric.RAFT_DEFERRED_APPENDS, (double) host.deferredAppends());
        for (BatchTrigger trigger : BatchTrigger.values()) {
            String reason = trigger.name().toLowerCase(Locale.ROOT);
            samples.add(Metric.RAFT_DEFERRED_BATCHES, (double) host.deferredBatches(trigger), reason);
        }
        TransportCounters.Snapshot peers = transport.counters().snapshot();
        samples.add(Metric.PEER_CONNECTIONS_LOST, (double) peers.connectionsLost());
        samples.add(Metric.PEER_SENT_BYTES, (double) peers.sentBytes());
        samples.add(Metric.PEER_SHARED_BYTES, (double) peers.sharedBytes());
        samples.add(Metric.PEER_RELAYED_BYTES, (double) peers.relayedBytes());
        samples.add(Metric.PEER_HANDOFFS, (double) peers.handoffs());
        samples.add(Metric.PEER_MESSAGES_DROPPED, (double) peers.droppedNotConnected(), "not_connected");
        samples.add(Metric.PEER_MESSAGES_DROPPED, (double) peers.droppedQueueFull(), "queue_full");
    }
}
