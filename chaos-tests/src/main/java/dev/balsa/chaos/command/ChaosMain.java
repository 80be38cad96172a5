package dev.balsa.chaos.command;

import dev.balsa.cli.Balsa;
import dev.balsa.cli.CommonOptions;
import dev.balsa.testkit.command.TestClusterCommand;
import dev.balsa.testkit.command.TestCommand;
import java.util.List;
import picocli.CommandLine;

/**
 * Entry point of the {@code balsa} command extended with this module's subcommands. The launcher selects it when
 * needed.
 */
public final class ChaosMain {
    private ChaosMain() {}

    public static void main(String[] arguments) {
        System.exit(commandLine().execute(arguments));
    }

    /** Builds the full command tree. Tests execute it in-process. */
    public static CommandLine commandLine() {
        CommandLine balsa = Balsa.commandLine();
        for (Object command : List.of(
                new SimulateCommand(),
                new ChaosCommand(),
                new VerifyCommand(),
                new TestClusterCommand(),
                new TestCommand())) {
            CommandLine added = new CommandLine(command);
            added.setExecutionExceptionHandler(balsa.getExecutionExceptionHandler());
            added.setCaseInsensitiveEnumValuesAllowed(true);
            added.setUsageHelpAutoWidth(true);
            balsa.addSubcommand(added);
        }
        return CommonOptions.addToAll(balsa);
    }
}
