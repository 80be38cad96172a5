package dev.balsa.cli.access;

import dev.balsa.cli.AdminCommand;
import dev.balsa.cli.Json;
import dev.balsa.client.admin.AclBinding;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "list",
        description = "Lists ACLs.",
        footer = {"", "Examples:", "  balsa acl list", "  balsa acl list --principal User:alice"})
final class ListAclsCommand extends AdminCommand {
    @Option(
            names = "--principal",
            paramLabel = "User:NAME",
            description = "Only the ACLs that apply to this principal, including those of User:*.")
    private @Nullable String principal;

    @Override
    protected void run() throws IOException {
        List<AclBinding> acls = admin().security().listAcls().stream()
                .filter(acl -> principal == null
                        || acl.principal().equals(principal)
                        || acl.principal().equals("User:*"))
                .toList();
        if (terminal.isJson()) {
            terminal.json(Json.camelCase(acls));
        } else {
            AclTable.lines(acls).forEach(terminal::line);
        }
    }
}
