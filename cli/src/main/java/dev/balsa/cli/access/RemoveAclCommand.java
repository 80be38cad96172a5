package dev.balsa.cli.access;

import dev.balsa.cli.AdminCommand;
import dev.balsa.cli.CommandFailure;
import dev.balsa.cli.ExitCode;
import dev.balsa.cli.Json;
import dev.balsa.client.admin.AclBinding;
import java.io.IOException;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

@Command(
        name = "remove",
        description = "Removes the ACLs that the same options would add, and ends the streams that relied on them.",
        footer = {"", "Example:", "  balsa acl remove --principal User:alice --producer --topic orders"})
final class RemoveAclCommand extends AdminCommand {
    @Mixin
    private AclOptions acls = new AclOptions();

    @Override
    protected void run() throws IOException {
        List<AclBinding> bindings = acls.bindings();
        List<AclBinding> deleted = admin().security().deleteAcls(bindings);
        if (deleted.isEmpty()) {
            throw new CommandFailure(ExitCode.NOT_FOUND, "there is no such ACL, nothing was changed", "balsa acl list");
        }
        if (terminal.isJson()) {
            terminal.json(Json.camelCase(deleted));
        } else {
            terminal.line("removed:");
            AclTable.lines(deleted).forEach(terminal::line);
        }
    }
}
