package dev.balsa.cli.access;

import dev.balsa.cli.AdminCommand;
import dev.balsa.cli.Json;
import dev.balsa.client.admin.AclBinding;
import java.io.IOException;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

@Command(
        name = "add",
        description = "Adds ACLs. With authorization.enable=true, everything that no ACL allows is denied.",
        footer = {
            "",
            "Examples:",
            "  balsa acl add --principal User:alice --producer --topic orders",
            "  balsa acl add --principal User:bob --consumer --topic orders --group billing",
            "  balsa acl add --principal User:ops --operation describe --cluster"
        })
final class AddAclCommand extends AdminCommand {
    @Mixin
    private AclOptions acls = new AclOptions();

    @Override
    protected void run() throws IOException {
        List<AclBinding> bindings = acls.bindings();
        List<AclBinding> created = admin().security().createAcls(bindings);
        if (terminal.isJson()) {
            terminal.json(Json.camelCase(created));
        } else if (created.isEmpty()) {
            terminal.line("these ACLs exist already");
        } else {
            terminal.line("added:");
            AclTable.lines(created).forEach(terminal::line);
        }
    }
}
