package dev.balsa.broker.api.admin;

import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.security.access.Acl;
import dev.balsa.broker.security.access.AclFilter;
import dev.balsa.broker.security.access.AclOperation;
import dev.balsa.broker.security.access.AclPermission;
import dev.balsa.broker.security.access.PatternType;
import dev.balsa.broker.security.access.ResourceType;
import dev.balsa.proto.v1.AclEntry;
import dev.balsa.proto.v1.AclOperationType;
import dev.balsa.proto.v1.AclPatternType;
import dev.balsa.proto.v1.AclPermissionType;
import dev.balsa.proto.v1.AclResourceType;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Maps ACLs to and from their messages. A wire constant has the name of its Java constant after a prefix. */
final class AclMessages {
    private static final String TYPE = "ACL_RESOURCE_TYPE_";
    private static final String PATTERN = "ACL_PATTERN_TYPE_";
    private static final String OPERATION = "ACL_OPERATION_TYPE_";
    private static final String PERMISSION = "ACL_PERMISSION_TYPE_";

    private AclMessages() {}

    static List<Acl> acls(List<AclEntry> messages) throws FailureException {
        List<Acl> acls = new ArrayList<>();
        for (AclEntry message : messages) {
            AclFilter given = filter(message);
            ResourceType type = given.type();
            AclOperation operation = given.operation();
            if (type == null || operation == null) {
                throw FailureException.invalid("an ACL needs resource_type and operation; set both");
            }
            acls.add(new Acl(
                    message.getPrincipal(),
                    Objects.requireNonNullElse(given.host(), Acl.ANY),
                    type,
                    message.getResourceName(),
                    Objects.requireNonNullElse(given.pattern(), PatternType.LITERAL),
                    operation,
                    Objects.requireNonNullElse(given.permission(), AclPermission.ALLOW)));
        }
        return acls;
    }

    static List<AclFilter> filters(List<AclEntry> messages) throws FailureException {
        List<AclFilter> filters = new ArrayList<>();
        for (AclEntry message : messages) {
            filters.add(filter(message));
        }
        return filters;
    }

    static AclFilter filter(AclEntry message) throws FailureException {
        return new AclFilter(
                orNull(message.getPrincipal()),
                orNull(message.getHost()),
                constant(ResourceType.class, TYPE, message.getResourceType()),
                orNull(message.getResourceName()),
                constant(PatternType.class, PATTERN, message.getPatternType()),
                constant(AclOperation.class, OPERATION, message.getOperation()),
                constant(AclPermission.class, PERMISSION, message.getPermission()));
    }

    static List<AclEntry> messages(List<Acl> acls) {
        return acls.stream()
                .map(acl -> AclEntry.newBuilder()
                        .setPrincipal(acl.principal())
                        .setHost(acl.host())
                        .setResourceType(AclResourceType.valueOf(TYPE + acl.type()))
                        .setResourceName(acl.name())
                        .setPatternType(AclPatternType.valueOf(PATTERN + acl.pattern()))
                        .setOperation(AclOperationType.valueOf(OPERATION + acl.operation()))
                        .setPermission(AclPermissionType.valueOf(PERMISSION + acl.permission()))
                        .build())
                .toList();
    }

    private static @Nullable String orNull(String text) {
        return text.isEmpty() ? null : text;
    }

    /** An unknown value is an error: as a wildcard, it would widen a deletion. */
    private static <E extends Enum<E>> @Nullable E constant(Class<E> type, String prefix, Enum<?> wire)
            throws FailureException {
        if (!wire.name().startsWith(prefix)) {
            throw FailureException.invalid("an ACL has an unknown "
                    + wire.getDeclaringClass().getSimpleName() + "; use a value from security.proto");
        }
        String name = wire.name().substring(prefix.length());
        return name.equals("UNSPECIFIED") ? null : Enum.valueOf(type, name);
    }
}
