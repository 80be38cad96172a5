package dev.balsa.broker.api.admin;

import dev.balsa.broker.api.Futures;
import dev.balsa.broker.api.RequestContext;
import dev.balsa.broker.api.access.Access;
import dev.balsa.broker.api.access.AccessControl;
import dev.balsa.broker.api.routing.ControllerRouter;
import dev.balsa.broker.controller.CommandResult;
import dev.balsa.broker.controller.ControllerCommand;
import dev.balsa.broker.controller.SecurityRequest;
import dev.balsa.broker.metadata.MetadataImage;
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
import java.util.EnumSet;
import java.util.List;
import java.util.OptionalLong;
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

    /** @param nextPageToken empty on the last page */
    public record AclPage(List<Acl> acls, String nextPageToken) {}

    private final ControllerRouter controller;
    private final MetadataPropagation propagation;
    private final AccessControl accessControl;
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
            Supplier<UUID> salts,
            Executor executor) {
        this.controller = controller;
        this.propagation = propagation;
        this.accessControl = accessControl;
        this.salts = salts;
        this.executor = executor;
    }

    /** Creates a user or replaces its password, for all SCRAM mechanisms. */
    public CompletableFuture<?> setUser(RequestContext context, String name, String password) {
        // The read redirects before a broker that is not the active controller hashes the password.
        return read(context, AclOperation.ALTER)
                .thenComposeAsync(
                        _ -> Futures.attempt(() -> change(
                                context,
                                "SetUser",
                                AclOperation.ALTER,
                                new SecurityRequest.AlterUser(
                                        name, ScramCredential.ofPassword(password, salts), Set.of()))),
                        executor);
    }

    /** Removes and then sets single credentials of a user, which exists as long as it has any. */
    public CompletableFuture<?> alterCredentials(
            RequestContext context, String name, List<ScramCredential> set, Set<ScramMechanism> remove) {
        return change(
                context, "AlterCredentials", AclOperation.ALTER, new SecurityRequest.AlterUser(name, set, remove));
    }

    /**
     * Deletes a user's credentials, but not the ACLs or the quota of its principal. Fails with {@code UNKNOWN_USER}.
     */
    public CompletableFuture<?> deleteUser(RequestContext context, String name) {
        return change(
                context,
                "DeleteUser",
                AclOperation.ALTER,
                new SecurityRequest.AlterUser(name, List.of(), EnumSet.allOf(ScramMechanism.class)));
    }

    /** Returns the users, sorted by name. A front end must not send their salts or keys. */
    public CompletableFuture<List<ScramUser>> listUsers(RequestContext context) {
        return read(context, AclOperation.DESCRIBE).thenApply(SecurityImage::users);
    }

    /** Adds 1 to 1,000 ACLs atomically, and returns those that did not exist. */
    public CompletableFuture<List<Acl>> createAcls(RequestContext context, List<Acl> acls) {
        return change(context, "CreateAcl", AclOperation.ALTER, new SecurityRequest.CreateAcls(acls))
                .thenApply(SecurityApi::acls);
    }

    /** Removes the ACLs that match any filter atomically, and returns them. Fails if there are more than 1,000. */
    public CompletableFuture<List<Acl>> deleteAcls(RequestContext context, List<AclFilter> filters) {
        return change(context, "DeleteAcl", AclOperation.ALTER, new SecurityRequest.DeleteAcls(filters))
                .thenApply(SecurityApi::acls);
    }

    /**
     * Like {@link #deleteAcls(RequestContext, List)}, for the filters of another protocol. It misses ACLs that are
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
                                    : deleteAcls(context, exact);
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

    /** @param pageToken {@link AclPage#nextPageToken} of the previous page; empty for the first page */
    public CompletableFuture<AclPage> listAcls(RequestContext context, AclFilter filter, String pageToken) {
        return listAcls(context, filter).thenApply(all -> {
            List<Acl> page = all.stream()
                    .dropWhile(acl -> acl.key().compareTo(pageToken) <= 0)
                    .limit(PAGE_SIZE)
                    .toList();
            return new AclPage(
                    page,
                    page.isEmpty() || page.getLast().equals(all.getLast())
                            ? ""
                            : page.getLast().key());
        });
    }

    /** Sets the rates that are given, in bytes per second; 0 removes a rate. */
    public CompletableFuture<?> setQuota(
            RequestContext context, String principal, OptionalLong produceRate, OptionalLong fetchRate) {
        return change(
                context,
                "SetQuota",
                AclOperation.ALTER_CONFIGS,
                new SecurityRequest.SetQuota(principal, produceRate, fetchRate));
    }

    public CompletableFuture<List<Quota>> listQuotas(RequestContext context) {
        return read(context, AclOperation.DESCRIBE_CONFIGS).thenApply(SecurityImage::quotas);
    }

    private CompletableFuture<SecurityImage> read(RequestContext context, AclOperation operation) {
        return accessControl
                .ifAllowed(context, operation, Resource.CLUSTER, () -> controller.read(context.timeoutNanos()))
                .thenApply(MetadataImage::security);
    }

    private CompletableFuture<List<SecurityEntry>> change(
            RequestContext context, String action, AclOperation operation, SecurityRequest request) {
        return Futures.attempt(() -> {
            Access access = accessControl.of(context);
            access.requireAndAudit(action, operation, Resource.CLUSTER);
            // A principal must not restore its own rights with a command that is queued behind their removal.
            var command = new ControllerCommand.Conditional(
                    image -> access.asOf(image.security()).require(operation, Resource.CLUSTER),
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

    private static List<Acl> acls(List<SecurityEntry> entries) {
        return entries.stream().map(Acl.class::cast).toList();
    }
}
