package dev.balsa.cli.mirror;

import dev.balsa.cli.ExitCode;
import dev.balsa.cli.Table;
import dev.balsa.cli.Units;
import dev.balsa.mirror.MirrorAdmin;
import dev.balsa.mirror.ThreadScheduler;
import dev.balsa.mirror.TopicStatus;
import java.io.IOException;
import java.util.List;
import java.util.stream.Stream;
import picocli.CommandLine.Command;

@Command(
        name = "status",
        description =
                "Shows the state and lag of mirror topics and the age of their group offsets, as last reported. Needs no source. Exits with 10 unless all that is selected is being copied or promoted, without a warning, and with 3 if there is none.",
        footer = {"", "Example:", "  balsa mirror status"})
final class StatusCommand extends CopyCommand {
    @Override
    int run(ThreadScheduler scheduler) throws IOException {
        List<TopicStatus> topics = withAdmin(scheduler, MirrorAdmin::status);
        if (topics.stream().allMatch(topic -> topic.state() == TopicStatus.State.NOT_MIRRORED)) {
            terminal.result(List.of(), "No selected topic is a mirror. Start with `balsa mirror plan`.");
            return ExitCode.NOT_FOUND;
        }
        terminal.result(topics, lines(topics));
        return topics.stream().allMatch(TopicStatus::isHealthy) ? ExitCode.OK : ExitCode.UNHEALTHY;
    }

    static List<String> lines(List<TopicStatus> topics) {
        Table table = new Table("TOPIC", "PARTITIONS", "STATE", "LAG", "OFFSETS AGE", "REPORT AGE");
        for (TopicStatus topic : topics) {
            table.row(
                    topic.topic(),
                    topic.partitions(),
                    word(topic.state()),
                    lag(topic.lagOffsets()),
                    age(topic.offsetsAgeMs()),
                    age(topic.reportAgeMs()));
        }
        return Stream.of(
                        table.lines().stream(),
                        topics.stream()
                                .map(TopicStatus::tallies)
                                .distinct()
                                .flatMap(List::stream)
                                .map(tally -> line(tally, "being copied", "not")),
                        topics.stream()
                                .flatMap(topic -> topic.details().stream())
                                .distinct())
                .flatMap(lines -> lines)
                .toList();
    }

    private static String age(long ms) {
        return ms < 0 ? "-" : Units.printMs(ms);
    }
}
