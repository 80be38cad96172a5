package dev.balsa.broker.controller;

import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.metadata.BrokerRegistration;
import dev.balsa.broker.metadata.BrokerState;
import dev.balsa.broker.metadata.ClusterMembership;
import dev.balsa.broker.metadata.ImageBuilder;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataRecords;
import dev.balsa.broker.metadata.PartitionAssignment;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.broker.metadata.PartitionImage;
import dev.balsa.broker.metadata.TopicImage;
import dev.balsa.broker.metadata.TopicName;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.proto.internal.v1.MetadataRecord;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Validates the operator's membership requests and records them as goals, which {@link MoveScheduler} and the Raft
 * leaders then pursue.
 */
final class MembershipControl {

    private static final int MAX_CONTROLLERS = 9;
    private static final long MIN_THROTTLE = 1 << 10;

    /** Error messages travel in gRPC trailers, which are limited to 8 KiB. */
    private static final int MAX_NAMES_CHARS = 400;

    private final MetadataImage image;
    private final ClusterMembership goals;
    private final List<Integer> initialControllers;
    private final List<Integer> controllers;
    private final QuorumSurvey survey;
    private final List<MetadataRecord> records = new ArrayList<>();

    private MembershipControl(MetadataImage image, List<Integer> initialControllers, QuorumSurvey survey) {
        this.image = image;
        this.goals = image.membership();
        this.initialControllers = initialControllers;
        this.controllers = goals.controllersOr(initialControllers);
        this.survey = survey;
    }

    static CommandDecision decide(
            MetadataImage image,
            ControllerCommand.ChangeMembership command,
            List<Integer> initialControllers,
            LiveBrokers live,
            ControllerSettings settings)
            throws FailureException {
        return new MembershipControl(image, initialControllers, command.survey()).decide(command, live, settings);
    }

    static CommandDecision recordDivergence(MetadataImage image, ControllerCommand.ReportDivergence report) {
        BrokerRegistration known = image.broker(report.broker().brokerId());
        ClusterMembership changed = known != null && known.replicaId().equals(report.broker())
                ? image.membership()
                        .withDivergences(
                                image.membership().divergences().withReport(known.id(), report.hasDivergence()))
                : image.membership();
        return new CommandDecision(
                changed.equals(image.membership()) ? List.of() : List.of(MetadataRecords.membershipChanged(changed)),
                new CommandResult.ClusterChanged());
    }

    private CommandDecision decide(
            ControllerCommand.ChangeMembership command, LiveBrokers live, ControllerSettings settings)
            throws FailureException {
        ClusterMembership changed = switch (command.request()) {
            case MembershipRequest.Describe() -> goals;
            case MembershipRequest.Drain(int id, boolean force) -> drain(id, force);
            case MembershipRequest.Undrain(int id) -> undrain(id, settings);
            case MembershipRequest.Decommission(int id, OptionalLong throttle, boolean force) -> {
                ClusterMembership leaving = throttled(decommission(id), throttle);
                yield force && leaving.isDecommissioning(id)
                        ? leaving.withDivergences(goals.divergences().withForce(id, true))
                        : leaving;
            }
            case MembershipRequest.AddController(int id) -> addController(id);
            case MembershipRequest.RemoveController(int id) -> removeController(id);
            case MembershipRequest.Rebalance(OptionalLong throttle) -> throttled(rebalance(), throttle);
            case MembershipRequest.ChangeReplicationFactor(String topic, int factor, OptionalLong throttle) ->
                throttled(resize(topic, factor), throttle);
            case MembershipRequest.CancelMoves() -> cancel();
        };
        if (!changed.equals(goals)) {
            records.add(MetadataRecords.membershipChanged(changed));
        }
        MetadataImage after = new ImageBuilder(image).applyAll(records).image();
        if (addsReplicas(command.request())) {
            CapacityCheck.requireEqualShares(after, live);
        }
        return new CommandDecision(
                command.validateOnly() ? List.of() : records,
                new CommandResult.MembershipChanged(
                        after,
                        changed.controllersOr(initialControllers).stream()
                                .sorted()
                                .toList(),
                        image.brokers().keySet().stream().filter(live::isAlive).collect(Collectors.toSet())));
    }

