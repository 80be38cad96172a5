package dev.balsa.broker.cluster.recovery;

import dev.balsa.broker.controller.Controller;
import dev.balsa.broker.controller.ControllerCommand;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.metadata.LogTruncation;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataSource;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.runtime.MonotonicClock;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Coordinates a recovery. Each call inspects all brokers and takes the first step that is still missing: fence the lost
 * directories on every broker, restore the controller quorum, record the fence in the metadata log, record where the
 * partitions continue, restore them. It keeps no state, so any broker can continue after a crash. Thread-safe and
 * non-blocking.
 */
public final class ClusterRecovery {
    private static final long COMMAND_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(3);

    /** Keeps one call within the controller's queue and the size limit of a request. */
    private static final int MAX_GROUPS_PER_STEP = 500;

    /** Exceeds the time between two probes of a running broker to a controller that does not respond. */
    private static final long DISCOVERY_NANOS = TimeUnit.SECONDS.toNanos(6);

    private final ReplicaId self;
    private final Supplier<Set<Integer>> brokerIds;
    private final RecoveryPeers peers;
    private final MetadataSource metadata;
    private final Controller controller;
    private final BooleanSupplier isRegistered;
    private final MonotonicClock clock;
    private final long startNanos;

    /**
     * @param brokerIds the brokers whose peer address is known
     * @param isRegistered whether this broker has caught up with an active controller since it started
     */
    public ClusterRecovery(
            ReplicaId self,
            Supplier<Set<Integer>> brokerIds,
            RecoveryPeers peers,
            MetadataSource metadata,
            Controller controller,
            BooleanSupplier isRegistered,
            MonotonicClock clock) {
        this.self = self;
        this.brokerIds = brokerIds;
        this.peers = peers;
        this.metadata = metadata;
        this.controller = controller;
        this.isRegistered = isRegistered;
        this.clock = clock;
        this.startNanos = clock.nanos();
    }

    /**
     * Plans the recovery and, if {@code execute} is set, takes its next step. Fails with {@link FailureException}.
     *
     * @param declaredLost ids of the brokers whose data the operator abandons; must cover all unreachable brokers
     */
    public CompletableFuture<RecoveryOutcome> recover(boolean execute, Set<Integer> declaredLost) {
        boolean knowsBrokers = isRegistered.getAsBoolean() || clock.nanos() - startNanos >= DISCOVERY_NANOS;
        SortedSet<Integer> ids = new TreeSet<>(brokerIds.get());
        ids.add(self.brokerId());
        MetadataImage earlier = metadata.image();
        var inspections = ids.stream().map(peers::inspect).toList();
        return Futures.allDone(inspections).thenCompose(_ -> {
            try {
                return recover(
                        inspections.stream()
                                .flatMap(inspection -> inspection.resultNow().stream())
                                .toList(),
                        earlier,
                        knowsBrokers,
                        execute,
                        declaredLost);
            } catch (FailureException e) {
                return CompletableFuture.failedFuture(e);
            }
        });
    }

    /**
     * @param earlier this broker's metadata before the inspections
     * @param knowsBrokers false if brokers that joined while this one was down may not have contacted it yet
     */
    private CompletableFuture<RecoveryOutcome> recover(
            List<BrokerInspection> inspections,
            MetadataImage earlier,
            boolean knowsBrokers,
            boolean execute,
            Set<Integer> declaredLost)
            throws FailureException {
        // Read before the image: an active controller has applied every earlier entry, so the plan misses no partition.
        boolean isController = controller.leadingTerm() != 0;
        RecoveryPlanner planner = new RecoveryPlanner(metadata.image(), inspections);
        ReplicaId coordinator = planner.live().values().stream()
                .max(Comparator.comparing(BrokerInspection::isActiveController)
                        .thenComparingLong(BrokerInspection::metadataVersion))
                .orElseThrow(() -> FailureException.invalid(
                        "every reachable broker has been declared lost; start a surviving broker"))
                .directory();
        if (!coordinator.equals(self)) {
            return CompletableFuture.completedFuture(new RecoveryOutcome.Redirect(coordinator.brokerId()));
        }
        List<LostGroup> groups = planner.lostGroups();
        if (!knowsBrokers && !groups.isEmpty() && !planner.fenced().containsAll(planner.lostDirectories())) {
            throw new FailureException(
                    ErrorReason.NO_LEADER,
                    "broker " + self.brokerId() + " has just started, and waits for running brokers that may"
                            + " have newer data; retry in a few seconds");
        }
        boolean complete = groups.isEmpty();
        List<? extends CompletableFuture<?>> calls = List.of();
        if (execute) {
            if (!groups.isEmpty()) {
                checkDeclaration(planner, declaredLost);
            }
            calls = nextStep(planner, groups, earlier, isController);
            complete &= calls.isEmpty() && isController && !planner.isElectionPending();
        }
        RecoveryOutcome progress = new RecoveryOutcome.Progress(complete, groups, planner.unreachableBrokers());
        return Futures.allDone(calls).thenApply(_ -> progress);
    }

