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
import dev.balsa.mirror.MirrorSettings;
import dev.balsa.mirror.Selection;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** An operator's mirror commands against a simulated cluster. Closing it ends their processes. */
record MirrorSteps(ScriptedCluster cluster, ModelCluster source) implements AutoCloseable {
    private static final MirrorSettings.Tuning TUNING = new MirrorSettings.Tuning(
            /* intervalMs= */ 500, /* stallMs= */ 3_000, /* batchBytes= */ 256 << 10, /* bufferBytes= */ 8 << 20);

    /** With a pattern, a topic that has no copy yet is a difference. */
    private static final Selection TOPICS = new Selection(List.of(Pattern.compile(".*")), List.of());

    private MirrorCommands commands(String... acceptedGaps) {
        var writes = new MirrorSettings.Writes(
                /* bytesPerSecond= */ 0, CompressionType.NONE, /* replicationFactor= */ 0, Set.of(acceptedGaps));
        return new MirrorCommands(
                cluster::startTaskProcess,
                source,
                new MirrorSettings(
                        TOPICS, Selection.ALL, /* copiesAcls= */ false, /* copiesQuotas= */ false, writes, TUNING));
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
        commandsForAllTopics(new MirrorSettings.Tuning(/* intervalMs= */ 500, /* stallMs= */ 600_000, 1 << 10, 1 << 20))
                .run();
    }

    /** Like {@code promote --force} without {@code --topics}. */
    String tryForcePromotion() {
        return problems(commandsForAllTopics(commands().settings().tuning()).forcePromotion());
    }

    private MirrorCommands commandsForAllTopics(MirrorSettings.Tuning tuning) {
        var all = new Selection(List.of(), List.of());
        var settings =
                new MirrorSettings(all, all, false, false, commands().settings().writes(), tuning);
        return new MirrorCommands(commands().processes(), source, settings);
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
