package dev.balsa.broker.security.access;

import dev.balsa.common.error.ErrorReason;
import java.util.EnumSet;
import java.util.Set;

/** The kinds of resources that ACLs protect. */
public enum ResourceType {
    TOPIC(ErrorReason.TOPIC_AUTHORIZATION_FAILED),
    GROUP(ErrorReason.GROUP_AUTHORIZATION_FAILED),
    CLUSTER(ErrorReason.CLUSTER_AUTHORIZATION_FAILED),
    TRANSACTIONAL_ID(ErrorReason.TRANSACTIONAL_ID_AUTHORIZATION_FAILED);

    private final ErrorReason denial;

    ResourceType(ErrorReason denial) {
        this.denial = denial;
    }

    /** The reason with which a denied request fails. */
    public ErrorReason denial() {
        return denial;
    }

    /** The operations that an ACL on this type can name. */
    Set<AclOperation> operations() {
        return switch (this) {
            case TOPIC -> EnumSet.complementOf(EnumSet.of(AclOperation.IDEMPOTENT_WRITE, AclOperation.CLUSTER_ACTION));
            case GROUP ->
                EnumSet.of(
                        AclOperation.ALL,
                        AclOperation.READ,
                        AclOperation.DELETE,
                        AclOperation.DESCRIBE,
                        AclOperation.DESCRIBE_CONFIGS,
                        AclOperation.ALTER_CONFIGS);
            case CLUSTER ->
                EnumSet.complementOf(EnumSet.of(AclOperation.READ, AclOperation.WRITE, AclOperation.DELETE));
            case TRANSACTIONAL_ID -> EnumSet.of(AclOperation.ALL, AclOperation.WRITE, AclOperation.DESCRIBE);
        };
    }
}
