package dev.balsa.broker.grpc;

import dev.balsa.broker.api.BrokerIdentity;
import dev.balsa.broker.api.access.AccessControl;
import dev.balsa.broker.api.admin.SecurityApi;
import dev.balsa.broker.peer.Forwarder;
import dev.balsa.proto.v1.CreateAclsRequest;
import dev.balsa.proto.v1.CreateAclsResponse;
import dev.balsa.proto.v1.DeleteAclsRequest;
import dev.balsa.proto.v1.DeleteAclsResponse;
import dev.balsa.proto.v1.DeleteUserRequest;
import dev.balsa.proto.v1.DeleteUserResponse;
import dev.balsa.proto.v1.GetPrincipalRequest;
import dev.balsa.proto.v1.GetPrincipalResponse;
import dev.balsa.proto.v1.ListAclsRequest;
import dev.balsa.proto.v1.ListAclsResponse;
import dev.balsa.proto.v1.ListQuotasRequest;
import dev.balsa.proto.v1.ListQuotasResponse;
import dev.balsa.proto.v1.ListUsersRequest;
import dev.balsa.proto.v1.ListUsersResponse;
import dev.balsa.proto.v1.QuotaEntry;
import dev.balsa.proto.v1.SecurityServiceGrpc;
import dev.balsa.proto.v1.SetQuotaRequest;
import dev.balsa.proto.v1.SetQuotaResponse;
import dev.balsa.proto.v1.SetUserRequest;
import dev.balsa.proto.v1.SetUserResponse;
import io.grpc.stub.StreamObserver;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;

/** Adapts {@link SecurityApi} to gRPC, and forwards requests to the active controller. */
final class SecurityService extends SecurityServiceGrpc.SecurityServiceImplBase {
    private final BrokerIdentity identity;
    private final SecurityApi api;
    private final AccessControl access;
    private final Forwarder forwarder;

    SecurityService(BrokerIdentity identity, SecurityApi api, AccessControl access, Forwarder forwarder) {
        this.identity = identity;
        this.api = api;
        this.access = access;
        this.forwarder = forwarder;
    }

    @Override
    public void getPrincipal(GetPrincipalRequest request, StreamObserver<GetPrincipalResponse> observer) {
        GrpcCall.serve(
                observer,
                call -> CompletableFuture.completedFuture(GetPrincipalResponse.newBuilder()
                        .setPrincipal(call.principal().name())
                        .setRestricted(access.of(call).isRestricted())
                        .build()));
    }

    @Override
    public void setUser(SetUserRequest request, StreamObserver<SetUserResponse> observer) {
        GrpcCall.serve(observer, forwarder, SecurityServiceGrpc.getSetUserMethod(), request, call -> {
            identity.checkCluster(request.getClusterId());
            return api.setUser(call, request.getName(), request.getPassword())
                    .thenApply(_ -> SetUserResponse.getDefaultInstance());
        });
    }

    @Override
    public void deleteUser(DeleteUserRequest request, StreamObserver<DeleteUserResponse> observer) {
        GrpcCall.serve(observer, forwarder, SecurityServiceGrpc.getDeleteUserMethod(), request, call -> {
            identity.checkCluster(request.getClusterId());
            return api.deleteUser(call, request.getName()).thenApply(_ -> DeleteUserResponse.getDefaultInstance());
        });
    }

    @Override
    public void listUsers(ListUsersRequest request, StreamObserver<ListUsersResponse> observer) {
        GrpcCall.serve(observer, forwarder, SecurityServiceGrpc.getListUsersMethod(), request, call -> {
            identity.checkCluster(request.getClusterId());
            return api.listUsers(call)
                    .thenApply(users -> ListUsersResponse.newBuilder()
                            .addAllUsers(users.stream()
                                    .map(SecurityMessages::message)
                                    .toList())
                            .build());
        });
    }

    @Override
    public void createAcls(CreateAclsRequest request, StreamObserver<CreateAclsResponse> observer) {
        GrpcCall.serve(observer, forwarder, SecurityServiceGrpc.getCreateAclsMethod(), request, call -> {
            identity.checkCluster(request.getClusterId());
            return api.createAcls(call, SecurityMessages.acls(request.getAclsList()))
                    .thenApply(created -> CreateAclsResponse.newBuilder()
                            .addAllCreated(SecurityMessages.messages(created))
                            .build());
        });
    }

    @Override
    public void deleteAcls(DeleteAclsRequest request, StreamObserver<DeleteAclsResponse> observer) {
        GrpcCall.serve(observer, forwarder, SecurityServiceGrpc.getDeleteAclsMethod(), request, call -> {
            identity.checkCluster(request.getClusterId());
            return api.deleteAcls(call, SecurityMessages.filters(request.getFiltersList()))
                    .thenApply(deleted -> DeleteAclsResponse.newBuilder()
                            .addAllDeleted(SecurityMessages.messages(deleted))
                            .build());
        });
    }

    @Override
    public void listAcls(ListAclsRequest request, StreamObserver<ListAclsResponse> observer) {
        GrpcCall.serve(observer, forwarder, SecurityServiceGrpc.getListAclsMethod(), request, call -> {
            identity.checkCluster(request.getClusterId());
            return api.listAcls(call, SecurityMessages.filter(request.getFilter()), request.getPageToken())
                    .thenApply(page -> ListAclsResponse.newBuilder()
                            .addAllAcls(SecurityMessages.messages(page.acls()))
                            .setNextPageToken(page.nextPageToken())
                            .build());
        });
    }

    @Override
    public void setQuota(SetQuotaRequest request, StreamObserver<SetQuotaResponse> observer) {
        GrpcCall.serve(observer, forwarder, SecurityServiceGrpc.getSetQuotaMethod(), request, call -> {
            identity.checkCluster(request.getClusterId());
            QuotaEntry quota = request.getQuota();
            return api.setQuota(
                            call,
                            quota.getPrincipal(),
                            quota.hasProduceBytesPerSecond()
                                    ? OptionalLong.of(quota.getProduceBytesPerSecond())
                                    : OptionalLong.empty(),
                            quota.hasFetchBytesPerSecond()
                                    ? OptionalLong.of(quota.getFetchBytesPerSecond())
                                    : OptionalLong.empty())
                    .thenApply(_ -> SetQuotaResponse.getDefaultInstance());
        });
    }

    @Override
    public void listQuotas(ListQuotasRequest request, StreamObserver<ListQuotasResponse> observer) {
        GrpcCall.serve(observer, forwarder, SecurityServiceGrpc.getListQuotasMethod(), request, call -> {
            identity.checkCluster(request.getClusterId());
            return api.listQuotas(call)
                    .thenApply(quotas -> ListQuotasResponse.newBuilder()
                            .addAllQuotas(quotas.stream()
                                    .map(SecurityMessages::message)
                                    .toList())
                            .build());
        });
    }
}
