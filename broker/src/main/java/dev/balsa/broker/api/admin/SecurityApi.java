package dev.balsa.broker.api.admin;

import dev.balsa.broker.api.RequestContext;
import dev.balsa.broker.api.access.AccessControl;
import dev.balsa.broker.api.routing.ControllerRouter;
import dev.balsa.broker.controller.CommandResult;
import dev.balsa.broker.controller.ControllerCommand;
import dev.balsa.broker.controller.SecurityRequest;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.PromotionFence;
import dev.balsa.broker.security.CertificateNames;
import dev.balsa.broker.security.access.Acl;
import dev.balsa.broker.security.access.AclFilter;
import dev.balsa.broker.security.access.AclOperation;
import dev.balsa.broker.security.access.Quota;
import dev.balsa.broker.security.access.Resource;
import dev.balsa.broker.security.access.ScramCredential;
import dev.balsa.broker.security.access.ScramMechanism;
import dev.balsa.broker.security.access.ScramUser;
import dev.balsa.broker.security.access.SecurityEntry;
import dev.balsa.broker.security.access.SecurityImage;
import dev.balsa.proto.v1.AlterClientQuotaRequest;
import dev.balsa.proto.v1.AlterClientQuotaResponse;
import dev.balsa.proto.v1.AlterUserCredentialRequest;
import dev.balsa.proto.v1.AlterUserCredentialResponse;
import dev.balsa.proto.v1.CreateAclsRequest;
import dev.balsa.proto.v1.CreateAclsResponse;
import dev.balsa.proto.v1.DeleteAclsRequest;
import dev.balsa.proto.v1.DeleteAclsResponse;
import dev.balsa.proto.v1.DeleteUserRequest;
import dev.balsa.proto.v1.DeleteUserResponse;
import dev.balsa.proto.v1.GetPrincipalResponse;
import dev.balsa.proto.v1.ListAclsRequest;
import dev.balsa.proto.v1.ListAclsResponse;
import dev.balsa.proto.v1.ListClientQuotasResponse;
import dev.balsa.proto.v1.ListQuotasResponse;
import dev.balsa.proto.v1.ListUsersResponse;
import dev.balsa.proto.v1.SetQuotaRequest;
import dev.balsa.proto.v1.SetQuotaResponse;
import dev.balsa.proto.v1.SetUserRequest;
import dev.balsa.proto.v1.SetUserResponse;
import dev.balsa.proto.v1.UserListing;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Manages users, ACLs and quotas. Requests are served by the active controller, and reads are linearizable. A change
 * completes once every live broker enforces it, or 2 s after its commit at the latest.
 */
public final class SecurityApi {
    private static final int PAGE_SIZE = 1_000;

    private final ControllerRouter controller;
    private final MetadataPropagation propagation;
    private final AccessControl accessControl;
    private final CertificateNames certificateNames;
    private final Supplier<UUID> salts;
    private final Executor executor;

    /**
     * @param salts supplies random values
     * @param executor hashes passwords and filters ACLs
     */
    public SecurityApi(
            ControllerRouter controller,
            MetadataPropagation propagation,
            AccessControl accessControl,
            CertificateNames certificateNames,
            Supplier<UUID> salts,
            Executor executor) {
        this.controller = controller;
        this.propagation = propagation;
        this.accessControl = accessControl;
        this.certificateNames = certificateNames;
        this.salts = salts;
        this.executor = executor;
    }

    /** Returns the caller's identity. Any broker serves this request, and it needs no right. */
    public GetPrincipalResponse describePrincipal(RequestContext context) throws FailureException {
        return GetPrincipalResponse.newBuilder()
                .setPrincipal(context.principal().name())
                .setRestricted(accessControl.of(context).isRestricted())
                .setAclsEnforced(accessControl.settings().isEnabled())
                .build();
    }

    /** Creates a user or replaces its password, for all SCRAM mechanisms. */
    public CompletableFuture<SetUserResponse> setUser(RequestContext context, SetUserRequest request) {
        // The read redirects before a broker that is not the active controller hashes the password.
        return read(context, AclOperation.ALTER)
                .thenComposeAsync(
                        _ -> Futures.attempt(() -> {
                            List<ScramCredential> credentials =
                                    ScramCredential.ofPassword(request.getPassword(), salts);
                            var change = new SecurityRequest.AlterUser(request.getName(), credentials, Set.of());
                            return change(context, "SetUser", AclOperation.ALTER, change);
                        }),
                        executor)
                .thenApply(_ -> SetUserResponse.getDefaultInstance());
    }

    /**
     * Deletes a user's credentials, but not the ACLs or the quota of its principal. Fails with {@code UNKNOWN_USER}.
     */
    public CompletableFuture<DeleteUserResponse> deleteUser(RequestContext context, DeleteUserRequest request) {
        var change = new SecurityRequest.AlterUser(request.getName(), List.of(), EnumSet.allOf(ScramMechanism.class));
        return change(context, "DeleteUser", AclOperation.ALTER, change)
                .thenApply(_ -> DeleteUserResponse.getDefaultInstance());
    }

