package dev.balsa.client.admin;

import dev.balsa.client.UnsupportedVersionException;
import dev.balsa.proto.v1.AclEntry;
import dev.balsa.proto.v1.AclOperationType;
import dev.balsa.proto.v1.AclPatternType;
import dev.balsa.proto.v1.AclPermissionType;
import dev.balsa.proto.v1.AclResourceType;
import dev.balsa.proto.v1.CloseConnectionsRequest;
import dev.balsa.proto.v1.CloseConnectionsResponse;
import dev.balsa.proto.v1.CreateAclsRequest;
import dev.balsa.proto.v1.DeleteAclsRequest;
import dev.balsa.proto.v1.DeleteUserRequest;
import dev.balsa.proto.v1.GetPrincipalRequest;
import dev.balsa.proto.v1.GetPrincipalResponse;
import dev.balsa.proto.v1.ListAclsRequest;
import dev.balsa.proto.v1.ListAclsResponse;
import dev.balsa.proto.v1.ListClientsRequest;
import dev.balsa.proto.v1.ListClientsResponse;
import dev.balsa.proto.v1.ListQuotasRequest;
import dev.balsa.proto.v1.ListUsersRequest;
import dev.balsa.proto.v1.QuotaEntry;
import dev.balsa.proto.v1.Reason;
import dev.balsa.proto.v1.SecurityServiceGrpc;
import dev.balsa.proto.v1.SetQuotaRequest;
import dev.balsa.proto.v1.SetUserRequest;
import java.util.Collection;
import java.util.EnumSet;
import java.util.List;
import java.util.OptionalLong;

/**
 * Users, ACLs and quotas. Calls block, retry and fail like those of {@link BalsaAdmin}, and with
 * {@link dev.balsa.client.ClusterAuthorizationException} unless the principal has the named right on the cluster. A
 * change returns once every live broker enforces it, or 2 s after its commit. Thread-safe.
 */
public final class SecurityAdmin {
    private static final String TYPE = "ACL_RESOURCE_TYPE_";
    private static final String PATTERN = "ACL_PATTERN_TYPE_";
    private static final String OPERATION = "ACL_OPERATION_TYPE_";
    private static final String PERMISSION = "ACL_PERMISSION_TYPE_";

    private final BrokerCalls calls;

    SecurityAdmin(BrokerCalls calls) {
        this.calls = calls;
    }

    /** Needs no right. */
    public PrincipalDescription describePrincipal() {
        GetPrincipalResponse response =
                calls.call(SecurityServiceGrpc.getGetPrincipalMethod(), GetPrincipalRequest.getDefaultInstance());
        return new PrincipalDescription(response.getPrincipal(), response.getRestricted());
    }

    /**
     * Lists the clients that are or were connected to any broker. Needs DESCRIBE.
     *
     * @param listener the name of a listener, or empty for all
     */
    public ClientListing listClients(String listener) {
        ListClientsResponse response = calls.call(
                SecurityServiceGrpc.getListClientsMethod(),
                ListClientsRequest.newBuilder().setListener(listener).build());
        List<ClientListing.Client> clients = response.getClientsList().stream()
                .map(client -> new ClientListing.Client(
                        client.getListener(),
                        client.getHost(),
                        client.getPrincipal(),
                        client.getClientId(),
                        client.getConnections(),
                        client.getIdleMs()))
                .toList();
        return new ClientListing(clients, response.getTruncated(), List.copyOf(response.getMissingBrokersList()));
    }

    /**
     * Closes the connections and ends the calls of the clients that match both arguments, on all brokers. The clients
     * may connect again. Needs ALTER.
     *
     * @param principal such as {@code User:shop}; empty for all
     * @param address an IP address; empty for all, unless the principal is empty
     */
    public Disconnection closeConnections(String principal, String address) {
        CloseConnectionsResponse response = calls.call(
                SecurityServiceGrpc.getCloseConnectionsMethod(),
                CloseConnectionsRequest.newBuilder()
                        .setPrincipal(principal)
                        .setHost(address)
                        .build());
        return new Disconnection(response.getConnections(), response.getCalls(), response.getMissingBrokersList());
    }

    /**
     * Creates a user or replaces its password, which ends the streams that were opened with the old one. Needs ALTER.
     *
     * @param name without the prefix {@code User:}
     * @param password travels to the controller, which stores only SCRAM credentials; so use TLS
     */
    public void setUser(String name, String password) {
        calls.call(
                SecurityServiceGrpc.getSetUserMethod(),
                SetUserRequest.newBuilder().setName(name).setPassword(password).build());
    }

    /** Deletes a user and ends its streams; its ACLs and quota remain. Fails with {@code UNKNOWN_USER}. Needs ALTER. */
    public void deleteUser(String name) {
        calls.delete(
                SecurityServiceGrpc.getDeleteUserMethod(),
                DeleteUserRequest.newBuilder().setName(name).build(),
                Reason.REASON_UNKNOWN_USER);
    }

