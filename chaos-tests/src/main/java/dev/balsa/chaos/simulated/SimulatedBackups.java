package dev.balsa.chaos.simulated;

import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.security.access.SecurityImage;
import dev.balsa.chaos.workload.BackupLoad;
import dev.balsa.chaos.workload.BackupOperator;
import dev.balsa.chaos.workload.ClientProcess;
import dev.balsa.chaos.workload.RawClient;
import dev.balsa.chaos.workload.TopicChurn;
import dev.balsa.simulation.engine.InvariantViolation;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Runs the backup workload in a simulated cluster. */
final class SimulatedBackups {
    /** The metadata that a restore must reproduce. */
    private record Settings(SecurityImage security, Map<String, Map<String, String>> topics) {
        static Settings of(MetadataImage image) {
            Map<String, Map<String, String>> topics = new TreeMap<>();
            image.topics().values().stream()
                    .filter(topic -> !topic.name().startsWith("__") && !TopicChurn.owns(topic.name()))
                    .forEach(topic ->
                            topics.put(topic.name() + "/" + topic.partitions().size(), topic.configs()));
            return new Settings(image.security(), topics);
        }
    }

    private final SimulatedClientContext context;
    private final List<SimulatedMachine> machines;
    private final BackupLoad load;
    private final List<SimulatedClientProcess> processes = new ArrayList<>();
    private final BackupOperator operator;

    /** By backup id, the settings that the cluster had while it ran. */
    private final Map<String, Set<Settings>> settings = new HashMap<>();

    /** Starts the clients. */
    SimulatedBackups(SimulatedClientContext context, List<SimulatedMachine> machines, BackupLoad load) {
        this.context = context;
        this.machines = machines;
        this.load = load;
        machines.forEach(machine -> machine.watchImages(image -> image.backups()
                .running()
                .ifPresent(job -> settings.computeIfAbsent(job.getJob().getBackupId(), _ -> new HashSet<>())
                        .add(Settings.of(image)))));
        machines.forEach(machine -> machine.watchImages(
                image -> image.backups().damaged().forEach(object -> load.onMarkedDamaged(object.getKey()))));
        this.operator = start(process -> new BackupOperator(process, load));
        load.racers().forEach(this::start);
    }

    private <C extends RawClient> C start(Function<ClientProcess, C> factory) {
        SimulatedClientProcess process = context.newProcess();
        C client = factory.apply(process);
        process.start(client, () -> process.random().between(1, 8));
        processes.add(process);
        return client;
    }

    void onHealed() {
        operator.finish();
    }

    /** Waits for the operator's last round, and stops the clients. */
    void stop() {
        new Waiter(context.world()).until("backup-jobs", operator::isDone, operator::obstacle);
        processes.forEach(SimulatedClientProcess::stop);
    }

    void restoreIntoNewCluster(@Nullable SimulatedQueues queues) {
        String backupId = context.world().random("restored-backup").pick(operator.backupIds());
        Settings restored =
                Settings.of(new RestoredCluster(context, machines.getFirst(), load).restore(backupId, queues));
        if (!settings.getOrDefault(backupId, Set.of()).contains(restored)) {
            throw new InvariantViolation(
                    "cluster-restore", "The restore has " + restored + ", not one of " + settings.get(backupId));
        }
    }
}
