package dev.balsa.chaos.simulated;

import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.chaos.coverage.Coverage;
import dev.balsa.chaos.coverage.Invariant;
import dev.balsa.chaos.plan.Fault;
import dev.balsa.chaos.plan.FaultKind;
import dev.balsa.chaos.workload.BackupLoad;
import dev.balsa.chaos.workload.RestoreCheck;
import dev.balsa.chaos.workload.ScriptedClient;
import dev.balsa.proto.v1.BackupJob;
import dev.balsa.proto.v1.BackupJobState;
import dev.balsa.proto.v1.BackupServiceGrpc;
import dev.balsa.proto.v1.ClusterServiceGrpc;
import dev.balsa.proto.v1.GetBackupStatusRequest;
import dev.balsa.proto.v1.GetClusterRequest;
import dev.balsa.proto.v1.RestoreBackupRequest;
import dev.balsa.simulation.engine.Randomness;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A new cluster of another size that restores a whole backup while its brokers and its store fail. */
final class RestoredCluster {
    private static final Invariant INVARIANT = Invariant.CLUSTER_RESTORE;

    private final SimulatedClientContext original;
    private final SimulatedClientContext context;
    private final BackupLoad load;
    private final Coverage coverage;
    private final Set<String> originalKeys;
    private final Randomness random;
    private final Waiter waiter;
    private final List<SimulatedMachine> machines = new ArrayList<>();

    /** Empty if the cluster uses the store of the original. */
    private final String sourceUrl;

    private boolean isAccepted;
    private boolean isComplete;

    /** @param model a running machine of the original cluster */
    RestoredCluster(SimulatedClientContext original, SimulatedMachine model, BackupLoad load) {
        this.original = original;
        this.load = load;
        this.coverage = model.store().bucket().coverage();
        this.originalKeys = model.store().bucket().objects().contents("").keySet();
        String originalId = originalKeys.iterator().next().split("/", -1)[1];
        this.random = original.world().random("restored-cluster");
        this.waiter = new Waiter(original.world());
        int size = random.chance(0.3) ? 1 : original.brokers().size() == 3 ? random.pick(List.of(2, 4, 4)) : 3;
        Bucket source = model.store().bucket();
        Bucket own = original.world().random("restored-store").chance(0.3) ? source.empty() : source;
        this.sourceUrl = own.equals(source) ? "" : source.url();
        for (int id = 1; id <= size; id++) {
            SimulatedMachine machine = model.inNewCluster(id, size, (_, reason) -> {
                throw INVARIANT.violation("A broker exited: " + reason);
            });
            machine.addOptions(
                    Map.of("offsets.topic.num.partitions", "3", "transaction.state.log.num.partitions", "1"));
            machine.connect(own);
            machine.store().forbidChanges(key -> key.contains(originalId));
            machines.add(machine);
        }
        this.context = original.on(machines);
    }

    /** Runs the restore, checks it, and returns the restored metadata. */
    MetadataImage restore(String backupId, @Nullable QueueWorkload queues, List<Workload> workloads) {
        machines.forEach(SimulatedMachine::start);
        waiter.until(
                INVARIANT,
                () -> machines.stream().allMatch(machine -> machine.image().broker(machine.id()) != null),
                () -> "the new cluster has not formed");
        ScriptedClient operator = client(context);
        operator.ask(
                BackupServiceGrpc.getRestoreBackupMethod(),
                RestoreBackupRequest.newBuilder()
                        .setBackupId(backupId)
                        .setRequestId("all")
                        .setSourceUrl(sourceUrl)
                        .build(),
                _ -> follow(operator));
        waiter.until(INVARIANT, () -> isAccepted, operator::obstacle);

        // Whatever a client gets before the end of the restore must be final.
        RestoreCheck check = new RestoreCheck(load, backupId, client(context), client(original));
        run(check, done -> {
            check.topicAndOffsets(done);
            injectFaults();
            waiter.until(INVARIANT, () -> isComplete, operator::obstacle);
        });

        machines.forEach(machine -> machine.store().hide(originalKeys::contains));
        if (machines.size() >= 3 && random.chance(0.4) && isRedundant()) {
            replaceDisk(operator);
        }
        if (random.chance(0.5)) {
            crash(machines);
        }
        run(check, check::topicAndOffsets);
        MetadataImage image = SimulatedMachine.newestImage(machines);
        load.sources().stream()
                .skip(1)
                .filter(source -> image.topic(source.topic().topic()) != null)
                .forEach(source ->
                        run(check, done -> check.topic(source, source.topic().topic(), done)));
        if (queues != null) {
            queues.auditRestore(context, load, backupId);
        }
        workloads.forEach(workload -> workload.checkRestored(context));
        ServiceProbe probe = ServiceProbe.start(context);
        waiter.until(INVARIANT, probe::isDone, probe::lastFailure);
        awaitHealth(operator);
        coverage.count(Coverage.Event.CLUSTER_RESTORES);
        machines.forEach(SimulatedMachine::kill);
        return image;
    }

