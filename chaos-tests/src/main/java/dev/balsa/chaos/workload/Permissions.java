package dev.balsa.chaos.workload;

import dev.balsa.broker.security.access.Acl;
import dev.balsa.broker.security.access.AclOperation;
import dev.balsa.broker.security.access.AclPermission;
import dev.balsa.broker.security.access.PatternType;
import dev.balsa.broker.security.access.Resource;
import dev.balsa.broker.security.access.ResourceType;
import dev.balsa.proto.v1.AclEntry;
import dev.balsa.proto.v1.AclOperationType;
import dev.balsa.proto.v1.AclPatternType;
import dev.balsa.proto.v1.AclPermissionType;
import dev.balsa.proto.v1.AclResourceType;
import dev.balsa.simulation.engine.Randomness;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/** The effective permissions of a cluster's ACLs. */
record Permissions(List<Acl> acls) {
    private static final List<String> USERS = List.of("User:alice", "User:bob");
    private static final String EVERYONE = "User:*";

    /** Something that a user may or may not do. */
    record Right(String user, AclOperation operation, Resource resource) {}

    static List<Right> rightsOn(Resource resource) {
        return USERS.stream()
                .flatMap(user -> operations(resource.type()).stream().map(one -> new Right(user, one, resource)))
                .toList();
    }

    private static List<AclOperation> operations(ResourceType type) {
        return type == ResourceType.TOPIC ? List.of(AclOperation.READ, AclOperation.WRITE) : List.of(AclOperation.READ);
    }

    /** Draws from few enough ACLs that they often overlap. */
    static Acl draw(Randomness random) {
        ResourceType type = random.chance(0.75) ? ResourceType.TOPIC : ResourceType.GROUP;
        String literal = random.pick(type == ResourceType.TOPIC ? Application.TOPICS : Application.GROUPS);
        String name = random.pick(List.of(literal, literal, literal, Application.PREFIX, Acl.ANY));
        return new Acl(
                random.chance(0.1) ? EVERYONE : random.pick(USERS),
                Acl.ANY,
                type,
                name,
                name.equals(Application.PREFIX) ? PatternType.PREFIXED : PatternType.LITERAL,
                random.chance(0.15) ? AclOperation.ALL : random.pick(operations(type)),
                random.chance(0.7) ? AclPermission.ALLOW : AclPermission.DENY);
    }

    /** Returns the denial with which the guide closes a topic of the source. */
    static Acl closing(String topic) {
        return new Acl(
                EVERYONE,
                Acl.ANY,
                ResourceType.TOPIC,
                topic,
                PatternType.LITERAL,
                AclOperation.WRITE,
                AclPermission.DENY);
    }

    static boolean covers(Acl acl, Resource resource) {
        return acl.type() == resource.type()
                && (acl.pattern() == PatternType.PREFIXED
                        ? resource.name().startsWith(acl.name())
                        : acl.name().equals(Acl.ANY) || acl.name().equals(resource.name()));
    }

    static AclEntry wire(Acl acl) {
        return AclEntry.newBuilder()
                .setPrincipal(acl.principal())
                .setHost(acl.host())
                .setResourceType(AclResourceType.valueOf(
                        "ACL_RESOURCE_TYPE_" + acl.type().name()))
                .setResourceName(acl.name())
                .setPatternType(AclPatternType.valueOf(
                        "ACL_PATTERN_TYPE_" + acl.pattern().name()))
                .setOperation(AclOperationType.valueOf(
                        "ACL_OPERATION_TYPE_" + acl.operation().name()))
                .setPermission(AclPermissionType.valueOf(
                        "ACL_PERMISSION_TYPE_" + acl.permission().name()))
                .build();
    }

    /** Leaves out the denials that close a source, which are not meant for its copy. */
    Permissions asSource() {
        return new Permissions(acls.stream()
                .filter(acl -> !(acl.principal().equals(EVERYONE)
                        && acl.operation() == AclOperation.WRITE
                        && acl.permission() == AclPermission.DENY))
                .toList());
    }

    boolean allows(Right right) {
        return acls.stream()
                .filter(acl -> covers(acl, right.resource())
                        && (acl.principal().equals(right.user())
                                || acl.principal().equals(EVERYONE))
                        && (acl.operation() == right.operation() || acl.operation() == AclOperation.ALL))
                .map(Acl::permission)
                .collect(Collectors.toSet())
                .equals(Set.of(AclPermission.ALLOW));
    }
}
