package dev.balsa.broker.grpc;

import dev.balsa.broker.api.BrokerApi;
import dev.balsa.broker.api.BrokerIdentity;
import dev.balsa.broker.peer.Forwarder;
import dev.balsa.broker.peer.ForwardingChannels;
import io.grpc.ServerServiceDefinition;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.Executor;

/** Assembles the {@code balsa.v1} services. */
public final class ClientServices {
    private ClientServices() {}
    /**
     * @param responses encodes fetch responses; must not reject tasks
     */
    public static List<ServerServiceDefinition> of(
            BrokerApi api, ForwardingChannels channels, Executor responses, InstantSource wallClock) {
        BrokerIdentity identity = api.identity();
        Forwarder forwarder = new Forwarder(channels.requests());
        Forwarder groupForwarder = new Forwarder(channels.groups());
        MetadataMessages messages = new MetadataMessages(api.metadata());
        ProduceService produce = new ProduceService(identity, api.produce(), channels.requests(), wallClock);
        OffsetService offsets = new OffsetService(identity, api.offsets(), groupForwarder);
        return List.of(
                produce.bindService(),
                new FetchService(identity, api.fetch(), channels.fetches(), responses).bindService(),
                new GroupService(identity, api.groups(), api.offsets(), groupForwarder).bindService(),
                offsets.bindService(),
                new TransactionService(identity, api.transactions(), produce, offsets, groupForwarder, forwarder)
                        .bindService(),
                new MetadataService(identity, api.metadata(), messages).bindService(),
                new TopicService(identity, api.admin(), messages, forwarder).bindService(),
                new PartitionService(identity, api.admin(), messages, forwarder).bindService(),
                new MembershipService(identity, api.membership(), forwarder).bindService(),
                new SecurityService(identity, api.security(), api.access(), forwarder).bindService(),
                new ClusterService(identity, api.cluster()).bindService());
    }
}
