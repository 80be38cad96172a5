package dev.balsa.cli.access;

import dev.balsa.cli.AdminCommand;
import dev.balsa.cli.CommandFailure;
import dev.balsa.cli.ExitCode;
import dev.balsa.cli.Json;
import java.io.Console;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "set",
        description = {
            "Creates a user or replaces its password.",
            "The password is never an argument: it is read from the terminal, a file or standard input."
        },
        footer = {"", "Examples:", "  balsa user set alice", "  balsa user set alice --new-password-file secret"})
final class SetUserCommand extends AdminCommand {
    private static final int MAX_FILE_BYTES = 4 << 10;

    @Parameters(paramLabel = "NAME", description = "The user name, without the prefix User:.")
    private String name = "";

    @Option(
            names = "--new-password-file",
            paramLabel = "FILE",
            description = "Read the user's password from the first line of this file; - for standard input.")
    private @Nullable String file;

    @Override
    protected void run() throws IOException {
        String password = file == null ? prompt() : read(file);
        admin().security().setUser(name, password);
        terminal.result(
                Json.of("name", name, "principal", "User:" + name),
                "set the password of " + name + ", whose principal is User:" + name);
    }

    private static String read(String file) throws IOException {
        if (file.equals("-")) {
            return firstLine(System.in);
        }
        try (InputStream in = Files.newInputStream(Path.of(file))) {
            return firstLine(in);
        }
    }

    private static String firstLine(InputStream in) throws IOException {
        return new String(in.readNBytes(MAX_FILE_BYTES), StandardCharsets.UTF_8)
                .lines()
                .findFirst()
                .orElse("");
    }

    // Since JDK 22, a non-null console is not necessarily a terminal.
    @SuppressWarnings("SystemConsoleNull")
    private String prompt() {
        Console console = System.console();
        if (console == null || !console.isTerminal()) {
            throw new CommandFailure(
                    ExitCode.USAGE,
                    "cannot prompt for the password without a terminal",
                    "the same command with --new-password-file FILE");
        }
        char[] password = console.readPassword("New password of %s: ", name);
        if (password == null || !Arrays.equals(password, console.readPassword("Repeat it: "))) {
            throw new CommandFailure(ExitCode.USAGE, "the passwords differ, nothing was changed", "again");
        }
        return new String(password);
    }
}