    /** Whether a valid request gives brokers more replicas. One that repeats a goal adds none. */
    private boolean addsReplicas(MembershipRequest request) throws FailureException {
        return switch (request) {
            case MembershipRequest.Decommission leaving ->
                !goals.isDecommissioning(leaving.brokerId()) && MoveScheduler.holdsReplicas(image, leaving.brokerId());
            case MembershipRequest.Rebalance _ -> !goals.rebalancing();
            case MembershipRequest.ChangeReplicationFactor resize ->
                resize.replicationFactor()
                        > CommandEvaluator.requireTopic(image, resize.topic()).replicationFactor();
            default -> false;
        };
    }

    private ClusterMembership drain(int id, boolean force) throws FailureException {
        requireBroker(id);
        if (goals.state(id) != BrokerState.ACTIVE) {
            return goals;
        }
        ClusterMembership changed = goals.withState(id, BrokerState.DRAINED);
        List<Integer> drained = changed.brokersIn(BrokerState.DRAINED);
        if (!force) {
            reject(
                    ErrorReason.QUORUM_AT_RISK,
                    survey.atRiskWithout(drained),
                    "stopping " + (drained.size() == 1 ? "broker " + id : "the drained brokers " + drained)
                            + " would cost the quorum of",
                    "wait until their other replicas are in sync, undrain another broker, or force the drain");
        }
        return changed;
    }

    private ClusterMembership undrain(int id, ControllerSettings settings) throws FailureException {
        requireBroker(id);
        ClusterMembership changed = goals.withState(id, BrokerState.ACTIVE)
                .withDivergences(goals.divergences().withForce(id, false));
        if (goals.isDecommissioning(id)) {
            revert(
                    changed,
                    partition -> partition.currentBrokers().contains(id)
                            && !partition.target().contains(id));
            if (settings.growsInternalTopics()) {
                MetadataImage after = new ImageBuilder(image)
                        .applyAll(records)
                        .applyAll(List.of(MetadataRecords.membershipChanged(changed)))
                        .image();
                records.addAll(ReassignmentControl.growInternalTopics(after, Objects.requireNonNull(image.broker(id))));
            }
        }
        return changed;
    }

    private ClusterMembership decommission(int id) throws FailureException {
        if (goals.isDecommissioning(id) || image.isDecommissioned(id)) {
            return goals;
        }
        requireBroker(id);
        if (controllers.contains(id)) {
            throw FailureException.invalid("broker " + id + " is a controller; first run `balsa controller remove " + id
                    + "`, after adding another one with `balsa controller add`");
        }
        List<Integer> hosts =
                MovePlanner.hosts(image).stream().filter(host -> host != id).toList();
        Set<PartitionId> hosted = new LinkedHashSet<>();
        List<PartitionId> homeless = new ArrayList<>();
        for (PartitionAssignment assignment : image.partitions().values()) {
            PartitionImage partition = assignment.partition();
            PartitionId name = new PartitionId(assignment.topic(), partition.partition());
            List<Integer> brokers = partition.brokers();
            if (brokers.contains(id) || partition.currentBrokers().contains(id)) {
                hosted.add(name);
            }
            long usable = hosts.stream()
                    .filter(host -> brokers.contains(host) || survey.alive().contains(host))
                    .count();
            Integer resized = goals.resizing().get(assignment.topicId());
            boolean mustMove = brokers.contains(id) || brokers.stream().anyMatch(goals::isDecommissioning);
            if (resized == null ? mustMove && usable < brokers.size() : usable < resized) {
                homeless.add(name);
            }
        }
        reject(
                ErrorReason.TOO_FEW_BROKERS,
                homeless,
                "without broker " + id + ", too few running brokers remain for the replicas of",
                "start or add a broker, or first run `balsa topic alter TOPIC --replication-factor N`");
        requireLeaders(hosted::contains);
        return goals.withState(id, BrokerState.DECOMMISSIONING);
    }

