package dev.balsa.chaos.simulated;

import dev.balsa.broker.partition.PartitionReplica;
import dev.balsa.broker.partition.ReplicaComponent;
import dev.balsa.broker.replication.retention.ControlProposal;
import dev.balsa.broker.server.Broker;
import dev.balsa.broker.server.Node;
import dev.balsa.chaos.coverage.Coverage;
import dev.balsa.chaos.coverage.Invariant;
import dev.balsa.chaos.plan.Fault;
import dev.balsa.chaos.plan.FaultKind;
import dev.balsa.chaos.plan.Parameter;
import dev.balsa.chaos.plan.PlannedFault;
import dev.balsa.log.crash.CrashFs;
import dev.balsa.log.entry.ControlKinds;
import dev.balsa.log.entry.ControlPayload;
import dev.balsa.log.entry.EntryFrame;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.core.Role;
import dev.balsa.raft.runtime.GroupDescriptor;
import dev.balsa.raft.runtime.RaftGroup;
import dev.balsa.simulation.engine.Randomness;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Corrupts the files of one broker. The fault lasts until the broker has verified its segments and the cluster is
 * healthy, so that no other disk is lost meanwhile.
 */
final class DiskCorruption {
    private static final int HEADER_BYTES = 128;
    private static final double LOST_TERMS_PROBABILITY = 0.5;
    private static final double LOST_STATE_PROBABILITY = 0.5;
    private static final long CHECKPOINT_US = 500_000;
    private static final long ROLL_US = 500_000;
    private static final long POLL_US = 50_000;

    /** Most faults spare the journal, since the replacement of the disk would hide all other corruption. */
    private enum Files {
        SEGMENTS("/topics/.*\\.log"),
        COMPACTED("/topics/.*compacted"),
        DERIVED("/topics/.*(\\.idx|/manifest|/meta)"),
        PARTITIONS("/topics/.*"),
        JOURNAL("/journal(-[0-9]+)?/.*");

        private final Pattern paths;

        Files(String paths) {
            this.paths = Pattern.compile(SimulatedMachine.DATA + paths);
        }
    }

    private final SimulatedWorld world;
    private final List<SimulatedMachine> machines;
    private final SimulatedSupervisor supervisor;
    private final SimulatedAdmin admin;
    /** The corrupt content of the files that never change, unless they are repaired. */
    private final Map<Path, byte[]> unrepaired = new TreeMap<>();

    private @Nullable SimulatedMachine corrupted;

    DiskCorruption(
            SimulatedWorld world,
            List<SimulatedMachine> machines,
            SimulatedSupervisor supervisor,
            SimulatedAdmin admin) {
        this.world = world;
        this.machines = machines;
        this.supervisor = supervisor;
        this.admin = admin;
    }

    void whenOver(Runnable then) {
        if (corrupted != null) {
            world.queue().in(POLL_US, () -> whenOver(then));
        } else {
            then.run();
        }
    }

    void run(PlannedFault planned, SimulatedMachine machine, Runnable done) {
        corrupted = machine;
        machine.expectRebuilds();
        Runnable over = () -> {
            corrupted = null;
            done.run();
        };
        Randomness random = world.random("corruption-" + planned.id());
        if (planned.fault().kind() == FaultKind.BIT_FLIP
                && world.random("terms-" + planned.id()).chance(LOST_TERMS_PROBABILITY)) {
            // The journal would restore the entries.
            machine.requestCheckpoints();
            world.queue().in(CHECKPOINT_US, () -> {
                loseTerms(machine, random);
                awaitRepair(
                        machine, () -> lead(machine, replicas(machine), () -> rebuildAnother(machine, random, over)));
            });
        } else {
            closeSegments();
            world.queue().in(ROLL_US, () -> corruptAnyFiles(planned, machine, random, over));
        }
    }

    /** Most runs are too short to fill a segment, and only a closed one can show whether the broker repairs it. */
    private void closeSegments() {
        for (SimulatedMachine machine : machines) {
            Broker broker = broker(machine);
            for (RaftGroup group : machine.runningReplicas()) {
                PartitionReplica replica =
                        broker == null ? null : broker.replicas().find(group.id());
                if (replica != null && group.status().role() == Role.LEADER) {
                    var roll = new ControlProposal(ControlKinds.ROLL, ControlPayload.roll());
                    group.execute(() -> group.propose(ReplicaComponent.token(ControlKinds.ROLL), List.of(roll)));
                }
            }
        }
    }

