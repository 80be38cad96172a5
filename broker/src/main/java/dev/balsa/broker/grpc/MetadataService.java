package dev.balsa.broker.grpc;

import dev.balsa.broker.api.BrokerIdentity;
import dev.balsa.broker.api.CommonMessages;
import dev.balsa.broker.api.RequestContext;
import dev.balsa.broker.api.admin.MetadataApi;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.Futures;
import dev.balsa.proto.v1.GetMetadataRequest;
import dev.balsa.proto.v1.GetMetadataResponse;
import dev.balsa.proto.v1.MetadataServiceGrpc;
import io.grpc.BindableService;
import io.grpc.ServerServiceDefinition;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** Adapts {@link MetadataApi} to gRPC. */
final class MetadataService implements BindableService {
    private final BrokerIdentity identity;
    private final MetadataApi api;
    private final MetadataMessages messages;
    private final BrokerAddresses addresses;

    MetadataService(BrokerIdentity identity, MetadataApi api, MetadataMessages messages, BrokerAddresses addresses) {
        this.identity = identity;
        this.api = api;
        this.messages = messages;
        this.addresses = addresses;
    }

    @Override
    public ServerServiceDefinition bindService() {
        return new ServiceBuilder(MetadataServiceGrpc.getServiceDescriptor(), identity)
                .add(
                        MetadataServiceGrpc.getGetMetadataMethod(),
                        (call, request) -> api.serve(
                                call, request::getTopicsList, () -> getMetadata(call, request), (response, error) -> {
                                    error.throwIfPresent();
                                    return response;
                                }))
                .build();
    }

    private CompletableFuture<GetMetadataResponse> getMetadata(RequestContext call, GetMetadataRequest request) {
        CompletableFuture<Map<String, Failure>> created = request.getAllowAutoTopicCreation()
                ? api.autoCreate(call, request.getTopicsList())
                : CompletableFuture.completedFuture(Map.of());
        return created.thenCompose(failures -> Futures.of(
                () -> response(request, call.listener(), api.describe(call, request.getTopicsList()), failures)));
    }

    private GetMetadataResponse response(
            GetMetadataRequest request, String listener, MetadataApi.View view, Map<String, Failure> creationErrors) {
        GetMetadataResponse.Builder response = GetMetadataResponse.newBuilder()
                .setClusterId(identity.clusterId())
                .setBrokerId(identity.brokerId())
                .setListener(addresses.advertisedTo(listener))
                .setControllerId(view.controllerId())
                .setMetadataVersion(view.version());
        for (MetadataApi.Broker broker : view.brokers()) {
            String endpoint = addresses.endpoint(broker.registration().id(), listener);
            if (endpoint.isEmpty()) {
                continue;
            }
            response.addBrokersBuilder()
                    .setId(broker.registration().id())
                    .setEndpoint(endpoint)
                    .setRack(broker.registration().rack())
                    .setAlive(broker.alive());
        }
        view.topics().forEach(topic -> response.addTopics(messages.topic(topic)));
        creationErrors.forEach(
                (name, failure) -> response.putCreationErrors(name, CommonMessages.toPartitionError(failure)));
        view.errors()
                .forEach((name, failure) -> response.putTopicErrors(name, CommonMessages.toPartitionError(failure)));
        if (request.getAllowAutoTopicCreation()) {
            response.putAllCreationErrors(response.getTopicErrorsMap());
        }
        return response.build();
    }
}
