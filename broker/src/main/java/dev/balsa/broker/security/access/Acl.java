package dev.balsa.broker.security.access;

import dev.balsa.broker.error.FailureException;

/**
 * Allows or denies one operation on the matching resources to a principal.
 *
 * @param principal {@code User:NAME}, or {@link Principal#WILDCARD}
 * @param host the client's IP address, or {@link #ANY}
 * @param name a resource name or prefix, or {@link #ANY} in a literal pattern
 */
public record Acl(
        String principal,
        String host,
        ResourceType type,
        String name,
        PatternType pattern,
        AclOperation operation,
        AclPermission permission)
        implements SecurityEntry {
    public static final String ANY = "*";
    static final String KEY_PREFIX = "acl/";

    /** Returns a literal ACL that applies to every host. */
    public static Acl allow(String principal, AclOperation operation, Resource resource) {
        return new Acl(
                principal, ANY, resource.type(), resource.name(), PatternType.LITERAL, operation, AclPermission.ALLOW);
    }

    @Override
    public String key() {
        return KEY_PREFIX
                + String.join(
                        "\n", principal, type.name(), name, pattern.name(), operation.name(), permission.name(), host);
    }

    /**
     * Returns this ACL with the canonical form of its host and of the cluster's name.
     *
     * @throws FailureException {@code INVALID_REQUEST} if it is malformed or could never apply
     */
    public Acl validated() throws FailureException {
        Names.checkPrincipal(principal);
        if (!type.operations().contains(operation)) {
            throw Names.invalid(operation + " is not an operation on a " + type + "; use one of " + type.operations());
        }
        String address = host.equals(ANY)
                ? ANY
                : Names.address(host)
                        .orElseThrow(() -> Names.invalid(
                                "the host of an ACL must be an IP address or *; names and ranges are not supported"));
        if (type == ResourceType.CLUSTER) {
            return new Acl(
                    principal, address, type, Resource.CLUSTER.name(), PatternType.LITERAL, operation, permission);
        }
        Names.check("the resource name of an ACL", name);
        boolean hasWildcard = name.contains(ANY) && (pattern == PatternType.PREFIXED || !name.equals(ANY));
        if (hasWildcard && (type == ResourceType.TOPIC || name.equals(ANY))) {
            throw Names.invalid(
                    "* is a wildcard only as the whole name of a literal ACL; use a prefixed ACL without it");
        }
        return new Acl(principal, address, type, name, pattern, operation, permission);
    }

    /** Whether the ACL concerns this operation by a client at this address, on a resource that it covers. */
    boolean appliesTo(AclOperation requested, String clientHost) {
        boolean hasOperation = operation == AclOperation.ALL
                || operation == requested
                || (permission == AclPermission.ALLOW && operation.implies(requested));
        return hasOperation
                && (host.equals(ANY)
                        || Names.address(clientHost).filter(host::equals).isPresent());
    }

    @Override
    public String toString() {
        return permission + " " + principal + " from " + host + " " + operation + " on " + pattern + " " + type + " "
                + name;
    }
}