    /** Returns the users, sorted by name. Needs DESCRIBE. */
    public List<UserDescription> listUsers() {
        return calls
                .call(SecurityServiceGrpc.getListUsersMethod(), ListUsersRequest.getDefaultInstance())
                .getUsersList()
                .stream()
                .map(user -> new UserDescription(user.getName(), List.copyOf(user.getMechanismsList())))
                .toList();
    }

    /** Adds 1 to 1,000 ACLs atomically, and returns those that the last attempt found missing. Needs ALTER. */
    public List<AclBinding> createAcls(Collection<AclBinding> acls) {
        return bindings(calls.call(
                        SecurityServiceGrpc.getCreateAclsMethod(),
                        CreateAclsRequest.newBuilder()
                                .addAllAcls(messages(acls))
                                .build())
                .getCreatedList());
    }

    /** Removes 1 to 1,000 ACLs atomically, and returns those that the last attempt found. Needs ALTER. */
    public List<AclBinding> deleteAcls(Collection<AclBinding> acls) {
        return bindings(calls.call(
                        SecurityServiceGrpc.getDeleteAclsMethod(),
                        DeleteAclsRequest.newBuilder()
                                .addAllFilters(messages(acls))
                                .build())
                .getDeletedList());
    }

    /** Returns all ACLs, sorted by principal and resource. Needs DESCRIBE. */
    public List<AclBinding> listAcls() {
        return BrokerCalls.allPages(
                token -> calls.call(
                        SecurityServiceGrpc.getListAclsMethod(),
                        ListAclsRequest.newBuilder().setPageToken(token).build()),
                ListAclsResponse::getNextPageToken,
                page -> bindings(page.getAclsList()).stream());
    }

    /** Changes the rates that are present. Needs ALTER_CONFIGS. */
    public void setQuota(ClientQuota quota) {
        QuotaEntry.Builder message = QuotaEntry.newBuilder().setPrincipal(quota.principal());
        quota.produceBytesPerSecond().ifPresent(message::setProduceBytesPerSecond);
        quota.fetchBytesPerSecond().ifPresent(message::setFetchBytesPerSecond);
        calls.call(
                SecurityServiceGrpc.getSetQuotaMethod(),
                SetQuotaRequest.newBuilder().setQuota(message).build());
    }

    /** Removes both rates of a principal, if it has any. Needs ALTER_CONFIGS. */
    public void deleteQuota(String principal) {
        setQuota(new ClientQuota(principal, OptionalLong.of(0), OptionalLong.of(0)));
    }

    /** Returns the quotas, sorted by principal. Needs DESCRIBE_CONFIGS. */
    public List<ClientQuota> listQuotas() {
        return calls
                .call(SecurityServiceGrpc.getListQuotasMethod(), ListQuotasRequest.getDefaultInstance())
                .getQuotasList()
                .stream()
                .map(quota -> new ClientQuota(
                        quota.getPrincipal(),
                        quota.hasProduceBytesPerSecond()
                                ? OptionalLong.of(quota.getProduceBytesPerSecond())
                                : OptionalLong.empty(),
                        quota.hasFetchBytesPerSecond()
                                ? OptionalLong.of(quota.getFetchBytesPerSecond())
                                : OptionalLong.empty()))
                .toList();
    }

    private static List<AclEntry> messages(Collection<AclBinding> acls) {
        return acls.stream()
                .map(acl -> AclEntry.newBuilder()
                        .setPrincipal(acl.principal())
                        .setHost(acl.host())
                        .setResourceType(AclResourceType.valueOf(TYPE + acl.resourceType()))
                        .setResourceName(acl.resourceName())
                        .setPatternType(AclPatternType.valueOf(PATTERN + acl.patternType()))
                        .setOperation(AclOperationType.valueOf(OPERATION + acl.operation()))
                        .setPermission(AclPermissionType.valueOf(PERMISSION + acl.permission()))
                        .build())
                .toList();
    }

    private static List<AclBinding> bindings(List<AclEntry> messages) {
        return messages.stream()
                .map(acl -> new AclBinding(
                        acl.getPrincipal(),
                        acl.getHost(),
                        constant(AclBinding.ResourceType.class, TYPE, acl.getResourceType()),
                        acl.getResourceName(),
                        constant(AclBinding.PatternType.class, PATTERN, acl.getPatternType()),
                        constant(AclBinding.Operation.class, OPERATION, acl.getOperation()),
                        constant(AclBinding.Permission.class, PERMISSION, acl.getPermission())))
                .toList();
    }

    private static <E extends Enum<E>> E constant(Class<E> type, String prefix, Enum<?> wire) {
        return EnumSet.allOf(type).stream()
                .filter(constant -> wire.name().equals(prefix + constant.name()))
                .findAny()
                .orElseThrow(() -> new UnsupportedVersionException(
                        "the cluster has an ACL with an unknown " + type.getSimpleName() + "; upgrade this client",
                        false));
    }
}
