package dev.balsa.chaos.workload;

import dev.balsa.chaos.history.Request;
import dev.balsa.chaos.history.Response;
import dev.balsa.proto.v1.AclEntry;
import dev.balsa.proto.v1.AclOperationType;
import dev.balsa.proto.v1.AclResourceType;
import dev.balsa.proto.v1.AlterClientQuotaRequest;
import dev.balsa.proto.v1.ClientQuotaEntity;
import dev.balsa.proto.v1.ClientQuotaEntry;
import dev.balsa.proto.v1.CreateAclsRequest;
import dev.balsa.proto.v1.DeleteAclsRequest;
import dev.balsa.proto.v1.ListAclsRequest;
import dev.balsa.proto.v1.ListAclsResponse;
import dev.balsa.proto.v1.ListClientQuotasRequest;
import dev.balsa.proto.v1.SecurityServiceGrpc;
import dev.balsa.proto.v1.SetUserRequest;
import io.grpc.MethodDescriptor;
import java.util.Map;
import java.util.function.ToLongFunction;

/**
 * Creates a user, then repeatedly adds an ACL, sets a quota and removes both, listing them after each step. Each is
 * checked as a linearizable register, which detects a lost grant and a resurrected one. The principals are unused, so
 * other clients are unaffected.
 */
final class AccessChurn extends TopicClient {
    /** Register value of an ACL or quota that does not exist. */
    private static final long ABSENT = 0;

    private static final long RATE = 1 << 20;
    private static final String RATE_KEY = "producer_byte_rate";
    private static final int STEPS = 8;

    private int step = -1;
    private int round;
    private boolean isAclKnown;
    private boolean isQuotaKnown;

    AccessChurn(ClientProcess process, WorkloadContext context) {
        super(process, context);
    }

    @Override
    public void act() {
        if (step == STEPS) {
            // The checker needs distinct values per register, so each round has a principal of its own.
            round++;
            step = 0;
            isAclKnown = false;
            isQuotaKnown = false;
        }
        switch (step++) {
            case -1 ->
                change(
                        new Request.Admin("set the password of " + user()),
                        SecurityServiceGrpc.getSetUserMethod(),
                        SetUserRequest.newBuilder()
                                .setName(user())
                                .setPassword("password")
                                .build(),
                        () -> {});
            case 0 ->
                change(
                        new Request.Write(user() + "/acl", 1),
                        SecurityServiceGrpc.getCreateAclsMethod(),
                        CreateAclsRequest.newBuilder().addAcls(acl()).build(),
                        () -> isAclKnown = true);
            case 2 -> setQuota(RATE);
            case 4 ->
                change(
                        new Request.Write(user() + "/acl", ABSENT),
                        SecurityServiceGrpc.getDeleteAclsMethod(),
                        DeleteAclsRequest.newBuilder().addFilters(acl()).build(),
                        () -> isAclKnown = true);
            case 6 -> setQuota(ABSENT);
            case 1, 5 ->
                read(
                        "/acl",
                        isAclKnown,
                        SecurityServiceGrpc.getListAclsMethod(),
                        ListAclsRequest.newBuilder().setFilter(acl()).build(),
                        ListAclsResponse::getAclsCount);
            default ->
                read(
                        "/quota",
                        isQuotaKnown,
                        SecurityServiceGrpc.getListClientQuotasMethod(),
                        ListClientQuotasRequest.getDefaultInstance(),
                        listing -> listing.getQuotasList().stream()
                                .filter(quota -> quota.getEntity().equals(entity()))
                                .mapToLong(quota -> (long) quota.getValuesOrDefault(RATE_KEY, 0))
                                .sum());
        }
    }

    /** Alternates between the two formats of a quota's metadata record. */
    private ClientQuotaEntity entity() {
        ClientQuotaEntity.Builder entity = ClientQuotaEntity.newBuilder().setUser(user());
        return (round % 2 == 0 ? entity.setClientId("churn") : entity).build();
    }

    private void setQuota(long rate) {
        AlterClientQuotaRequest request = AlterClientQuotaRequest.newBuilder()
                .addRemoveKeys(RATE_KEY)
                .setQuota(ClientQuotaEntry.newBuilder()
                        .setEntity(entity())
                        .putAllValues(rate == ABSENT ? Map.of() : Map.of(RATE_KEY, (double) rate)))
                .build();
        change(
                new Request.Write(user() + "/quota", rate),
                SecurityServiceGrpc.getAlterClientQuotaMethod(),
                request,
                () -> isQuotaKnown = true);
    }

    /**
     * @param isKnown whether a write has succeeded; until then, an absent entry may be either removed or never written
     */
    private <Q, S> void read(
            String register, boolean isKnown, MethodDescriptor<Q, S> method, Q request, ToLongFunction<S> value) {
        if (!isKnown) {
            endIteration();
            return;
        }
        PendingOperation operation = invoke(new Request.Read(user() + register));
        switchBroker();
        call(
                method,
                request,
                response -> {
                    operation.succeeded(new Response.Value(value.applyAsLong(response)));
                    endIteration();
                },
                failure -> {
                    operation.rejected(failure);
                    endIteration();
                });
    }

    private String user() {
        return context.topic() + "-churn-" + process.number() + "-" + round;
    }

    private String principal() {
        return "User:" + user();
    }

    private AclEntry acl() {
        return AclEntry.newBuilder()
                .setPrincipal(principal())
                .setResourceType(AclResourceType.ACL_RESOURCE_TYPE_GROUP)
                .setResourceName(user())
                .setOperation(AclOperationType.ACL_OPERATION_TYPE_DESCRIBE)
                .build();
    }
}
