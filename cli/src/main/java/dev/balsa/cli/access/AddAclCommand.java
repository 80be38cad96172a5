package dev.balsa.cli.access;

import dev.balsa.cli.Connection;
import dev.balsa.cli.ExitCode;
import dev.balsa.cli.Terminal;
import dev.balsa.client.admin.AclBinding;
import dev.balsa.client.admin.BalsaAdmin;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.Callable;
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
final class AddAclCommand implements Callable<Integer> {
    @Mixin
    private Terminal terminal = new Terminal();

    @Mixin
    private Connection connection = new Connection();

    @Mixin
    private AclOptions acls = new AclOptions();

    @Override
    public Integer call() throws IOException {
        List<AclBinding> bindings = acls.bindings();
        try (BalsaAdmin admin = new BalsaAdmin(connection.options())) {
            List<AclBinding> created = admin.security().createAcls(bindings);
            if (created.isEmpty()) {
                terminal.line("these ACLs exist already");
            } else {
                terminal.line("added:");
                AclTable.lines(created).forEach(terminal::line);
            }
        }
        return ExitCode.OK;
    }
}
