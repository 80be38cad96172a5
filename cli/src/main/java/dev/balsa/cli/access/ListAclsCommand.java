package dev.balsa.cli.access;

import dev.balsa.cli.Connection;
import dev.balsa.cli.ExitCode;
import dev.balsa.cli.OutputFormat;
import dev.balsa.cli.Terminal;
import dev.balsa.client.admin.AclBinding;
import dev.balsa.client.admin.BalsaAdmin;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
        name = "list",
        description = "Lists ACLs.",
        footer = {"", "Examples:", "  balsa acl list", "  balsa acl list --principal User:alice"})
final class ListAclsCommand implements Callable<Integer> {
    @Mixin
    private Terminal terminal = new Terminal();

    @Mixin
    private Connection connection = new Connection();

    @Mixin
    private OutputFormat format = new OutputFormat();

    @Option(
            names = "--principal",
            paramLabel = "User:NAME",
            description = "Only the ACLs that apply to this principal, including those of User:*.")
    private @Nullable String principal;

    @Override
    public Integer call() throws IOException {
        try (BalsaAdmin admin = new BalsaAdmin(connection.options())) {
            List<AclBinding> acls = admin.security().listAcls().stream()
                    .filter(acl -> principal == null
                            || acl.principal().equals(principal)
                            || acl.principal().equals("User:*"))
                    .toList();
            if (format.isJson()) {
                terminal.json(acls);
            } else {
                AclTable.lines(acls).forEach(terminal::line);
            }
        }
        return ExitCode.OK;
    }
}
