package dev.balsa.bench.density;

import dev.balsa.bench.WorkDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The entry point of {@code bench/density}, which describes the arguments. */
@Command(name = "bench/density")
public final class Density {
    private static final String THIS_BUILD = "this";
    private static final String KAFKA = "kafka";

    @Option(names = "--partitions")
    private int partitions;

    @Option(names = "--survival")
    private boolean isSurvival;

    @Parameters
    private List<String> subjects = new ArrayList<>();

    private Density() {}

    public static void main(String[] arguments) throws IOException {
        CommandLine.populateCommand(new Density(), arguments).run();
    }

    private void run() throws IOException {
        if (partitions < 0 || partitions == 1 || (isSurvival && subjects.contains(KAFKA))) {
            throw new IllegalArgumentException("--partitions needs at least 2, and --survival runs only Balsa");
        }
        Topics topics = Topics.of(partitions > 0 ? partitions : isSurvival ? 50_000 : 10_000);
        Report report = new Report();
        try {
            for (String name : subjects.isEmpty() ? List.of(THIS_BUILD) : subjects) {
                report.begin(name);
                report.add("Partitions", topics.partitions());
                measure(name, topics, report);
            }
        } finally {
            System.out.print(report.table());
        }
    }

    private void measure(String name, Topics topics, Report report) throws IOException {
        WorkDirectory work = WorkDirectory.temporary("balsa-density");
        System.err.println(name + ": the data and logs are in " + work.path() + ", and stay there if the run fails");
        try (Subject subject = subject(name, work.path().resolve("brokers"))) {
            if (isSurvival && subject instanceof BalsaSubject balsa) {
                new SurvivalRun(balsa, topics, report).run();
            } else {
                new IdleRun(subject, topics, report).run();
            }
        }
        work.close();
    }

    private static Subject subject(String name, Path directory) throws IOException {
        return switch (name) {
            case KAFKA ->
                new KafkaSubject(Files.readString(property("kafka.classpath")).strip(), directory);
            case THIS_BUILD -> new BalsaSubject(property("balsa.distribution"), directory);
            default -> new BalsaSubject(Path.of(name).toAbsolutePath(), directory);
        };
    }

    private static Path property(String name) {
        return Path.of(System.getProperty(name, ""));
    }
}
