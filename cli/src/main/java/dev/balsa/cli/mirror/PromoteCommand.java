package dev.balsa.cli.mirror;

import dev.balsa.cli.CommandFailure;
import dev.balsa.cli.ExitCode;
import dev.balsa.mirror.Findings;
import dev.balsa.mirror.MirrorAdmin;
import dev.balsa.mirror.ThreadScheduler;
import java.io.IOException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "promote",
        description =
                "Copies the rest, compares both sides, and makes the copy writable for good. Stop the source's applications first. Exits with 4 unless all that is selected is equal, including topics that were promoted before.",
        footer = {"", "Examples:", "  balsa mirror promote --source kafka:9092", "  balsa mirror promote --force --yes"
        })
final class PromoteCommand extends SourceCommand {
    @Option(names = "--verify", description = "Compare every record, instead of the last ones of each partition.")
    private boolean verify;

    @Option(
            names = "--force",
            description =
                    "Promote the selected mirrors as they are, without what they have not copied yet. Needs no source.")
    private boolean force;

    @Option(names = "--yes", description = "Skip the confirmation prompt of --force.")
    private boolean yes;

    @Override
    int run(ThreadScheduler scheduler) throws IOException {
        if (force && verify) {
            throw new CommandFailure(ExitCode.USAGE, "--force compares nothing", "either --force or --verify");
        }
        Findings findings =
                force ? withAdmin(scheduler, this::force) : withMirror(scheduler, mirror -> mirror.promote(verify));
        boolean hasPromoted = findings.topics().stream().anyMatch(topic -> topic.action() == Findings.Action.PROMOTED);
        return show(
                findings,
                "The topics are promoted. Start the applications on this cluster.",
                hasPromoted
                        ? "The topics are promoted, but correct the problems before you start the applications."
                        : "Nothing was promoted now. Do not move the applications yet.");
    }

    private Findings force(MirrorAdmin admin) {
        StatusCommand.lines(admin.status()).forEach(terminal::line);
        return admin.forcePromotion(consequences -> {
            consequences.forEach(line -> terminal.line("warning: " + line));
            if (!yes) {
                terminal.confirm("Promote these topics without the records that they lack?", "--yes");
            }
        });
    }
}