    private ClusterMembership addController(int id) throws FailureException {
        if (controllers.contains(id)) {
            return goals;
        }
        requireBroker(id);
        if (goals.isDecommissioning(id)) {
            throw FailureException.invalid("broker " + id
                    + " is being decommissioned; choose another, or run `balsa broker undrain " + id + "`");
        }
        if (controllers.size() >= MAX_CONTROLLERS) {
            throw FailureException.invalid(
                    "a cluster has at most " + MAX_CONTROLLERS + " controllers; remove one first");
        }
        if (!survey.alive().contains(id)) {
            throw new FailureException(
                    ErrorReason.QUORUM_AT_RISK,
                    "broker " + id + " is down and would weaken the quorum of " + MetadataGroup.TOPIC
                            + "-0; start it first");
        }
        return goals.withControllers(
                Stream.concat(controllers.stream(), Stream.of(id)).sorted().toList());
    }

    private ClusterMembership removeController(int id) throws FailureException {
        if (!controllers.contains(id)) {
            requireBroker(id);
            return goals;
        }
        List<Integer> remaining =
                controllers.stream().filter(other -> other != id).toList();
        Set<Integer> inSync = survey.controllers().inSync();
        List<Integer> usable = remaining.stream().filter(inSync::contains).toList();
        // Removing a dead voter never weakens the quorum, even if further ones are dead.
        if (usable.isEmpty() || (survey.alive().contains(id) && usable.size() <= remaining.size() / 2)) {
            throw new FailureException(
                    ErrorReason.QUORUM_AT_RISK,
                    "removing controller " + id + " would cost the quorum of " + MetadataGroup.TOPIC
                            + "-0: of the remaining controllers " + remaining + ", those in sync are " + usable
                            + "; first start or remove the others, or add a controller");
        }
        return goals.withControllers(remaining);
    }

    private ClusterMembership rebalance() throws FailureException {
        List<Integer> down = MovePlanner.hosts(image).stream()
                .filter(id -> !survey.alive().contains(id))
                .toList();
        if (!down.isEmpty() && !goals.rebalancing()) {
            throw new FailureException(
                    ErrorReason.TOO_FEW_BROKERS,
                    "brokers " + down + " are down; start or decommission them before a rebalance");
        }
        return goals.withRebalancing(true);
    }

    private ClusterMembership resize(String name, int factor) throws FailureException {
        TopicImage topic = CommandEvaluator.requireTopic(image, name);
        CommandEvaluator.checkReplicationFactor(factor);
        ConfigControl.checkMinInSync(topic.configs(), factor);
        long running = MovePlanner.hosts(image).stream()
                .filter(survey.alive()::contains)
                .count();
        if (factor > running
                && topic.partitions().stream()
                        .anyMatch(partition -> partition.brokers().size() < factor)) {
            throw new FailureException(
                    ErrorReason.TOO_FEW_BROKERS,
                    "replication factor " + factor + " needs as many running brokers, but there are " + running
                            + "; start more brokers or use a lower replication factor");
        }
        for (PartitionImage partition : topic.partitions()) {
            requireHosts(image, partition.brokers(), factor);
        }
        requireLeaders(partition -> partition.topic().equals(name));
        records.add(MetadataRecords.replicationFactorChanged(topic.id(), factor));
        Map<UUID, Integer> resizing = new TreeMap<>(goals.resizing());
        resizing.put(topic.id(), factor);
        return (TopicName.isInternal(name) ? goals.withFixedSize(topic.id()) : goals).withResizing(resizing);
    }

    /** Rejects a number of replicas with which a decommission would never end. */
    static void requireHosts(MetadataImage image, List<Integer> brokers, int replicas) throws FailureException {
        if (MovePlanner.blocksDecommission(image, brokers, replicas)) {
            throw new FailureException(
                    ErrorReason.TOO_FEW_BROKERS,
                    replicas + " replicas need a broker that is being decommissioned; use fewer, add a broker, or end"
                            + " the decommission with `balsa broker undrain ID`");
        }
    }

