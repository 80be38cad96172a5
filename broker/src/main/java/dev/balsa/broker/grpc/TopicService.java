package dev.balsa.broker.grpc;

import dev.balsa.broker.api.BrokerIdentity;
import dev.balsa.broker.api.admin.AdminApi;
import dev.balsa.broker.controller.ControllerCommand;
import dev.balsa.broker.metadata.TopicImage;
import dev.balsa.broker.peer.Forwarder;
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
import dev.balsa.proto.v1.ListTopicsRequest;
import dev.balsa.proto.v1.ListTopicsResponse;
import dev.balsa.proto.v1.TopicServiceGrpc;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.CompletableFuture;

/** Adapts the topic requests of {@link AdminApi} to gRPC, and forwards them to the active controller. */
final class TopicService extends TopicServiceGrpc.TopicServiceImplBase {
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
    public void createTopic(CreateTopicRequest request, StreamObserver<CreateTopicResponse> observer) {
        GrpcCall.serve(observer, call -> {
            identity.checkCluster(request.getClusterId());
            var command = new ControllerCommand.CreateTopic(
                    request.getName(),
                    request.getPartitions(),
                    request.getReplicationFactor(),
                    request.getConfigsMap(),
                    request.getValidateOnly());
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
        });
    }

    @Override
    public void addPartitions(AddPartitionsRequest request, StreamObserver<AddPartitionsResponse> observer) {
        GrpcCall.serve(observer, forwarder, TopicServiceGrpc.getAddPartitionsMethod(), request, call -> {
            identity.checkCluster(request.getClusterId());
            var command = new ControllerCommand.AddPartitions(request.getName(), request.getPartitions());
            return api.addPartitions(call, command, !request.getNoWait())
                    .thenApply(topic -> AddPartitionsResponse.newBuilder()
                            .setTopic(messages.topic(topic))
                            .build());
        });
    }

    @Override
    public void alterTopic(AlterTopicRequest request, StreamObserver<AlterTopicResponse> observer) {
        GrpcCall.serve(observer, forwarder, TopicServiceGrpc.getAlterTopicMethod(), request, call -> {
            identity.checkCluster(request.getClusterId());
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
        });
    }

    @Override
    public void deleteTopic(DeleteTopicRequest request, StreamObserver<DeleteTopicResponse> observer) {
        GrpcCall.serve(observer, forwarder, TopicServiceGrpc.getDeleteTopicMethod(), request, call -> {
            identity.checkCluster(request.getClusterId());
            return api.deleteTopic(call, request.getName()).thenApply(_ -> DeleteTopicResponse.getDefaultInstance());
        });
    }

    @Override
    public void getTopic(GetTopicRequest request, StreamObserver<GetTopicResponse> observer) {
        GrpcCall.serve(
                observer,
                forwarder,
                TopicServiceGrpc.getGetTopicMethod(),
                request,
                call -> api.describeTopic(call, request.getName(), request.getAllowStale())
                        .thenApply(topic -> GetTopicResponse.newBuilder()
                                .setTopic(messages.topic(topic))
                                .setReplicationFactor(topic.replicationFactor())
                                .putAllConfigs(topic.configs())
                                .putAllDefaultConfigs(api.defaultConfigs(topic))
                                .build()));
    }

    @Override
    public void listTopics(ListTopicsRequest request, StreamObserver<ListTopicsResponse> observer) {
        GrpcCall.serve(
                observer,
                forwarder,
                TopicServiceGrpc.getListTopicsMethod(),
                request,
                call -> api.listTopics(
                                call, request.getPageSize(), request.getPageToken(), request.getIncludeInternal())
                        .thenApply(TopicService::page));
    }

    private static ListTopicsResponse page(AdminApi.TopicPage page) {
        ListTopicsResponse.Builder response = ListTopicsResponse.newBuilder().setNextPageToken(page.nextPageToken());
        for (TopicImage topic : page.topics()) {
            response.addTopicsBuilder()
                    .setName(topic.name())
                    .setTopicId(topic.id().toString())
                    .setPartitions(topic.partitions().size())
                    .setReplicationFactor(topic.replicationFactor());
        }
        return response.build();
    }
}
