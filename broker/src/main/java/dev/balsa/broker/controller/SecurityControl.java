package dev.balsa.broker.controller;

import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.limit.Limit;
import dev.balsa.broker.limit.LimitUsage;
import dev.balsa.broker.limit.Rejections;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataRecords;
import dev.balsa.broker.metadata.TopicName;
import dev.balsa.broker.security.access.Acl;
import dev.balsa.broker.security.access.AclFilter;
import dev.balsa.broker.security.access.AclOperation;
import dev.balsa.broker.security.access.Names;
import dev.balsa.broker.security.access.Principal;
import dev.balsa.broker.security.access.Quota;
import dev.balsa.broker.security.access.Resource;
import dev.balsa.broker.security.access.ScramCredential;
import dev.balsa.broker.security.access.ScramMechanism;
import dev.balsa.broker.security.access.ScramUser;
import dev.balsa.broker.security.access.SecurityEntry;
import dev.balsa.broker.security.access.SecurityImage;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.proto.internal.v1.MetadataRecord;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/** Turns changes of users, ACLs and quotas into metadata records. */
final class SecurityControl {
    /** Bounds the size of one metadata log entry. */
    private static final int MAX_CHANGES = 1_000;

    /** Keeps the listings of users and quotas, which have no pages, to about 3 MiB. */
    private static final int MAX_USERS_OR_QUOTAS = 5_000;

    /** Every node holds them in its heap. */
    private static final int MAX_ACLS = 50_000;

    private SecurityControl() {}

    static List<LimitUsage> limits(SecurityImage security, Rejections rejections) {
        return List.of(
                rejections.usage(Limit.ACLS, security.acls().size(), MAX_ACLS),
                rejections.usage(Limit.USERS, security.users().size(), MAX_USERS_OR_QUOTAS),
                rejections.usage(Limit.QUOTAS, security.quotas().size(), MAX_USERS_OR_QUOTAS));
    }

    static CommandDecision decide(MetadataImage image, SecurityRequest request) throws FailureException {
        SecurityImage security = image.security();
        List<MetadataRecord> changes = switch (request) {
            case SecurityRequest.CreateAcls(List<Acl> acls) -> createAcls(security, acls);
            case SecurityRequest.DeleteAcls(List<AclFilter> filters) -> deleteAcls(security, filters);
            case SecurityRequest.AlterUser alter -> alterUser(security, alter);
            case SecurityRequest.AlterQuota alter -> alterQuota(image, alter);
        };
        return new CommandDecision(
                List.copyOf(changes),
                new CommandResult.SecurityChanged(changes.stream()
                        .map(MetadataRecords::securityEntry)
                        .flatMap(Optional::stream)
                        .toList()));
    }

    /**
     * Returns the records that create the first administrator, unless it was created before. An existing user gains
     * nothing.
     */
    static List<MetadataRecord> bootstrap(MetadataImage image, ScramUser administrator) {
        SecurityEntry marker = new SecurityEntry.Bootstrapped(administrator.name());
        if (image.security().entries().containsKey(marker.key())) {
            return List.of();
        }
        List<MetadataRecord> records = new ArrayList<>(List.of(put(marker)));
        if (image.security().user(administrator.name()) == null) {
            records.add(put(administrator));
            for (Resource resource : List.of(
                    Resource.CLUSTER,
                    Resource.topic(Acl.ANY),
                    Resource.group(Acl.ANY),
                    Resource.transactionalId(Acl.ANY))) {
                records.add(put(Acl.allow(Principal.user(administrator.name()).name(), AclOperation.ALL, resource)));
            }
        }
        return records;
    }

