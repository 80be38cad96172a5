package dev.balsa.broker.server;

import dev.balsa.broker.bootstrap.Prober;
import dev.balsa.broker.limit.HeapUse;
import dev.balsa.broker.metadata.BatchLimit;
import dev.balsa.broker.metadata.MetadataDelta;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataSource;
import dev.balsa.broker.metadata.PartitionImage;
import dev.balsa.broker.peer.PeerRoutes;
import dev.balsa.broker.peer.transport.PeerAdmission;
import dev.balsa.broker.peer.transport.PeerIdentity;
import dev.balsa.broker.peer.transport.RaftChannels;
import dev.balsa.broker.peer.transport.TcpPeerTransport;
import dev.balsa.broker.peer.transport.TransportSettings;
import dev.balsa.broker.replication.leadership.ElectionHistory;
import dev.balsa.broker.replication.leadership.ElectionLog;
import dev.balsa.broker.replication.leadership.InSyncAnnouncer;
import dev.balsa.broker.replication.leadership.LeadershipTable;
import dev.balsa.broker.replication.reassignment.MoveThrottle;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.runtime.HostDependencies;
import dev.balsa.raft.runtime.HostSettings;
import dev.balsa.raft.runtime.MultiRaftHost;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.concurrent.ScheduledExecutorService;

/** Owns the Raft host, the peer transport, and this broker's view of peer addresses and Raft group leaders. */
final class Replication {
    private static final int MAX_KNOWN_GROUPS = 200_000;

    private static final int MAX_ELECTIONS = 20_000;

    final LeadershipTable leaderships;
    final ElectionHistory elections;
    final ElectionLog electionLog;
    final ClusterAddresses addresses;
    final TcpPeerTransport transport;
    final MultiRaftHost host;

    /** Stops with the transport. */
    final ScheduledExecutorService peerTimer;

    private final InSyncAnnouncer inSync;
    private final BrokerContext context;
    private final int maxBatchBytes;
    private volatile MetadataImage lastImage = MetadataImage.EMPTY;

    Replication(
            BrokerContext context, MetadataSource metadata, Prober prober, PeerRoutes routes, PeerAdmission admission) {
        this.context = context;
        BrokerPlatform platform = context.dependencies().platform();
        maxBatchBytes = BatchLimit.bytesFor(context.heap(), platform.directMemoryBytes());
        leaderships = new LeadershipTable(context.brokerId(), MAX_KNOWN_GROUPS);
        elections = new ElectionHistory(leaderships, context.wallClock(), MAX_ELECTIONS);
        leaderships.addListener(elections::onChange);
        electionLog = new ElectionLog(elections, metadata::image, context.clock());
        addresses = new ClusterAddresses(
                context.storage().controllers(), metadata, context.settings().controllerAddresses(), prober);
        peerTimer = platform.timer("balsa-peers");
        HostSettings settings = context.settings()
                .host(Runtime.getRuntime().availableProcessors(), context.heap().account(HeapUse.ENTRY_CACHE));
        RaftChannels channels = context.resources()
                .add("Raft threads", context.network().raftChannels(TransportSettings.DEFAULT, settings.loops()));
        transport = context.resources()
                .add("peer transport", openTransport(channels, routes, admission.withMaxBatchBytes(maxBatchBytes)));
        context.faults().onPauseEnded(transport::resume);
        host = context.resources().add("Raft host", openHost(settings, channels, metadata));
        inSync = new InSyncAnnouncer(context.brokerId(), leaderships, host::replicaStatsVersion, host::replicaStats);
    }

    void announceInSyncReplicas() {
        inSync.poll();
    }

    void onMetadataChange(MetadataDelta delta) {
        // Idle partitions read their target assignment and retention settings from the image when they are ticked.
        // After a restart, a replica can be running before the image has its partition.
        if (delta.affectsPartitionsOf(lastImage)
                || delta.created().stream()
                        .anyMatch(created -> host.group(created.partition().group()) != null)) {
            host.wakeListeners();
        }
        lastImage = delta.image();
        if (!delta.deleted().isEmpty() || !delta.created().isEmpty()) {
            // Covers earlier deletions too: replicas and peers report a group's leader until they have stopped it.
            leaderships.removeIf(lastImage::isDeleted);
            elections.removeIf(lastImage::isDeleted);
        }
        if (delta.brokersChanged()) {
            context.threads().control().execute(transport::onAddressesChanged);
        }
    }

    /** Returns the largest batch that all current and future replicas take, as far as their brokers have told. */
    BatchLimit batchLimit(PartitionImage partition) {

        BatchLimit limit = BatchLimit.HIGHEST;
        for (ReplicaId replica : partition.replicas()) {
            limit = limit.min(batchLimit(replica.brokerId()));
        }
        for (int brokerId : partition.target()) {
            limit = limit.min(batchLimit(brokerId));
        }
        return limit;
    }

    BatchLimit batchLimit(int brokerId) {
        int maxBytes = brokerId == context.brokerId() ? maxBatchBytes : transport.maxBatchBytes(brokerId);
        return maxBytes == 0 ? BatchLimit.HIGHEST : BatchLimit.ofMemory(brokerId, maxBytes);
    }

    private TcpPeerTransport openTransport(RaftChannels channels, PeerRoutes routes, PeerAdmission admission) {
        ReplicaId self = context.storage().self();
        return new TcpPeerTransport(
                new PeerIdentity(context.identity().clusterId(), self.brokerId(), self.incarnation()),
                addresses,
                admission,
                leaderships,
                channels,
                routes,
                context.faults()::isPaused,
                peerTimer,
                TransportSettings.DEFAULT,
                context.clock(),
                new Random(context.dependencies().seeds().getAsLong()));
    }

    private MultiRaftHost openHost(HostSettings settings, RaftChannels channels, MetadataSource metadata) {
        long seed = context.dependencies().seeds().getAsLong();
        HostDependencies dependencies = new HostDependencies(
                context.storage().logs(),
                context.faults().wrap(transport),
                context.clock(),
                group -> new SplittableRandom(seed ^ group.value()),
                context.threads().coldReads(),
                context.fatal()::accept,
                new MoveThrottle(metadata, context.brokerId(), context.clock()));
        context.heap().account(HeapUse.ENTRY_CACHE).set(settings.cacheBytes() * settings.loops());
        return context.dependencies().platform().host(settings, dependencies, channels);
    }
}
