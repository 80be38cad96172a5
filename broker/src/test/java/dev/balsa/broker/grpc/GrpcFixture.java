package dev.balsa.broker.grpc;

import dev.balsa.broker.api.BrokerIdentity;
import dev.balsa.broker.api.RequestObserver;
import dev.balsa.broker.api.fetch.FetchApi;
import dev.balsa.broker.api.fetch.FetchSessions;
import dev.balsa.broker.api.fetch.ReplicaSelector;
import dev.balsa.broker.api.intercept.Interception;
import dev.balsa.broker.api.memory.ByteBudget;
import dev.balsa.broker.api.memory.ClientMemory;
import dev.balsa.broker.api.produce.Admission;
import dev.balsa.broker.api.produce.ProduceApi;
import dev.balsa.broker.api.produce.ProducerIds;
import dev.balsa.broker.api.produce.WriteValidation;
import dev.balsa.broker.api.routing.LeaderLookup;
import dev.balsa.broker.api.routing.PartitionRouter;
import dev.balsa.broker.api.routing.TopicAutoCreation;
import dev.balsa.broker.error.LeaderAndEpoch;
import dev.balsa.broker.grpc.limits.ClientConnections;
import dev.balsa.broker.limit.HeapAccount;
import dev.balsa.broker.metadata.BrokerRegistration;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.broker.peer.BrokerChannels;
import dev.balsa.broker.peer.PeerCalls;
import dev.balsa.broker.testing.OpenAccess;
import dev.balsa.broker.testing.ReplicaFixture;
import dev.balsa.proto.v1.TopicPartition;
import dev.balsa.raft.RaftGroupId;
import io.grpc.BindableService;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.ServerInterceptors;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Broker 1 with one replica, its services, and other brokers as in-process servers; everything runs in the test's
 * thread.
 */
final class GrpcFixture implements AutoCloseable, LeaderLookup, BrokerChannels {
    static final String CLUSTER = "test-cluster";
    static final TopicPartition TARGET =
            TopicPartition.newBuilder().setTopic("orders").setPartition(0).build();

    final ReplicaFixture world;
    final ByteBudget budget;
    final ProduceApi produceApi;

    private final ClientConnections connections;
    /** If set, thrown by every leader lookup. */
    @Nullable
    RuntimeException bug;

    Executor validations = Runnable::run;
    TopicAutoCreation topicCreation = TopicAutoCreation.DISABLED;

    final Map<PartitionId, Route> routes = new HashMap<>();
    private final Map<Integer, ManagedChannel> others = new HashMap<>();
    private final List<Server> servers = new ArrayList<>();
    private final List<ManagedChannel> channels = new ArrayList<>();
    final ManagedChannel channel;
    private final BrokerAddresses addresses = new BrokerAddresses(
            id -> new BrokerRegistration(id, new UUID(id, id), "broker" + id + ":9092", "p:1", "", false), "GRPC");
    private long nextProducerId = 1_000;

    GrpcFixture() throws IOException {
        this(new ReplicaFixture(), ClientMemory.withDefaults());
    }

    GrpcFixture(ReplicaFixture world, ClientMemory memory) throws IOException {
        this.world = world;
        this.connections = new ClientConnections(world.clock, memory, ClientMemory.DEFAULT_BYTES);
        this.budget = memory.produce();
        BrokerIdentity identity = new BrokerIdentity(CLUSTER, 1);
        ProducerIds ids = () -> CompletableFuture.completedFuture(nextProducerId++);
        PartitionRouter router = new PartitionRouter(1, this, world.replicas, RequestObserver.NONE);
        this.produceApi = new ProduceApi(
                router,
                ids,
                new WriteValidation(
                        ids,
                        world.coordinator,
                        world.clock,
                        world.clock,
                        task -> validations.execute(task),
                        RequestObserver.NONE),
                new Admission(List.of(task -> world.group.execute(task)), _ -> 0, world.clock),
                (access, names) -> topicCreation.ensure(access, names),
                budget,
                world.clock,
                OpenAccess.control(),
                OpenAccess.quotas(),
                Interception.NONE);
        FetchApi fetchApi = new FetchApi(
                router,
                world.clock,
                Runnable::run,
                OpenAccess.control(),
                OpenAccess.quotas(),
                Interception.NONE,
                new FetchSessions(HeapAccount.fixed(0), () -> 1, world.clock, (_, _) -> {}));
        PeerCalls peers = new GrpcPeerCalls(new PeerServices(identity), this);
        channel = serve(
                new ProduceService(identity, produceApi, peers, () -> Instant.ofEpochMilli(world.clock.millis())),
                new FetchService(
                        identity,
                        fetchApi,
                        new ReplicaSelector(() -> MetadataImage.EMPTY, true),
                        addresses,
                        peers,
                        Runnable::run));
        routes.put(id("orders", 0), known(1, LeaderAndEpoch.UNKNOWN));
    }

    static PartitionId id(String topic, int partition) {
        return new PartitionId(topic, partition);
    }

    static Route known(long group, LeaderAndEpoch leader) {
        return new Route.Known(new RaftGroupId(group), leader);
    }

    /** Another broker with these services, which leads nothing by itself. */
    void other(int brokerId, BindableService... services) throws IOException {
        others.put(brokerId, serve(services));
    }

    void other(int brokerId, ManagedChannel other) {
        others.put(brokerId, other);
    }

    ManagedChannel serve(BindableService... services) throws IOException {
        String name = InProcessServerBuilder.generateName();
        InProcessServerBuilder builder =
                InProcessServerBuilder.forName(name).directExecutor().addStreamTracerFactory(connections.tracers());
        for (BindableService service : services) {
            builder.addService(ServerInterceptors.intercept(service, addresses));
        }
        servers.add(builder.build().start());
        ManagedChannel opened =
                InProcessChannelBuilder.forName(name).directExecutor().build();
        channels.add(opened);
        return opened;
    }

    @Override
    public Route find(PartitionId partition) {
        if (bug != null) {
            throw bug;
        }
        return routes.getOrDefault(partition, new Route.UnknownTopic());
    }

    @Override
    public @Nullable ManagedChannel channel(int brokerId) {
        return others.get(brokerId);
    }

    @Override
    public void close() {
        channels.forEach(ManagedChannel::shutdownNow);
        servers.forEach(Server::shutdownNow);
    }
}
