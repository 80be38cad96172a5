package dev.balsa.cli.access;

import picocli.CommandLine.Command;

@Command(
        name = "acl",
        description = "Manages the rules that allow or deny operations to principals.",
        subcommands = {AddAclCommand.class, RemoveAclCommand.class, ListAclsCommand.class})
public final class AclCommand {}
