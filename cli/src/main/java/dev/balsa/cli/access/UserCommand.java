package dev.balsa.cli.access;

import picocli.CommandLine.Command;

@Command(
        name = "user",
        description = "Manages the users that log in with a password.",
        subcommands = {SetUserCommand.class, DeleteUserCommand.class, ListUsersCommand.class, WhoAmICommand.class})
public final class UserCommand {}
