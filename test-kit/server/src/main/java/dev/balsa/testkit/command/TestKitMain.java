package dev.balsa.testkit.command;

import dev.balsa.cli.CommandFailure;
import dev.balsa.cli.CommonOptions;
import dev.balsa.cli.ErrorMapper;
import picocli.CommandLine;
import picocli.CommandLine.Command;

/** Entry point of {@code balsa test-cluster} and {@code balsa test}. It spares them the whole command tree. */
@Command(
        name = "balsa",
        subcommands = {TestClusterCommand.class, TestCommand.class})
public final class TestKitMain {
    private TestKitMain() {}

    public static void main(String[] arguments) {
        CommandLine balsa = new CommandLine(new TestKitMain())
                .setCaseInsensitiveEnumValuesAllowed(true)
                .setUsageHelpAutoWidth(true)
                // The command under test may have arguments that start with @.
                .setExpandAtFiles(false)
                .setExecutionExceptionHandler((problem, command, _) -> {
                    CommandFailure failure = ErrorMapper.of(problem);
                    command.getErr().println(failure.line());
                    return failure.exitCode();
                });
        System.exit(CommonOptions.addToAll(balsa).execute(arguments));
    }
}
