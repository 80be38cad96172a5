package dev.balsa.chaos.workload;

import dev.balsa.mirror.Findings;
import dev.balsa.mirror.Mirror;
import dev.balsa.mirror.MirrorAdmin;
import dev.balsa.mirror.MirrorException;
import dev.balsa.mirror.MirrorSettings;
import dev.balsa.mirror.Source;
import dev.balsa.mirror.TopicStatus;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;

/** Starts the commands of {@code balsa mirror}, each in a process of its own. */
public record MirrorCommands(
        Supplier<TaskProcess> processes, Function<TaskProcess, Source> sources, MirrorSettings settings) {
    /** @param result completes when the command exits, with an exception as its only problem */
    public record Command(TaskProcess process, CompletableFuture<Findings> result) {}

    public MirrorCommands(Supplier<TaskProcess> processes, ModelCluster source, MirrorSettings settings) {
        this(processes, process -> new ModelSource(source, process), settings);
    }

    public Command run() {
        return start(mirror -> {
            mirror.run();
            throw new IllegalStateException("The mirror has ended without a cause");
        });
    }

    public Command start(Function<Mirror, Findings> command) {
        TaskProcess process = processes.get();
        return start(
                process,
                () -> command.apply(
                        new Mirror(process.scheduler(), sources.apply(process), process, settings, process::log)));
    }

    public Command forcePromotion() {
        TaskProcess process = processes.get();
        return start(process, () -> new MirrorAdmin(process.scheduler(), process, settings).forcePromotion());
    }

    /** Its problems are the topics that are not healthy. */
    Command status() {
        TaskProcess process = processes.get();
        return start(process, () -> {
            List<TopicStatus> topics = new MirrorAdmin(process.scheduler(), process, settings).status();
            List<String> problems = topics.stream()
                    .filter(topic -> !topic.isHealthy())
                    .map(TopicStatus::toString)
                    .toList();
            return new Findings(
                    List.of(), List.of(), 0, List.of(), List.of(), topics.isEmpty() ? List.of("no mirror") : problems);
        });
    }

    private static Command start(TaskProcess process, Supplier<Findings> command) {
        var result = new CompletableFuture<Findings>();
        process.scheduler().start(() -> {
            try {
                result.complete(command.get());
            } catch (MirrorException e) {
                result.complete(Findings.failure(e.getMessage()));
            }
            process.log("exits with " + result.resultNow());
            process.exit();
        });
        return new Command(process, result);
    }
}
