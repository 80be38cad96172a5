package dev.balsa.chaos.scripted;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.chaos.coverage.Coverage;
import dev.balsa.chaos.simulated.ScriptedCluster;
import dev.balsa.chaos.workload.CopyAudit;
import dev.balsa.chaos.workload.MirrorCommands;
import dev.balsa.chaos.workload.MirrorCommands.Command;
import dev.balsa.chaos.workload.ModelCluster;
import dev.balsa.chaos.workload.Rollbacks;
import dev.balsa.chaos.workload.TaskProcess;
import dev.balsa.common.record.CompressionType;
import dev.balsa.mirror.Findings;
import dev.balsa.mirror.Mirror;
import dev.balsa.mirror.MirrorAdmin;
import dev.balsa.mirror.MirrorSettings;
import dev.balsa.mirror.Selection;
import dev.balsa.mirror.TopicStatus;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * An operator's mirror commands against a simulated cluster. Closing it ends their processes.
 *
 * @param settings the arguments of all commands
 */
record MirrorSteps(ScriptedCluster cluster, ModelCluster source, MirrorSettings settings) implements AutoCloseable {
    private static final MirrorSettings.Tuning TUNING = new MirrorSettings.Tuning(
            /* intervalMs= */ 500, /* stallMs= */ 3_000, /* batchBytes= */ 256 << 10, /* bufferBytes= */ 8 << 20);

    MirrorSteps(ScriptedCluster cluster, ModelCluster source) {
        this(cluster, source, new MirrorSettings(Selection.ALL, Selection.ALL, false, false, writes(), TUNING));
    }

    private static MirrorSettings.Writes writes(String... acceptedGaps) {
        return new MirrorSettings.Writes(
                /* bytesPerSecond= */ 0, CompressionType.NONE, /* replicationFactor= */ 0, Set.of(acceptedGaps));
    }

    /** Returns the commands with further arguments, such as {@code --topics orders --acls}. */
    MirrorSteps with(String arguments) {
        List<String> words = List.of(arguments.split(" "));
        Function<String, List<Pattern>> patterns = option -> IntStream.range(1, words.size())
                .filter(i -> words.get(i - 1).equals(option))
                .mapToObj(i -> Pattern.compile(words.get(i)))
                .toList();
        return new MirrorSteps(
                cluster,
                source,
                new MirrorSettings(
                        new Selection(patterns.apply("--topics"), patterns.apply("--exclude-topics")),
                        new Selection(patterns.apply("--groups"), patterns.apply("--exclude-groups")),
                        new Selection(List.of(), patterns.apply("--exclude-settings")),
                        settings.copiesAcls() || words.contains("--acls"),
                        settings.copiesQuotas() || words.contains("--quotas"),
                        writes(),
                        TUNING));
    }

    private MirrorCommands commands(String... acceptedGaps) {
        return new MirrorCommands(
                cluster::startTaskProcess,
                source,
                new MirrorSettings(
                        settings.topics(),
                        settings.groups(),
                        settings.settings(),
                        settings.copiesAcls(),
                        settings.copiesQuotas(),
                        writes(acceptedGaps),
                        TUNING));
    }

    List<TopicStatus> status() {
        TaskProcess process = cluster.startTaskProcess();
        List<TopicStatus> topics = new ArrayList<>();
        var done = process.start(() -> topics.addAll(new MirrorAdmin(process.scheduler(), process, settings).status()));
        cluster.await("the status is known", done::isDone);
        return topics;
    }

    /** Waits until {@code status} exits with 0. */
    void awaitHealthyStatus() {
        cluster.eventually(() -> {
            List<TopicStatus> topics = status();
            assertTrue(!topics.isEmpty() && topics.stream().allMatch(TopicStatus::isHealthy), topics::toString);
        });
    }

    Command startForcedPromotion() {
        return commands().forcePromotion();
    }

    Command run(String... acceptedGaps) {
        return commands(acceptedGaps).run();
    }

    /** Starts a mirror, and waits until it has copied everything. */
    Command runUntilEqual() {
        Command mirror = run();
        awaitEqual();
        return mirror;
    }

    /** Waits for the exit of the command, and returns its problems; empty if it has succeeded. */
    String problems(Command command) {
        cluster.await("the command exits", command.result()::isDone);
        return String.join("\n", command.result().resultNow().problems());
    }

    String problems(Function<Mirror, Findings> command) {
        return problems(start(command));
    }

    Command start(Function<Mirror, Findings> command) {
        return commands().start(command);
    }

    String promote() {
        return problems(mirror -> mirror.promote(false));
    }

    void forcePromotion() {
        assertEquals("", tryForcePromotion());
    }

    /** Starts a mirror that looks up the ends of idle partitions only every ten minutes. */
    void runWithRareChecksOfTheCopy() {
        var tuning = new MirrorSettings.Tuning(/* intervalMs= */ 500, /* stallMs= */ 600_000, 1 << 10, 1 << 20);
        new MirrorCommands(
                        cluster::startTaskProcess,
                        source,
                        new MirrorSettings(Selection.ALL, Selection.ALL, false, false, writes(), tuning))
                .run();
    }

    String tryForcePromotion() {
        return problems(startForcedPromotion());
    }

    /** Waits until {@code verify} succeeds, and then compares both sides independently of the mirror. */
    void awaitEqual() {
        cluster.eventually(() -> assertEquals("", problems(Mirror::verify)));
        TaskProcess process = cluster.startTaskProcess();
        var audit = new CopyAudit(process, source, new Coverage(), new Rollbacks());
        cluster.await("both sides are compared", process.start(() -> audit.checkComplete(false))::isDone);
        Stream.of("MIRROR_STOPPED", "MIRROR_DIVERGED", "MIRROR_WAITING", "MIRROR_NOT_RUNNING", "MIRROR_INCOMPLETE")
                .forEach(kind -> awaitHealth(kind, ""));
    }

    /** @param part of the message; empty if there must be none */
    void awaitHealth(String kind, String part) {
        new BackupCalls(cluster).awaitHealth(kind, part);
    }

    static void assertMentions(String part, String message) {
        assertTrue(message.contains(part), () -> "'" + part + "' is not in: " + message);
    }

    @Override
    public void close() {
        cluster.killTaskProcesses();
    }
}
