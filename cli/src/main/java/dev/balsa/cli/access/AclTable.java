package dev.balsa.cli.access;

import dev.balsa.cli.Table;
import dev.balsa.client.admin.AclBinding;
import java.util.List;
import java.util.Locale;

/** Shows ACLs in the words of the options that create them. */
final class AclTable {
    private AclTable() {}

    static List<String> lines(List<AclBinding> acls) {
        Table table = new Table("PRINCIPAL", "PERMISSION", "OPERATION", "RESOURCE", "NAME", "PATTERN", "HOST");
        acls.forEach(acl -> table.row(
                acl.principal(),
                word(acl.permission()),
                word(acl.operation()),
                word(acl.resourceType()).replace('_', '-'),
                acl.resourceType() == AclBinding.ResourceType.CLUSTER ? "-" : acl.resourceName(),
                word(acl.patternType()),
                acl.host()));
        return table.lines();
    }

    static String word(Enum<?> constant) {
        return constant.name().toLowerCase(Locale.ROOT);
    }
}