    private static void checkDeclaration(RecoveryPlanner planner, Set<Integer> declaredLost) throws FailureException {
        List<Integer> undeclared = planner.unreachableBrokers().stream()
                .filter(id -> !declaredLost.contains(id))
                .toList();
        if (!undeclared.isEmpty()) {
            throw FailureException.invalid(
                    "brokers " + undeclared
                            + " are unreachable and may hold newer records; start them, or abandon their data by naming them in --lost-brokers");
        }
        SortedSet<Integer> notLost = new TreeSet<>(declaredLost);
        planner.lostDirectories().forEach(directory -> notLost.remove(directory.brokerId()));
        if (!notLost.isEmpty()) {
            throw FailureException.invalid("brokers " + notLost
                    + " are running with their data or are unknown; remove them from --lost-brokers");
        }
    }

    private List<? extends CompletableFuture<?>> nextStep(
            RecoveryPlanner planner, List<LostGroup> lostGroups, MetadataImage earlier, boolean isController) {
        if (lostGroups.stream().anyMatch(LostGroup::blocksAll)) {
            return List.of();
        }
        List<LostGroup> groups = lostGroups.stream()
                .filter(group -> !(group.step() instanceof RecoveryStep.Blocked))
                .toList();
        // Sources are chosen from an inspection made behind the complete fence, when the surviving logs can no longer
        // change.
        SortedSet<ReplicaId> lost = groups.isEmpty() ? planner.fenced() : planner.lostDirectories();
        List<BrokerInspection> unfenced = planner.live().values().stream()
                .filter(broker -> !broker.fenced().containsAll(lost))
                .toList();
        if (!unfenced.isEmpty()) {
            return unfenced.stream()
                    .map(broker -> peers.fence(broker.directory(), lost))
                    .toList();
        }
        if (!groups.isEmpty() && groups.getFirst().partition().equals(RecoveryPlanner.METADATA)) {
            return restore(List.of(groups.getFirst()));
        }
        if (!isController) {
            return List.of();
        }
        if (!metadata.image().fenced().containsAll(lost)) {
            return List.of(submit(new ControllerCommand.FenceDirectories(List.copyOf(lost))));
        }
        List<LostGroup> batch = groups.subList(0, Math.min(groups.size(), MAX_GROUPS_PER_STEP));
        // New records must not reuse an offset before every group coordinator knows that it was lost.
        SortedMap<RaftGroupId, LogTruncation> truncations = planner.truncations(batch);
        if (truncations.entrySet().stream()
                .anyMatch(truncation -> earlier.lacksTruncation(truncation.getKey(), truncation.getValue()))) {
            return List.of(submit(new ControllerCommand.RecordTruncations(truncations)));
        }
        // A recovered group coordinator must also know of the fence, at which it removes its members.
        boolean isKnown = earlier.fenced().containsAll(lost) && planner.haveCoordinatorsApplied(earlier.version());
        return isKnown ? restore(batch) : List.of();
    }

    private List<CompletableFuture<?>> restore(List<LostGroup> groups) {
        List<CompletableFuture<?>> calls = new ArrayList<>();
        SortedMap<ReplicaId, List<RecoveryStep.Force>> forced = new TreeMap<>();
        SortedMap<ReplicaId, List<RecoveryStep.TruncateState>> truncated = new TreeMap<>();
        for (LostGroup group : groups) {
            switch (group.step()) {
                case RecoveryStep.Force force ->
                    forced.computeIfAbsent(force.replica(), _ -> new ArrayList<>())
                            .add(force);
                case RecoveryStep.TruncateState truncate ->
                    truncated
                            .computeIfAbsent(truncate.replica(), _ -> new ArrayList<>())
                            .add(truncate);
                case RecoveryStep.Reassign reassign ->
                    calls.add(submit(new ControllerCommand.ReassignPartition(
                            group.partition().topic(), group.partition().partition(), reassign.brokers(), false)));
                case RecoveryStep.AwaitReplicas _, RecoveryStep.Blocked _ -> {}
            }
        }
        truncated.forEach((broker, steps) -> calls.add(peers.truncateStates(broker, steps)));
        forced.forEach((broker, steps) -> calls.add(peers.force(broker, steps)));
        return calls;
    }

    private CompletableFuture<?> submit(ControllerCommand command) {
        return controller.submit(command, clock.nanos() + COMMAND_TIMEOUT_NANOS);
    }
}
