package dev.balsa.broker.security.access;

import org.jspecify.annotations.Nullable;

/** Selects the ACLs whose fields equal all fields given here. Null matches any value; {@code *} matches only itself. */
public record AclFilter(
        @Nullable String principal,
        @Nullable String host,
        @Nullable ResourceType type,
        @Nullable String name,
        @Nullable PatternType pattern,
        @Nullable AclOperation operation,
        @Nullable AclPermission permission) {
    public static final AclFilter ANY = new AclFilter(null, null, null, null, null, null, null);

    public AclFilter {
        host = host == null ? null : Names.address(host).orElse(host);
    }

    /** Returns the filter that selects only this ACL. */
    public static AclFilter of(Acl acl) {
        return new AclFilter(
                acl.principal(), acl.host(), acl.type(), acl.name(), acl.pattern(), acl.operation(), acl.permission());
    }

    public boolean matches(Acl acl) {
        return matches(principal, acl.principal())
                && matches(host, acl.host())
                && matches(type, acl.type())
                && matches(name, acl.name())
                && matches(pattern, acl.pattern())
                && matches(operation, acl.operation())
                && matches(permission, acl.permission());
    }

    private static boolean matches(@Nullable Object wanted, Object actual) {
        return wanted == null || wanted.equals(actual);
    }
}
