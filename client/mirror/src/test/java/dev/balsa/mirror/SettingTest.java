package dev.balsa.mirror;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.balsa.proto.v1.AclEntry;
import dev.balsa.proto.v1.AclOperationType;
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

        assertEquals(isCopied, acl.obstacle("User:mirror") == null);
    }
}
