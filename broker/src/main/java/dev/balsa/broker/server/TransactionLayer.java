package dev.balsa.broker.server;

import dev.balsa.broker.api.access.AccessControl;
import dev.balsa.broker.api.intercept.Interception;
import dev.balsa.broker.api.produce.ProducerIds;
import dev.balsa.broker.api.routing.InternalTopic;
import dev.balsa.broker.api.routing.PartitionRouter;
import dev.balsa.broker.api.routing.TopicVisibility;
import dev.balsa.broker.api.transaction.MarkerRouter;
import dev.balsa.broker.api.transaction.OrphanedTransactions;
import dev.balsa.broker.api.transaction.ParticipantRegistrar;
import dev.balsa.broker.api.transaction.ProducersApi;
import dev.balsa.broker.api.transaction.TransactionApi;
import dev.balsa.broker.api.transaction.TransactionRouter;
import dev.balsa.broker.api.transaction.UnfinishedTransactions;
import dev.balsa.broker.coordinator.transaction.TransactionCoordinators;
import dev.balsa.broker.metadata.MetadataSource;
import dev.balsa.broker.peer.PeerCalls;

/** Connects this broker's transaction coordinators and participants with each other and with other brokers. */
record TransactionLayer(
        TransactionApi api, ProducersApi producers, ParticipantRegistrar registrar, OrphanedTransactions orphans) {

    static TransactionLayer of(
            BrokerContext context,
            MetadataSource metadata,
            StateMachines machines,
            ControlPlane control,
            TopicVisibility visibility,
            PartitionRouter partitions,
            ProducerIds producerIds,
            AccessControl access,
            Interception interception) {
        BrokerSettings settings = context.settings();
        int brokerId = context.brokerId();
        var topic = new InternalTopic(
                TransactionCoordinators.TOPIC,
                name -> control.controller.createInternalTopic(
                        name, settings.transactionTopicPartitions(), settings.groupTopicReplicationFactor()),
                metadata,
                visibility);
        PeerCalls peers = control.peers.control;
        var router =
                new TransactionRouter(brokerId, topic, control.leaders, machines.transactions, metadata, producerIds);
        var registrar = new ParticipantRegistrar(router, peers, context.clock());
        var markers =
                new MarkerRouter(brokerId, metadata, control.leaders, machines.replicas, machines.coordinators, peers);
        var unfinished =
                new UnfinishedTransactions(router, peers, context.threads().calls(), context.clock());
        machines.sendMarkersWith(markers);
        registrar.serve(control.peers.handlers);
        markers.serve(control.peers.handlers);
        unfinished.serve(control.peers.handlers);
        return new TransactionLayer(
                new TransactionApi(
                        router,
                        metadata,
                        control.peers.forwarding.groups(),
                        context.threads().calls(),
                        context.clock(),
                        context.stampClock(),
                        access,
                        interception),
                new ProducersApi(
                        partitions,
                        machines.replicas,
                        metadata,
                        unfinished,
                        context.threads().calls(),
                        access),
                registrar,
                new OrphanedTransactions(
                        metadata,
                        machines.replicas,
                        machines.coordinators,
                        unfinished,
                        context.clock(),
                        context.branches()));
    }
}
