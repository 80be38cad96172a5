package dev.balsa.broker.grpc;

import dev.balsa.broker.api.BrokerApi;
import dev.balsa.broker.api.BrokerIdentity;
import dev.balsa.broker.peer.BrokerChannels;
import dev.balsa.broker.peer.Forwarder;
import io.grpc.ServerServiceDefinition;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.Executor;

/** Assembles the {@code balsa.v1} services. */
public final class ClientServices {
    /** Heartbeats stay open for seconds, and a connection carries a limited number of calls. */
    private static final int MAX_FORWARDED_GROUP_REQUESTS = 200;

    private ClientServices() {}
    /**
     * @param channels channels to other brokers' client listeners
     * @param groupChannels separate channels for group requests, whose long polls must not delay other requests
     * @param responses encodes fetch responses; must not reject tasks
     */
    public static List<ServerServiceDefinition> of(
            BrokerApi api,
            BrokerChannels channels,
            BrokerChannels groupChannels,
            Executor responses,
            InstantSource wallClock) {
        BrokerIdentity identity = api.identity();
        // The call limits of the listener already bound these requests.
        Forwarder forwarder = new Forwarder(channels, Integer.MAX_VALUE);
        Forwarder groupForwarder = new Forwarder(groupChannels, MAX_FORWARDED_GROUP_REQUESTS);
        MetadataMessages messages = new MetadataMessages(api.metadata());
        return List.of(
                new ProduceService(identity, api.produce(), channels, wallClock).definition(),
                new FetchService(identity, api.fetch(), channels, responses).bindService(),
                new GroupService(identity, api.groups(), api.offsets(), groupForwarder).definition(),
                new OffsetService(identity, api.offsets(), groupForwarder).bindService(),
                new MetadataService(identity, api.metadata(), messages).bindService(),
                new TopicService(identity, api.admin(), messages, forwarder).bindService(),
                new PartitionService(identity, api.admin(), messages, forwarder).bindService(),
                new ClusterService(identity, api.cluster()).bindService());
    }
}
