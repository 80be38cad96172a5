package dev.balsa.broker.security.access;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The users, ACLs and quotas of the metadata image. Immutable; unrelated metadata changes keep the same instance. */
public final class SecurityImage {
    public static final SecurityImage EMPTY = new SecurityImage(new TreeMap<>());

    private final NavigableMap<String, SecurityEntry> entries;

    /** Built on first use, since most images of a log replay are never queried. Racing threads build equal ones. */
    private volatile @Nullable AclIndex index;

    private volatile @Nullable Map<QuotaEntity, Quota> quotasByEntity;

    /** @param entries by key; must not be modified afterwards */
    public SecurityImage(NavigableMap<String, SecurityEntry> entries) {
        this.entries = Collections.unmodifiableNavigableMap(entries);
    }

    /** All entries, by {@link SecurityEntry#key}. */
    public NavigableMap<String, SecurityEntry> entries() {
        return entries;
    }

    /** @param name without the prefix {@code User:} */
    public @Nullable ScramUser user(String name) {
        return (ScramUser) entries.get(ScramUser.KEY_PREFIX + name);
    }

    public @Nullable Quota quota(QuotaEntity entity) {
        return (Quota) entries.get(Quota.KEY_PREFIX + entity.key());
    }

    public List<ScramUser> users() {
        return all(ScramUser.KEY_PREFIX, ScramUser.class);
    }

    /** Sorted by key, and so by principal and resource. */
    public List<Acl> acls() {
        return all(Acl.KEY_PREFIX, Acl.class);
    }

    public List<Quota> quotas() {
        return all(Quota.KEY_PREFIX, Quota.class);
    }

    /** Whether the password that the principal logged in with, if any, is still its user's. */
    public boolean isCurrent(Principal principal) {
        if (principal.credentialId() == 0) {
            return true;
        }
        ScramUser user = user(principal.userName());
        return user != null
                && user.credentials().stream().anyMatch(credential -> credential.id() == principal.credentialId());
    }

    /** Whether the ACLs allow the operation to the principal at this IP address. */
    public boolean allows(String principal, String host, AclOperation operation, Resource resource) {
        return index().allows(principal, host, operation, resource);
    }

    /** Whether any ACL allows the operation on some resource of this type, regardless of those that deny it. */
    public boolean hasAllowOnAny(String principal, String host, AclOperation operation, ResourceType type) {
        return index().hasAllowOnAny(principal, host, operation, type);
    }

    /** Returns the most specific quota that gives the client a rate in this direction, or null for no limit. */
    public @Nullable Quota applicableQuota(String user, String clientId, Quota.Direction direction) {
        Map<QuotaEntity, Quota> byEntity = quotasByEntity;
        if (byEntity == null) {
            byEntity = quotas().stream().collect(Collectors.toMap(Quota::entity, quota -> quota));
            quotasByEntity = byEntity;
        }
        if (byEntity.isEmpty()) {
            return null;
        }
        for (QuotaEntity entity : QuotaEntity.covering(user, clientId)) {
            Quota quota = byEntity.get(entity);
            if (quota != null && quota.bytesPerSecond(direction) > 0) {
                return quota;
            }
        }
        return null;
    }

    /** Whether this is the same instance, which shows cheaply that nothing has changed. */
    @SuppressWarnings("ReferenceEquality")
    public boolean isSameAs(@Nullable SecurityImage other) {
        return this == other;
    }

    private AclIndex index() {
        AclIndex built = index;
        if (built == null) {
            built = new AclIndex(acls());
            index = built;
        }
        return built;
    }

    private <T extends SecurityEntry> List<T> all(String keyPrefix, Class<T> type) {
        return entries.tailMap(keyPrefix).values().stream()
                .takeWhile(type::isInstance)
                .map(type::cast)
                .toList();
    }

    @Override
    public boolean equals(Object other) {
        return other == this || (other instanceof SecurityImage that && entries.equals(that.entries));
    }

    @Override
    public int hashCode() {
        return entries.hashCode();
    }

    @Override
    public String toString() {
        return entries.values().toString();
    }
}