    /**
     * Corrupts the first entry of a term in each segment that has one, and empties the files that have the terms too.
     */
    private void loseTerms(SimulatedMachine machine, Randomness random) {
        supervisor.stop(machine.id(), SimulatedMachine::kill);
        Map<Path, TermStarts> logs = new HashMap<>();
        try {
            for (Path segment : files(machine, Files.SEGMENTS)) {
                TermStarts log = logs.computeIfAbsent(segment.getName(2), _ -> new TermStarts());
                loseTerm(machine, segment, log.positionsIn(machine.disk().content(segment)), random);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        supervisor.release(machine.id());
    }

    private void loseTerm(SimulatedMachine machine, Path segment, List<Integer> starts, Randomness random)
            throws IOException {
        CrashFs disk = machine.disk();
        if (starts.isEmpty()) {
            return;
        }
        int position = random.pick(starts) + random.nextInt(EntryFrame.HEADER_BYTES);
        disk.flipBit(segment, position, random.nextInt(Byte.SIZE));
        for (Path derived : List.of(indexOf(segment), segment.resolveSibling("manifest"))) {
            if (disk.exists(derived)) {
                disk.loseEnd(derived, 0);
            }
        }
        world.coverage().count(Coverage.Event.TERM_STARTS_CORRUPTED);
        world.trace().record(machine.host(), "disk", position, "term start in " + segment + " at " + position);
    }

    private static List<GroupDescriptor> replicas(SimulatedMachine machine) {
        return machine.runningReplicas().stream()
                .filter(group -> !group.id().equals(RaftGroupId.METADATA))
                .map(group -> group.log().descriptor())
                .toList();
    }

    /** Tries to make the broker the leader of these partitions. */
    private void lead(SimulatedMachine machine, List<GroupDescriptor> replicas, Runnable then) {
        Set<GroupDescriptor> pending = new HashSet<>(replicas);
        for (GroupDescriptor replica : replicas) {
            admin.transferLeadership(replica.topic(), replica.partition(), machine.id(), () -> {
                pending.remove(replica);
                if (pending.isEmpty()) {
                    then.run();
                }
            });
        }
        if (replicas.isEmpty()) {
            then.run();
        }
    }

    /** Only a peer without a log makes a repaired replica send its old entries. */
    private void rebuildAnother(SimulatedMachine repaired, Randomness random, Runnable done) {
        SimulatedMachine other = random.pick(
                machines.stream().filter(one -> !one.equals(repaired)).toList());
        admin.whenHealthy(false, () -> {
            replaceDisk(other, "broker " + repaired.id() + " has been repaired");
            admin.whenHealthy(false, done);
        });
    }

    private static Path indexOf(Path segment) {
        return Path.of(segment.toString().replace(".log", ".idx"));
    }

    private void corruptAnyFiles(PlannedFault planned, SimulatedMachine machine, Randomness random, Runnable done) {
        List<Path> closed = files(machine, Files.PARTITIONS).stream()
                .filter(file -> isImmutable(machine, file))
                .toList();
        int times =
                planned.fault().kind() == FaultKind.BIT_FLIP ? planned.fault().get(Parameter.FLIPS) : 1;
        boolean keepsRunning = random.chance(0.35) && !closed.isEmpty();
        if (keepsRunning) {
            world.coverage().count(Coverage.Event.CORRUPTIONS_WHILE_RUNNING);
            corrupt(machine, pick(closed, times, random), planned.fault(), random);
        } else {
            List<RaftGroupId> partitions = replicatedPartitions(machine);
            supervisor.stop(machine.id(), SimulatedMachine::kill);
            loseState(machine, partitions, world.random("state-" + planned.id()));
            List<Files> present = Arrays.stream(Files.values())
                    .filter(kind -> !files(machine, kind).isEmpty())
                    .toList();
            List<Path> targets =
                    pick(present.isEmpty() ? List.of() : files(machine, random.pick(present)), times, random);
            // Only a closed file shows whether the broker repairs it, so every fault also hits one.
            targets.addAll(pick(closed, 1, random));
            corrupt(machine, targets, planned.fault(), random);
        }
        machine.onFailedStart(reason -> replaceDiskIfAsked(machine, reason));
        world.queue().in(SimulatedRun.us(planned.durationMs()), () -> {
            if (keepsRunning) {
                // What no read has met waits for the next scrub, which is an hour away unless the broker restarts.
                countRepairs(machine);
                supervisor.stop(machine.id(), SimulatedMachine::kill);
            }
            supervisor.release(machine.id());
            awaitRepair(machine, done);
        });
    }

    /** Returns the user partitions whose other voters are a majority without this broker's. */
    private static List<RaftGroupId> replicatedPartitions(SimulatedMachine machine) {
        Broker broker = broker(machine);
        return machine.runningReplicas().stream()
                .filter(group -> broker != null && broker.replicas().find(group.id()) != null)
                .filter(group -> group.status().configuration().voters().size() > 2)
                .map(RaftGroup::id)
                .toList();
    }

    /**
     * Sometimes deletes the state database, so that the replicas have to replay their corrupt segments, and with it the
     * snapshot files of some partitions.
     */
    private void loseState(SimulatedMachine machine, List<RaftGroupId> partitions, Randomness random) {
        if (!random.chance(LOST_STATE_PROBABILITY)) {
            return;
        }
        machine.deleteState();
        CrashFs disk = machine.disk();
        try {
            for (RaftGroupId group : partitions) {
                Path snapshot = Path.of(SimulatedMachine.DATA + "/snapshots/" + group.value() + ".snapshot");
                if (random.chance(LOST_STATE_PROBABILITY) && disk.exists(snapshot)) {
                    disk.loseEnd(snapshot, 0);
                    world.trace().record(machine.host(), "disk", 0, "loses the state of " + group);
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static List<Path> files(SimulatedMachine machine, Files kind) {
        return machine.disk().contents().entrySet().stream()
                .filter(file -> file.getValue().length > 0
                        && kind.paths.matcher(file.getKey().toString()).matches())
                .map(Map.Entry::getKey)
                .toList();
    }

    /** Whether the file is a compacted file or a closed segment. */
    private static boolean isImmutable(SimulatedMachine machine, Path file) {
        String name = file.getFileName().toString();
        return name.endsWith(".compacted")
                || (name.endsWith(".log")
                        && !machine.segments(file.getName(2).toString())
                                .getLast()
                                .equals(name));
    }

    /** Picks with repetition. */
    private static List<Path> pick(List<Path> files, int count, Randomness random) {
        List<Path> picked = new ArrayList<>();
        while (picked.size() < count && !files.isEmpty()) {
            picked.add(random.pick(files));
        }
        return picked;
    }

    private void corrupt(SimulatedMachine machine, List<Path> files, Fault fault, Randomness random) {
        CrashFs disk = machine.disk();
        Set<Path> changed = new HashSet<>();
        boolean flips = fault.kind() == FaultKind.BIT_FLIP;
        try {
            for (Path file : files) {
                int size = disk.content(file).length;
                if (size == 0) {
                    continue;
                }
                int position;
                if (flips) {
                    position = random.nextInt(random.chance(0.2) ? Math.min(size, HEADER_BYTES) : size);
                    disk.flipBit(file, position, random.nextInt(Byte.SIZE));
                } else {
                    // Most files of a short run are smaller than the fault's size.
                    position = size - 1 - (fault.get(Parameter.SIZE_BYTES) - 1) % size;
                    disk.loseEnd(file, position);
                }
                world.coverage().count(flips ? Coverage.Event.BITS_FLIPPED : Coverage.Event.FILES_TRUNCATED);
                world.trace()
                        .record(
                                machine.host(),
                                "disk",
                                position,
                                fault.kind().text() + " " + file + " at " + position + " of " + size);
                changed.add(file);
                if (isImmutable(machine, file)) {
                    unrepaired.put(file, disk.content(file));
                }
            }
            unrepaired.keySet().removeIf(file -> leavesTheLog(file, changed));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /**
     * Whether the files that list this one are corrupt too, so that it is a leftover. Repair then extends the preceding
     * segment, or the replica copies the compacted records that it still needs.
     */
    private static boolean leavesTheLog(Path file, Set<Path> corrupt) {
        return file.toString().endsWith(".compacted")
                ? corrupt.contains(file.resolveSibling("compacted"))
                : corrupt.contains(file.resolveSibling("manifest")) && corrupt.contains(indexOf(file));
    }

    /** Follows the error message. The handler stays, because a later start may be the first to read a corrupt block. */
    private boolean replaceDiskIfAsked(SimulatedMachine machine, String reason) {
        if (!reason.contains("start with an empty")) {
            return false;
        }
        replaceDisk(machine, reason);
        return true;
    }

    private void replaceDisk(SimulatedMachine machine, String reason) {
        world.coverage().count(Coverage.Event.CORRUPT_DISKS_REPLACED);
        world.trace().record(machine.host(), "operator", 0, "replaces the disk: " + reason);
        unrepaired.clear();
        supervisor.stop(machine.id(), SimulatedMachine::kill);
        machine.wipe();
        supervisor.release(machine.id());
    }

    private void awaitRepair(SimulatedMachine machine, Runnable done) {
        new Waiter(world)
                .when(
                        Invariant.REPAIR,
                        machine::hasScrubbed,
                        () -> "broker " + machine.id() + " has not verified its segments",
                        () -> {
                            int disruptions = machine.disruptions();
                            admin.whenHealthy(false, () -> {
                                if (machine.disruptions() != disruptions) {
                                    awaitRepair(machine, done);
                                    return;
                                }
                                checkRepaired(machine);
                                countRepairs(machine);
                                done.run();
                            });
                        });
    }

    private void checkRepaired(SimulatedMachine machine) {
        Map<Path, byte[]> contents = machine.disk().contents();
        unrepaired.forEach((file, corrupt) -> {
            world.coverage().count(Invariant.REPAIR);
            if (Arrays.equals(corrupt, contents.get(file))) {
                throw Invariant.REPAIR.violation("Broker " + machine.id()
                        + " has verified its segments and the cluster is healthy, but " + file + " is still corrupt");
            }
        });
        unrepaired.clear();
    }

    private void countRepairs(SimulatedMachine machine) {
        Broker broker = broker(machine);
        world.coverage()
                .count(
                        Coverage.Event.RANGES_REPAIRED,
                        broker == null ? 0 : broker.disk().stats().repairedRanges());
    }

    private static @Nullable Broker broker(SimulatedMachine machine) {
        Node node = machine.node();
        return node == null ? null : node.broker();
    }
}