    /** Keeps a lower replication factor without which a decommission would never end. */
    private ClusterMembership cancel() {
        revert(goals, _ -> true);
        Map<UUID, Integer> needed = new TreeMap<>();
        for (Map.Entry<UUID, Integer> goal : goals.resizing().entrySet()) {
            UUID id = goal.getKey();
            TopicImage topic = image.topic(id);
            if (topic != null && blocksDecommission(topic)) {
                needed.put(id, goal.getValue());
            } else if (topic != null) {
                int smallest = topic.partitions().stream()
                        .mapToInt(partition -> partition.replicas().size())
                        .min()
                        .orElseThrow();
                records.add(MetadataRecords.replicationFactorChanged(id, smallest));
            }
        }
        return goals.withRebalancing(false).withResizing(needed);
    }

    private boolean blocksDecommission(TopicImage topic) {
        return topic.partitions().stream()
                .flatMap(partition -> Stream.of(partition.brokers(), partition.currentBrokers()))
                .anyMatch(brokers -> MovePlanner.blocksDecommission(image, brokers, brokers.size()));
    }

    /** Sends the selected reassignments back to their origin, unless that includes a broker that must be emptied. */
    private void revert(ClusterMembership changed, Predicate<PartitionImage> selected) {
        Set<String> resized = new LinkedHashSet<>();
        for (PartitionAssignment move : MoveScheduler.moving(image).toList()) {
            PartitionImage partition = move.partition();
            List<Integer> origin = partition.currentBrokers();
            if (selected.test(partition)
                    && !partition.target().equals(origin)
                    && origin.stream().noneMatch(changed::isDecommissioning)) {
                records.add(MetadataRecords.reassignmentStarted(partition.group(), origin));
                if (partition.target().size() != origin.size()) {
                    resized.add(move.topic());
                }
            }
        }
        // A manual reassignment has changed the replication factor as it started.
        MetadataImage after = new ImageBuilder(image).applyAll(records).image();
        resized.forEach(topic -> records.addAll(ReassignmentControl.followReplicas(after, topic)));
    }

    private static ClusterMembership throttled(ClusterMembership changed, OptionalLong throttle)
            throws FailureException {
        long bytesPerSecond = throttle.orElse(changed.throttleBytesPerSecond());
        if (bytesPerSecond != 0 && bytesPerSecond < MIN_THROTTLE) {
            throw FailureException.invalid("the throttle is " + bytesPerSecond + " bytes per second; use at least "
                    + MIN_THROTTLE + ", or 0 for no limit");
        }
        return changed.withThrottle(bytesPerSecond);
    }

    private void requireLeaders(Predicate<PartitionId> affected) throws FailureException {
        reject(
                ErrorReason.QUORUM_AT_RISK,
                survey.leaderless().stream().filter(affected).toList(),
                "replicas cannot move without a quorum, and there is none for",
                "`balsa cluster health` names the cause and the remedy");
    }

    private void requireBroker(int id) throws FailureException {
        if (image.broker(id) == null) {
            throw new FailureException(
                    ErrorReason.UNKNOWN_BROKER,
                    "there is no broker " + id + "; the brokers are "
                            + image.brokers().keySet());
        }
    }

    /** Fails with a message that names the partitions, if there are any. */
    private static void reject(ErrorReason reason, List<PartitionId> partitions, String problem, String remedy)
            throws FailureException {
        if (partitions.isEmpty()) {
            return;
        }
        // One partition of every topic comes first, since the remedies apply to topics.
        Set<String> topics = new HashSet<>();
        Set<PartitionId> ordered = new LinkedHashSet<>();
        for (PartitionId partition : partitions) {
            if (topics.add(partition.topic())) {
                ordered.add(partition);
            }
        }
        ordered.addAll(partitions);
        List<String> names = new ArrayList<>();
        for (PartitionId partition : ordered) {
            if (String.join(", ", names).length() > MAX_NAMES_CHARS) {
                break;
            }
            names.add(partition.topic() + "-" + partition.partition());
        }
        int others = partitions.size() - names.size();
        throw new FailureException(
                reason,
                problem + " " + String.join(", ", names) + (others > 0 ? " and " + others + " more" : "") + "; "
                        + remedy);
    }
}