    public CompletableFuture<AlterUserCredentialResponse> alterUserCredential(
            RequestContext context, AlterUserCredentialRequest request) {
        return accessControl
                .ifAllowed(context, AclOperation.ALTER, Resource.CLUSTER, () -> {
                    ScramMechanism mechanism = ScramMechanism.ofSaslName(request.getMechanism());
                    return request.getRemove()
                            ? removeCredential(context, request.getName(), mechanism)
                            : setCredential(
                                    context,
                                    request.getName(),
                                    ScramCredential.ofSaltedPassword(
                                            mechanism,
                                            request.getSalt().toByteArray(),
                                            request.getIterations(),
                                            request.getSaltedPassword().toByteArray()));
                })
                .thenApply(_ -> AlterUserCredentialResponse.getDefaultInstance());
    }

    /** Creates the user if necessary, and keeps its credentials of other mechanisms. */
    public CompletableFuture<Void> setCredential(RequestContext context, String user, ScramCredential credential) {
        return change(
                        context,
                        "SetCredential",
                        AclOperation.ALTER,
                        new SecurityRequest.AlterUser(user, List.of(credential), Set.of()))
                .thenRun(() -> {});
    }

    /** Fails with {@code UNKNOWN_USER} if there is no such credential. */
    public CompletableFuture<Void> removeCredential(RequestContext context, String user, ScramMechanism mechanism) {
        return change(
                        context,
                        "RemoveCredential",
                        AclOperation.ALTER,
                        new SecurityRequest.AlterUser(user, List.of(), Set.of(mechanism)))
                .thenRun(() -> {});
    }

    /** Returns the users, sorted by name. */
    public CompletableFuture<ListUsersResponse> listUsers(RequestContext context) {
        return read(context, AclOperation.DESCRIBE).thenApply(security -> {
            ListUsersResponse.Builder response = ListUsersResponse.newBuilder();
            for (ScramUser user : security.users()) {
                UserListing.Builder listing = response.addUsersBuilder().setName(user.name());
                user.credentials()
                        .forEach(credential -> listing.addMechanisms(
                                        credential.mechanism().saslName())
                                .addIterations(credential.iterations()));
            }
            return response.build();
        });
    }

    public CompletableFuture<CreateAclsResponse> createAcls(RequestContext context, CreateAclsRequest request) {
        return Futures.attempt(() ->
                        createAcls(context, AclMessages.acls(request.getAclsList()), request.getPromotionsToken()))
                .thenApply(created -> CreateAclsResponse.newBuilder()
                        .addAllCreated(AclMessages.messages(created))
                        .build());
    }

    /** Adds 1 to 1,000 ACLs atomically, and returns those that did not exist. */
    public CompletableFuture<List<Acl>> createAcls(RequestContext context, List<Acl> acls) {
        return createAcls(context, acls, "");
    }

    private CompletableFuture<List<Acl>> createAcls(RequestContext context, List<Acl> acls, String promotionsToken) {
        return change(context, "CreateAcl", AclOperation.ALTER, new SecurityRequest.CreateAcls(acls), promotionsToken)
                .thenApply(SecurityApi::acls);
    }

    /** Removes the ACLs that match any filter atomically, and returns them. Fails if there are more than 1,000. */
    public CompletableFuture<DeleteAclsResponse> deleteAcls(RequestContext context, DeleteAclsRequest request) {
        return Futures.attempt(() -> deleteAcls(
                        context, AclMessages.filters(request.getFiltersList()), request.getPromotionsToken()))
                .thenApply(deleted -> DeleteAclsResponse.newBuilder()
                        .addAllDeleted(AclMessages.messages(deleted))
                        .build());
    }

    private CompletableFuture<List<Acl>> deleteAcls(
            RequestContext context, List<AclFilter> filters, String promotionsToken) {
        return change(
                        context,
                        "DeleteAcl",
                        AclOperation.ALTER,
                        new SecurityRequest.DeleteAcls(filters),
                        promotionsToken)
                .thenApply(SecurityApi::acls);
    }

    /**
     * Like {@link #deleteAcls}, for the filters of another protocol. It misses ACLs that are
     * created meanwhile.
     */
    public CompletableFuture<List<Acl>> deleteMatchingAcls(RequestContext context, Predicate<Acl> isMatch) {
        return read(context, AclOperation.ALTER)
                .thenComposeAsync(
                        security -> {
                            List<AclFilter> exact = security.acls().stream()
                                    .filter(isMatch)
                                    .map(AclFilter::of)
                                    .toList();
                            return exact.isEmpty()
                                    ? CompletableFuture.completedFuture(List.of())
                                    : deleteAcls(context, exact, "");
                        },
                        executor);
    }