    private void follow(ScriptedClient operator) {
        isAccepted = true;
        operator.ask(
                BackupServiceGrpc.getGetBackupStatusMethod(), GetBackupStatusRequest.getDefaultInstance(), status -> {
                    BackupJob job = status.getJobsList().getLast();
                    if (job.getState() == BackupJobState.BACKUP_JOB_STATE_FAILED
                            || job.getState() == BackupJobState.BACKUP_JOB_STATE_PARTIAL) {
                        throw INVARIANT.violation("The restore failed: " + job.getError() + job.getLostList());
                    } else if (job.getState() == BackupJobState.BACKUP_JOB_STATE_COMPLETE) {
                        isComplete = true;
                        operator.rest();
                    }
                });
    }

    private void injectFaults() {
        List<Fault> faults = List.of(
                Fault.of(FaultKind.STORE_DELAY, random.pick(List.of(0, 50, 300))),
                Fault.of(FaultKind.STORE_ERRORS, random.pick(List.of(0, 0, 5))));
        machines.forEach(machine -> faults.forEach(machine.store()::inject));
        for (int left = random.between(0, 3); left > 0 && !isComplete; left--) {
            waiter.advance(random.between(0, random.chance(0.5) ? 200 : 2_000));
            coverage.count(Coverage.Event.CRASHES_IN_RESTORES, isComplete ? 0 : 1);
            crash(random.chance(0.3) ? machines : List.of(random.pick(machines)));
        }
        machines.forEach(machine -> faults.forEach(machine.store()::heal));
    }

    private void crash(List<SimulatedMachine> victims) {
        victims.forEach(machine -> context.world().trace().record(machine.host(), "restored", 0, "crashes"));
        victims.forEach(random.chance(0.5) ? SimulatedMachine::kill : SimulatedMachine::cutPower);
        waiter.advance(random.between(30, 1_500));
        victims.forEach(SimulatedMachine::powerOn);
        victims.forEach(SimulatedMachine::start);
    }

    /** The backup may be from a time at which a topic had a lower replication factor. */
    private boolean isRedundant() {
        return SimulatedMachine.newestImage(machines).partitions().values().stream()
                .allMatch(assignment -> assignment.partition().brokers().size() >= ClusterShape.REDUNDANCY);
    }

    /** The new replicas get the restored state from their leaders. */
    private void replaceDisk(ScriptedClient operator) {
        awaitHealth(operator);
        SimulatedMachine machine = random.pick(machines);
        machine.kill();
        machine.wipe();
        machine.start();
        awaitHealth(operator);
    }

    private void awaitHealth(ScriptedClient operator) {
        AtomicBoolean isHealthy = new AtomicBoolean();
        operator.ask(ClusterServiceGrpc.getGetClusterMethod(), GetClusterRequest.getDefaultInstance(), cluster -> {
            if (cluster.getHealthy()) {
                isHealthy.set(true);
                operator.rest();
            }
        });
        waiter.until(INVARIANT, isHealthy::get, operator::obstacle);
    }

    private void run(RestoreCheck check, Consumer<Runnable> steps) {
        AtomicBoolean isDone = new AtomicBoolean();
        steps.accept(() -> isDone.set(true));
        waiter.until(
                INVARIANT,
                isDone::get,
                () -> check.copy().obstacle() + "; in the original, "
                        + check.original().obstacle());
    }

    private static ScriptedClient client(SimulatedClientContext cluster) {
        SimulatedClientProcess process = cluster.newProcess();
        ScriptedClient client = new ScriptedClient(process, cluster.workload());
        process.start(client, () -> 2);
        return client;
    }
}
