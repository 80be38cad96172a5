package dev.balsa.client.admin;

/**
 * Allows or denies one operation on the matching resources to a principal, as in Kafka. A request needs a matching ACL
 * that allows it, and none that denies it.
 *
 * @param principal {@code User:NAME}, or {@code User:*} for all
 * @param host the client's IP address, or {@code *}
 * @param resourceName a name, a prefix, or {@code *} for all names; ignored for the cluster
 */
public record AclBinding(
        String principal,
        String host,
        ResourceType resourceType,
        String resourceName,
        PatternType patternType,
        Operation operation,
        Permission permission) {
    /** The name of the cluster resource, which is Kafka's. */
    public static final String CLUSTER_NAME = "kafka-cluster";

    public enum ResourceType {
        TOPIC,
        GROUP,
        CLUSTER,
        TRANSACTIONAL_ID
    }

    public enum PatternType {
        LITERAL,
        PREFIXED
    }

    /**
     * Allowing READ, WRITE, DELETE or ALTER also allows DESCRIBE, and allowing ALTER_CONFIGS also allows
     * DESCRIBE_CONFIGS.
     */
    public enum Operation {
        ALL,
        READ,
        WRITE,
        CREATE,
        DELETE,
        ALTER,
        DESCRIBE,
        CLUSTER_ACTION,
        DESCRIBE_CONFIGS,
        ALTER_CONFIGS,
        IDEMPOTENT_WRITE
    }

    public enum Permission {
        ALLOW,
        DENY
    }

    public AclBinding {
        resourceName = resourceType == ResourceType.CLUSTER ? CLUSTER_NAME : resourceName;
        // In a filter, an empty string would match every ACL.
        if (principal.isEmpty() || host.isEmpty() || resourceName.isEmpty()) {
            throw new IllegalArgumentException(
                    "the principal, host and resource name of an ACL must not be empty; use * for all");
        }
    }

    /** Returns a literal ACL that applies to every host. */
    public static AclBinding allow(String principal, Operation operation, ResourceType type, String resourceName) {
        return new AclBinding(principal, "*", type, resourceName, PatternType.LITERAL, operation, Permission.ALLOW);
    }

    /** Returns this ACL for all names that start with its own. */
    public AclBinding prefixed() {
        return new AclBinding(principal, host, resourceType, resourceName, PatternType.PREFIXED, operation, permission);
    }

    /** Returns the ACL that denies the operation instead. */
    public AclBinding denied() {
        return new AclBinding(principal, host, resourceType, resourceName, patternType, operation, Permission.DENY);
    }

    /** Returns this ACL for the clients at one IP address. */
    public AclBinding fromHost(String address) {
        return new AclBinding(principal, address, resourceType, resourceName, patternType, operation, permission);
    }
}
