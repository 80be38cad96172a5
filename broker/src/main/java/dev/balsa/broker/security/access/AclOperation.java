package dev.balsa.broker.security.access;

/** The operations of Kafka's authorization model (KIP-11). */
public enum AclOperation {
    ALL,
    READ,
    WRITE,
    CREATE,
    DELETE,
    ALTER,
    DESCRIBE,
    /** Accepted so that Kafka's ACLs can be copied. No request needs it, since brokers use the peer listener. */
    CLUSTER_ACTION,
    DESCRIBE_CONFIGS,
    ALTER_CONFIGS,
    IDEMPOTENT_WRITE;

    /** Whether an ACL that allows this operation also allows the other. Denying an operation implies nothing. */
    boolean implies(AclOperation other) {
        return switch (this) {
            case READ, WRITE, DELETE, ALTER -> other == DESCRIBE;
            case ALTER_CONFIGS -> other == DESCRIBE_CONFIGS;
            case ALL, CREATE, DESCRIBE, CLUSTER_ACTION, DESCRIBE_CONFIGS, IDEMPOTENT_WRITE -> false;
        };
    }
}
