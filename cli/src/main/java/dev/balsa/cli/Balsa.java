package dev.balsa.cli;

import dev.balsa.cli.access.AclCommand;
import dev.balsa.cli.access.QuotaCommand;
import dev.balsa.cli.access.UserCommand;
import dev.balsa.cli.backup.BackupCommand;
import dev.balsa.cli.certificate.CertificateCommand;
import dev.balsa.cli.cluster.ClusterCommand;
import dev.balsa.cli.config.ConfigCommand;
import dev.balsa.cli.doctor.DoctorCommand;
import dev.balsa.cli.group.GroupCommand;
import dev.balsa.cli.local.DownCommand;
import dev.balsa.cli.local.LocalCommand;
import dev.balsa.cli.local.UpCommand;
import dev.balsa.cli.log.LogCommand;
import dev.balsa.cli.membership.BrokerCommand;
import dev.balsa.cli.membership.ControllerCommand;
import dev.balsa.cli.mirror.MirrorCommand;
import dev.balsa.cli.partition.PartitionCommand;
import dev.balsa.cli.perf.PerfCommand;
import dev.balsa.cli.profile.ProfileCommand;
import dev.balsa.cli.queue.QueueCommand;
import dev.balsa.cli.records.ConsumeCommand;
import dev.balsa.cli.records.ProduceCommand;
import dev.balsa.cli.records.SearchCommand;
import dev.balsa.cli.server.ServerCommand;
import dev.balsa.cli.topic.TopicCommand;
import dev.balsa.cli.transaction.TransactionCommand;
import picocli.AutoComplete.GenerateCompletion;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.HelpCommand;
import picocli.CommandLine.Model.UsageMessageSpec;

/** The {@code balsa} command. */
@Command(
        name = "balsa",
        description = {"A replicated log without an external coordinator.", ""},
        mixinStandardHelpOptions = true,
        versionProvider = Version.class,
        subcommands = {
            UpCommand.class,
            DownCommand.class,
            LocalCommand.class,
            ProfileCommand.class,
            TopicCommand.class,
            GroupCommand.class,
            QueueCommand.class,
            TransactionCommand.class,
            PartitionCommand.class,
            ProduceCommand.class,
            ConsumeCommand.class,
            SearchCommand.class,
            ClusterCommand.class,
            DoctorCommand.class,
            BackupCommand.class,
            MirrorCommand.class,
            ConfigCommand.class,
            BrokerCommand.class,
            ControllerCommand.class,
            CertificateCommand.class,
            UserCommand.class,
            AclCommand.class,
            QuotaCommand.class,
            PerfCommand.class,
            ServerCommand.class,
            LogCommand.class,
            GenerateCompletion.class,
            HelpCommand.class
        },
        commandListHeading = "",
        footer = {
            "",
            "Getting started:",
            "  balsa up                          Start a local cluster.",
            "  echo hello | balsa produce logs   Write a record to it.",
            "  balsa test -- COMMAND             Run your program under faults.",
            "  balsa help COMMAND                Show a command's options and examples."
        })
public final class Balsa {
    private Balsa() {}

    public static void main(String[] arguments) {
        System.exit(commandLine().execute(arguments));
    }

    /** Builds the command tree. Tests execute it in-process. */
    public static CommandLine commandLine() {
        ErrorReport errors = new ErrorReport();
        CommandLine balsa = new CommandLine(new Balsa())
                .setExecutionExceptionHandler(errors)
                .setExecutionStrategy(new OutputCheck())
                // Times and search texts may start with @.
                .setExpandAtFiles(false)
                .setCaseInsensitiveEnumValuesAllowed(true)
                .setUsageHelpAutoWidth(true);
        balsa.getHelpSectionMap().put(UsageMessageSpec.SECTION_KEY_COMMAND_LIST, new CommandList());
        return CommonOptions.addToAll(balsa);
    }
}
