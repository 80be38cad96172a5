package dev.balsa.broker.grpc;

import dev.balsa.broker.api.BrokerIdentity;
import dev.balsa.broker.api.RequestContext;
import dev.balsa.broker.api.admin.AdminApi;
import dev.balsa.broker.controller.ControllerCommand;
import dev.balsa.broker.error.FailureException;
import dev.balsa.proto.v1.AddPartitionsRequest;
import dev.balsa.proto.v1.AddPartitionsResponse;
import dev.balsa.proto.v1.AlterTopicRequest;
import dev.balsa.proto.v1.AlterTopicResponse;
import dev.balsa.proto.v1.CreateTopicRequest;
import dev.balsa.proto.v1.CreateTopicResponse;
import dev.balsa.proto.v1.DeleteTopicRequest;
import dev.balsa.proto.v1.DeleteTopicResponse;
import dev.balsa.proto.v1.GetTopicRequest;
import dev.balsa.proto.v1.GetTopicResponse;
import dev.balsa.proto.v1.ReplicaAssignment;
import dev.balsa.proto.v1.TopicServiceGrpc;
import io.grpc.BindableService;
import io.grpc.ServerServiceDefinition;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Adapts the topic requests of {@link AdminApi} to gRPC, and forwards them to the active controller. */
final class TopicService implements BindableService {
    private final BrokerIdentity identity;
    private final AdminApi api;
    private final MetadataMessages messages;
    private final Forwarder forwarder;

    TopicService(BrokerIdentity identity, AdminApi api, MetadataMessages messages, Forwarder forwarder) {
        this.identity = identity;
        this.api = api;
        this.messages = messages;
        this.forwarder = forwarder;
    }

    @Override
    public ServerServiceDefinition bindService() {
        return new ServiceBuilder(TopicServiceGrpc.getServiceDescriptor(), identity)
                .add(TopicServiceGrpc.getCreateTopicMethod(), this::createTopic)
                .add(TopicServiceGrpc.getAddPartitionsMethod(), forwarder, this::addPartitions)
                .add(TopicServiceGrpc.getAlterTopicMethod(), forwarder, this::alterTopic)
                .add(TopicServiceGrpc.getDeleteTopicMethod(), forwarder, this::deleteTopic)
                .add(TopicServiceGrpc.getGetTopicMethod(), forwarder, this::getTopic)
                .add(TopicServiceGrpc.getListTopicsMethod(), forwarder, api::listTopics)
                .build();
    }

    private CompletableFuture<CreateTopicResponse> createTopic(RequestContext call, CreateTopicRequest request)
            throws FailureException {
        var command = new ControllerCommand.CreateTopic(
                request.getName(),
                request.getPartitions(),
                request.getReplicationFactor(),
                request.getConfigsMap(),
                request.getValidateOnly(),
                brokers(request.getAssignmentsList()));
        CompletableFuture<CreateTopicResponse> response = api.createTopic(call, command, !request.getNoWait())
                .thenApply(created -> CreateTopicResponse.newBuilder()
                        .setTopic(messages.topic(created.topic()))
                        .addAllWarnings(created.warnings())
                        .putAllConfigs(created.topic().configs())
                        .putAllDefaultConfigs(api.defaultConfigs(created.topic()))
                        .build())
                .exceptionallyCompose(error -> forwarder.followRedirect(
                        error, TopicServiceGrpc.getCreateTopicMethod(), request, call, call.timeoutNanos()));
        return request.getNoWait() || request.getValidateOnly()
                ? response
                : response.thenCompose(
                        created -> api.awaitTopic(request.getName()).thenApply(_ -> created));
    }

    private CompletableFuture<AddPartitionsResponse> addPartitions(RequestContext call, AddPartitionsRequest request)
            throws FailureException {
        var command = new ControllerCommand.AddPartitions(
                request.getName(),
                request.getPartitions(),
                request.getValidateOnly(),
                brokers(request.getAssignmentsList()));
        return api.addPartitions(call, command, !request.getNoWait())
                .thenApply(topic -> AddPartitionsResponse.newBuilder()
                        .setTopic(messages.topic(topic))
                        .build());
    }

    private CompletableFuture<AlterTopicResponse> alterTopic(RequestContext call, AlterTopicRequest request) {
        var command = new ControllerCommand.AlterTopic(
                request.getName(),
                request.getSetConfigsMap(),
                request.getDeleteConfigsList(),
                request.getValidateOnly());
        return api.alterTopic(call, command)
                .thenApply(topic -> AlterTopicResponse.newBuilder()
                        .putAllConfigs(topic.configs())
                        .putAllDefaultConfigs(api.defaultConfigs(topic))
                        .build());
    }

    private CompletableFuture<DeleteTopicResponse> deleteTopic(RequestContext call, DeleteTopicRequest request) {
        return api.deleteTopic(call, request.getName()).thenApply(_ -> DeleteTopicResponse.getDefaultInstance());
    }

    private CompletableFuture<GetTopicResponse> getTopic(RequestContext call, GetTopicRequest request) {
        return api.describeTopic(call, request.getName(), request.getAllowStale())
                .thenApply(topic -> GetTopicResponse.newBuilder()
                        .setTopic(messages.topic(topic))
                        .setReplicationFactor(topic.replicationFactor())
                        .putAllConfigs(topic.configs())
                        .putAllDefaultConfigs(api.defaultConfigs(topic))
                        .build());
    }

    private static List<List<Integer>> brokers(List<ReplicaAssignment> assignments) {
        return assignments.stream().map(ReplicaAssignment::getReplicasList).toList();
    }
}
