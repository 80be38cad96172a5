package dev.balsa.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import picocli.CommandLine;

class CommandTreeTest {
    /** Building the tree takes far longer than printing help, so the tests that run no command share one. */
    private static final CommandLine SHARED_TREE = Balsa.commandLine();

    private record Run(int exitCode, String output, String errors) {}

    static Stream<String> commands() {
        return paths(Balsa.commandLine(), "");
    }

    private static Stream<String> paths(CommandLine command, String path) {
        return Stream.concat(
                Stream.of(path),
                command.getSubcommands().entrySet().stream()
                        .filter(sub -> !sub.getKey().equals("help"))
                        .flatMap(sub -> paths(sub.getValue(), (path + " " + sub.getKey()).strip())));
    }

    @Test
    void anArgumentIsNeverReplacedByAFile(@TempDir Path directory) throws IOException {
        String text = "@" + Files.writeString(directory.resolve("alice"), "other");

        assertEquals(
                text,
                Balsa.commandLine()
                        .parseArgs("search", "posts", text)
                        .subcommand()
                        .matchedPositionalValue(1, ""));
    }

    @ParameterizedTest
    @MethodSource("commands")
    void everyCommandHasDescription(String path) {
        CommandLine command = SHARED_TREE;
        for (String name : path.isEmpty() ? new String[0] : path.split(" ")) {
            command = command.getSubcommands().get(name);
        }
        assertFalse(command.getCommandSpec().usageMessage().description().length == 0, path + " has no description");
    }

    @ParameterizedTest
    @MethodSource("commands")
    void everyCommandSupportsHelp(String path) {
        for (String option : new String[] {"--help", "-h"}) {
            Run run = run(SHARED_TREE, (path + " " + option).strip().split(" ", -1));
            assertEquals(ExitCode.OK, run.exitCode(), run.errors());
            assertTrue(run.output().contains("Usage: " + ("balsa " + path).strip()), run.output());
        }
    }

    @Test
    void anUnknownCommandIsAUsageError() {
        Run run = run("topics");
        assertEquals(ExitCode.USAGE, run.exitCode());
        assertTrue(run.errors().contains("topics"), run.errors());
    }

    @Test
    void unreachableClusterPrintsOneLineWithRemedy() {
        Run run = run("topic", "list", "--bootstrap", "127.0.0.1:1", "-X", "default.api.timeout.ms=300");
        assertEquals(ExitCode.UNAVAILABLE, run.exitCode(), run.errors());
        assertEquals(1, run.errors().lines().count(), run.errors());
        assertTrue(run.errors().startsWith("error: ") && run.errors().contains("; try: balsa up"), run.errors());
    }

    @Test
    void aSilentPeerIsNamed() throws IOException {
        try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            String address = "127.0.0.1:" + silent.getLocalPort();
            Run run = run("consume", "t", "--group", "g", "-b", address, "--connect-timeout", "1s");
            assertEquals(ExitCode.UNAVAILABLE, run.exitCode());
            assertTrue(run.errors().contains(address + " (no response)"), run.errors());
        }
    }

    @Test
    void bashCompletesCommandsFlagsAndValues(@TempDir Path directory) throws IOException {
        Path script = Files.writeString(
                directory.resolve("completion"), run("generate-completion").output());
        assertEquals("profile", complete(script, "balsa prof"));
        assertEquals("kill", complete(script, "balsa local k"));
        assertEquals("--any-port", complete(script, "balsa up --an"));
        assertEquals("json", complete(script, "balsa cluster health -o j"));
    }

    private static String complete(Path script, String line) throws IOException {
        String program = """
        source "$0"
        COMP_LINE=$1 COMP_WORDS=($1)
        COMP_CWORD=$((${#COMP_WORDS[@]} - 1))
        [[ $(complete -p balsa) =~ -F.([a-z_]+) ]] && "${BASH_REMATCH[1]}"
        echo "${COMPREPLY[*]}"
        """;
        Process bash = new ProcessBuilder("bash", "-c", program, script.toString(), line).start();
        return new String(bash.getInputStream().readAllBytes(), StandardCharsets.UTF_8).strip();
    }

    @Test
    void rejectsUnknownConfigKeyWithSuggestion() {
        Run run = run("server", "check-config", "--override", "node.idd=1");
        assertEquals(ExitCode.USAGE, run.exitCode());
        assertTrue(run.errors().contains("node.id"), run.errors());
    }

    @Test
    void anOperatorCannotSupplyAnIncarnation() {
        assertEquals(ExitCode.USAGE, run("server", "format").exitCode());
        assertEquals(ExitCode.USAGE, run("server", "new-id").exitCode());
    }

    @Test
    void anEmptyDirectoryNeedsTheVoters(@TempDir Path directory) {
        Run run = run("server", "start", "--override", "node.id=1", "--override", "log.dir=" + directory);
        assertEquals(ExitCode.USAGE, run.exitCode());
        assertTrue(run.errors().contains("controller.quorum.voters"), run.errors());
    }

    private static Run run(String... arguments) {
        return run(Balsa.commandLine(), arguments);
    }

    private static Run run(CommandLine tree, String... arguments) {
        StringWriter output = new StringWriter();
        StringWriter errors = new StringWriter();
        int exitCode = tree.setOut(new PrintWriter(output))
                .setErr(new PrintWriter(errors))
                .execute(arguments);
        return new Run(exitCode, output.toString(), errors.toString());
    }
}
