package dev.balsa.broker.grpc;

import dev.balsa.broker.api.BrokerIdentity;
import dev.balsa.broker.api.MetadataApi;
import dev.balsa.proto.v1.GetMetadataRequest;
import dev.balsa.proto.v1.GetMetadataResponse;
import dev.balsa.proto.v1.MetadataServiceGrpc;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.CompletableFuture;

/** Adapts {@link MetadataApi} to gRPC. */
final class MetadataService extends MetadataServiceGrpc.MetadataServiceImplBase {
    private final BrokerIdentity identity;
    private final MetadataApi api;
    private final MetadataMessages messages;

    MetadataService(BrokerIdentity identity, MetadataApi api, MetadataMessages messages) {
        this.identity = identity;
        this.api = api;
        this.messages = messages;
    }

    @Override
    public void getMetadata(GetMetadataRequest request, StreamObserver<GetMetadataResponse> observer) {
        GrpcCall.serve(observer, call -> {
            MetadataApi.View view = api.describe(call, request.getTopicsList());
            GetMetadataResponse.Builder response = GetMetadataResponse.newBuilder()
                    .setClusterId(identity.clusterId())
                    .setControllerId(view.controllerId())
                    .setMetadataVersion(view.version());
            for (MetadataApi.Broker broker : view.brokers()) {
                response.addBrokersBuilder()
                        .setId(broker.registration().id())
                        .setEndpoint(broker.registration().endpoint())
                        .setRack(broker.registration().rack())
                        .setAlive(broker.alive());
            }
            view.topics().forEach(topic -> response.addTopics(messages.topic(topic)));
            return CompletableFuture.completedFuture(response.build());
        });
    }
}
