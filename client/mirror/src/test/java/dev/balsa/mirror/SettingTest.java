package dev.balsa.mirror;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.balsa.proto.v1.AclEntry;
import dev.balsa.proto.v1.AclOperationType;
import dev.balsa.proto.v1.AclPatternType;
import dev.balsa.proto.v1.AclPermissionType;
import dev.balsa.proto.v1.AclResourceType;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SettingTest {
    @ParameterizedTest
    @CsvSource({
        "DENY, WRITE, User:*, *, false",
        "DENY, ALTER, User:mirror, *, false",
        "DENY, WRITE, User:bob, *, true",
        "DENY, WRITE, User:*, 10.0.0.1, true",
        "DENY, READ, User:*, *, true",
        "ALLOW, WRITE, User:*, ::1, true",
        "ALLOW, READ, Group:staff, *, false",
        "ALLOW, READ, User:bob, 10.0.0.0/8, false"
    })
    void copiesEveryAclExceptFencesAndUnsupportedOnes(
            String permission, String operation, String principal, String host, boolean isCopied) {
        var acl = new Setting.Acl(AclEntry.newBuilder()
                .setPermission(AclPermissionType.valueOf("ACL_PERMISSION_TYPE_" + permission))
                .setOperation(AclOperationType.valueOf("ACL_OPERATION_TYPE_" + operation))
                .setPrincipal(principal)
                .setHost(host)
                .setResourceType(AclResourceType.ACL_RESOURCE_TYPE_TOPIC)
                .setResourceName("*")
                .build());

        assertEquals(isCopied, !acl.closesSource() && acl.obstacle("User:mirror") == null);
    }

    /** Each ACL is an operation, a principal, a host and a topic, which is a prefix if it ends in a dash. */
    @ParameterizedTest
    @CsvSource({
        "READ User:bob 10.0.0.0/8 a, READ User:bob * a, true",
        "READ User:bob 10.0.0.0/8 a, ALL User:* 10.0.0.1 *, true",
        "ALL Group:interns * a-, WRITE User:bob * a-b, true",
        "READ User:bob * a-b, READ User:bob * a-, true",
        "DESCRIBE User:* ::1 *, READ User:bob 0:0:0:0:0:0:0:1 a, true",
        "DESCRIBE_CONFIGS User:bob * a, ALTER_CONFIGS User:bob * a, true",
        "READ User:bob * a, READ User:bob * ab, false",
        "READ User:bob * ab, READ User:bob * a, false",
        "READ User:bob * a-, READ User:bob * b-, false",
        "READ User:bob * a, READ User:eve * a, false",
        "READ User:bob 10.0.0.1 a, READ User:bob 10.0.0.2 a, false",
        "WRITE User:bob * a, READ User:bob * a, false"
    })
    void aDenialLimitsTheGrantsThatItMayOverlap(String denied, String allowed, boolean limits) {
        assertEquals(limits, acl("DENY", denied).limits(acl("ALLOW", allowed)));
    }

    private static Setting.Acl acl(String permission, String text) {
        String[] fields = text.split(" ", -1);
        return new Setting.Acl(AclEntry.newBuilder()
                .setPermission(AclPermissionType.valueOf("ACL_PERMISSION_TYPE_" + permission))
                .setOperation(AclOperationType.valueOf("ACL_OPERATION_TYPE_" + fields[0]))
                .setPrincipal(fields[1])
                .setHost(fields[2])
                .setResourceType(AclResourceType.ACL_RESOURCE_TYPE_TOPIC)
                .setResourceName(fields[3])
                .setPatternType(
                        fields[3].endsWith("-")
                                ? AclPatternType.ACL_PATTERN_TYPE_PREFIXED
                                : AclPatternType.ACL_PATTERN_TYPE_LITERAL)
                .build());
    }
}