    private static List<MetadataRecord> createAcls(SecurityImage security, List<Acl> acls) throws FailureException {
        checkCount("ACLs", acls.size());
        Set<Acl> missing = new LinkedHashSet<>();
        for (Acl acl : acls) {
            missing.add(acl.validated());
        }
        missing.removeIf(acl -> security.entries().containsKey(acl.key()));
        if (!missing.isEmpty()) {
            checkRoom(Limit.ACLS, "ACLs", security.acls().size() + missing.size(), MAX_ACLS);
        }
        return missing.stream().map(SecurityControl::put).toList();
    }

    private static List<MetadataRecord> deleteAcls(SecurityImage security, List<AclFilter> filters)
            throws FailureException {
        checkCount("filters", filters.size());
        List<MetadataRecord> removals = security.acls().stream()
                .filter(acl -> filters.stream().anyMatch(filter -> filter.matches(acl)))
                .map(SecurityControl::remove)
                .toList();
        if (removals.size() > MAX_CHANGES) {
            throw FailureException.invalid("the filters match " + removals.size()
                    + " ACLs, and one request deletes at most " + MAX_CHANGES + "; narrow them");
        }
        return removals;
    }

    private static List<MetadataRecord> alterUser(SecurityImage security, SecurityRequest.AlterUser request)
            throws FailureException {
        Names.checkUser(request.name());
        ScramUser before = security.user(request.name());
        if (before == null && request.set().isEmpty()) {
            throw new FailureException(
                    ErrorReason.UNKNOWN_USER,
                    "there is no user " + TopicName.quoted(request.name()) + "; see `balsa user list`");
        }
        Map<ScramMechanism, ScramCredential> credentials = new EnumMap<>(ScramMechanism.class);
        if (before == null) {
            checkRoom(Limit.USERS, "users", security.users().size() + 1, MAX_USERS_OR_QUOTAS);
        } else {
            before.credentials().forEach(credential -> credentials.put(credential.mechanism(), credential));
        }
        if (!credentials.keySet().removeAll(request.remove()) && request.set().isEmpty()) {
            throw new FailureException(
                    ErrorReason.UNKNOWN_USER,
                    "user " + TopicName.quoted(request.name())
                            + " has no credential of this mechanism; see `balsa user list`");
        }
        request.set().forEach(credential -> credentials.put(credential.mechanism(), credential));
        return List.of(MetadataRecords.securityChanged(
                new ScramUser(request.name(), List.copyOf(credentials.values())), credentials.isEmpty()));
    }

    private static List<MetadataRecord> alterQuota(MetadataImage image, SecurityRequest.AlterQuota request)
            throws FailureException {
        request.set().validate();
        SecurityImage security = image.security();
        Quota none = new Quota(request.set().entity(), Map.of());
        Quota before = Objects.requireNonNullElse(security.quota(none.entity()), none);
        Map<String, Double> values = new TreeMap<>(before.values());
        values.keySet().removeIf(request.remove()::contains);
        values.putAll(request.set().values());
        Quota after = new Quota(none.entity(), values);
        if (after.equals(before)) {
            return List.of();
        }
        if (before.equals(none)) {
            checkRoom(Limit.QUOTAS, "quotas", security.quotas().size() + 1, MAX_USERS_OR_QUOTAS);
        }
        return request.validateOnly() ? List.of() : List.of(MetadataRecords.securityChanged(after, after.equals(none)));
    }

    private static void checkCount(String kind, int count) throws FailureException {
        if (count < 1 || count > MAX_CHANGES) {
            throw FailureException.invalid("a request must have 1 to " + MAX_CHANGES + " " + kind + ", not " + count);
        }
    }

    private static void checkRoom(Limit limit, String kind, int needed, int max) throws FailureException {
        if (needed > max) {
            throw limit.failure(ErrorReason.INVALID_REQUEST, "a cluster can have " + max + " " + kind)
                    .toException();
        }
    }

    private static MetadataRecord put(SecurityEntry entry) {
        return MetadataRecords.securityChanged(entry, false);
    }

    private static MetadataRecord remove(SecurityEntry entry) {
        return MetadataRecords.securityChanged(entry, true);
    }
}
