package dev.balsa.broker.backup.restore;

import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.metadata.ImageBuilder;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataRecords;
import dev.balsa.broker.security.access.Acl;
import dev.balsa.broker.security.access.AclOperation;
import dev.balsa.broker.security.access.AclPermission;
import dev.balsa.broker.security.access.PatternType;
import dev.balsa.broker.security.access.Resource;
import dev.balsa.broker.security.access.ResourceType;
import dev.balsa.proto.internal.v1.BackupContents;
import dev.balsa.proto.internal.v1.MetadataRecord;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class RestoreChecksTest {
    @Test
    void oneAdministratorMustRemain() throws FailureException {
        var plan = new RestorePlan(
                BackupContents.getDefaultInstance(),
                List.of(),
                List.of(),
                Map.of(),
                List.of(acl("admin", AclPermission.DENY)),
                List.of(),
                List.of(),
                1);
        MetadataImage image = new ImageBuilder(MetadataImage.EMPTY)
                .apply(acl("admin", AclPermission.ALLOW))
                .image();
        assertThrows(FailureException.class, () -> RestoreChecks.requireAdministrator(plan, image));
        RestoreChecks.requireAdministrator(
                plan,
                new ImageBuilder(image).apply(acl("other", AclPermission.ALLOW)).image());
    }

    private static MetadataRecord acl(String user, AclPermission permission) {
        return MetadataRecords.securityChanged(
                new Acl(
                        "User:" + user,
                        Acl.ANY,
                        ResourceType.CLUSTER,
                        Resource.CLUSTER.name(),
                        PatternType.LITERAL,
                        AclOperation.ALL,
                        permission),
                false);
    }
}