    /** Returns all matching ACLs, sorted by principal and resource. */
    public CompletableFuture<List<Acl>> listAcls(RequestContext context, AclFilter filter) {
        return read(context, AclOperation.DESCRIBE)
                .thenApplyAsync(
                        security ->
                                security.acls().stream().filter(filter::matches).toList(),
                        executor);
    }

    /** Returns one page of the matching ACLs. */
    public CompletableFuture<ListAclsResponse> listAcls(RequestContext context, ListAclsRequest request) {
        return Futures.attempt(() -> listAcls(context, AclMessages.filter(request.getFilter())))
                .thenApply(all -> {
                    List<Acl> page = all.stream()
                            .dropWhile(acl -> acl.key().compareTo(request.getPageToken()) <= 0)
                            .limit(PAGE_SIZE)
                            .toList();
                    boolean isLast = page.isEmpty() || page.getLast().equals(all.getLast());
                    return ListAclsResponse.newBuilder()
                            .addAllAcls(AclMessages.messages(page))
                            .setNextPageToken(isLast ? "" : page.getLast().key())
                            .build();
                });
    }

    /** Sets the rates that are given, in bytes per second; 0 removes a rate. */
    public CompletableFuture<SetQuotaResponse> setQuota(RequestContext context, SetQuotaRequest request) {
        return accessControl
                .ifAllowed(
                        context,
                        AclOperation.ALTER_CONFIGS,
                        Resource.CLUSTER,
                        () -> alterQuota(context, QuotaMessages.change(request.getQuota())))
                .thenApply(_ -> SetQuotaResponse.getDefaultInstance());
    }

    public CompletableFuture<AlterClientQuotaResponse> alterClientQuota(
            RequestContext context, AlterClientQuotaRequest request) {
        return change(
                        context,
                        "SetQuota",
                        AclOperation.ALTER_CONFIGS,
                        QuotaMessages.change(request),
                        request.getPromotionsToken())
                .thenApply(_ -> AlterClientQuotaResponse.getDefaultInstance());
    }

    /** Returns the quota if it has changed. */
    public CompletableFuture<List<SecurityEntry>> alterQuota(
            RequestContext context, SecurityRequest.AlterQuota request) {
        return change(context, "SetQuota", AclOperation.ALTER_CONFIGS, request);
    }

    public CompletableFuture<ListQuotasResponse> listQuotas(RequestContext context) {
        return quotas(context).thenApply(QuotaMessages::principalRates);
    }

    public CompletableFuture<ListClientQuotasResponse> listClientQuotas(RequestContext context) {
        return quotas(context).thenApply(QuotaMessages::all);
    }

    /** Returns the quotas of all entities. */
    public CompletableFuture<List<Quota>> quotas(RequestContext context) {
        return read(context, AclOperation.DESCRIBE_CONFIGS).thenApplyAsync(SecurityImage::quotas, executor);
    }

    private CompletableFuture<SecurityImage> read(RequestContext context, AclOperation operation) {
        return accessControl
                .ifAllowed(context, operation, Resource.CLUSTER, () -> controller.read(context.timeoutNanos()))
                .thenApply(MetadataImage::security);
    }

    private CompletableFuture<List<SecurityEntry>> change(
            RequestContext context, String action, AclOperation operation, SecurityRequest request) {
        return change(context, action, operation, request, "");
    }

    private CompletableFuture<List<SecurityEntry>> change(
            RequestContext context,
            String action,
            AclOperation operation,
            SecurityRequest request,
            String promotionsToken) {
        return accessControl.serve(context, access -> {
            access.requireAndAudit(action, operation, Resource.CLUSTER);
            checkPrincipals(request, access.security());
            // A principal must not restore its own rights with a command that is queued behind their removal.
            var command = new ControllerCommand.Conditional(
                    image -> {
                        access.asOf(image.security()).require(operation, Resource.CLUSTER);
                        PromotionFence.check(image, promotionsToken);
                    },
                    new ControllerCommand.ChangeSecurity(request));
            return controller
                    .submit(context, command, context.timeoutNanos())
                    .thenComposeAsync(
                            result -> {
                                List<SecurityEntry> entries = ((CommandResult.SecurityChanged) result).entries();
                                entries.forEach(entry -> accessControl.audit().changed(access.client(), action, entry));
                                return propagation.await(context.timeoutNanos()).thenApply(_ -> entries);
                            },
                            executor);
        });
    }

    private void checkPrincipals(SecurityRequest request, SecurityImage security) throws FailureException {
        Optional<String> mismatch = certificateNames.findMismatch(
                request instanceof SecurityRequest.CreateAcls create ? create.acls() : List.of(),
                request instanceof SecurityRequest.AlterQuota alter ? List.of(alter.set()) : List.of(),
                security);
        if (mismatch.isPresent()) {
            throw FailureException.invalid(mismatch.get());
        }
    }

    private static List<Acl> acls(List<SecurityEntry> entries) {
        return entries.stream().map(Acl.class::cast).toList();
    }
}
