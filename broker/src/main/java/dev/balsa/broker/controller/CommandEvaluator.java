package dev.balsa.broker.controller;

import dev.balsa.broker.controller.ControllerCommand.AddPartitions;
import dev.balsa.broker.controller.ControllerCommand.AllocateProducerIds;
import dev.balsa.broker.controller.ControllerCommand.AlterTopic;
import dev.balsa.broker.controller.ControllerCommand.Conditional;
import dev.balsa.broker.controller.ControllerCommand.CreateInternalTopic;
import dev.balsa.broker.controller.ControllerCommand.CreateTopic;
import dev.balsa.broker.controller.ControllerCommand.DeleteTopic;
import dev.balsa.broker.controller.ControllerCommand.FenceDirectories;
import dev.balsa.broker.controller.ControllerCommand.RaiseFeatureLevel;
import dev.balsa.broker.controller.ControllerCommand.ReassignPartition;
import dev.balsa.broker.controller.ControllerCommand.RegisterBroker;
import dev.balsa.broker.controller.ControllerCommand.ReportReplicas;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.limit.Limit;
import dev.balsa.broker.metadata.BackupState;
import dev.balsa.broker.metadata.BrokerRegistration;
import dev.balsa.broker.metadata.ConfigScope;
import dev.balsa.broker.metadata.ImageBuilder;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataRecords;
import dev.balsa.broker.metadata.MirrorErrors;
import dev.balsa.broker.metadata.OwnershipEpoch;
import dev.balsa.broker.metadata.PartitionImage;
import dev.balsa.broker.metadata.TopicImage;
import dev.balsa.broker.metadata.TopicName;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.proto.internal.v1.MetadataRecord;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Supplier;

/**
 * Validates a controller command and turns it into metadata records. Only the leader makes choices such as ids and
 * placement; the records carry the results.
 */
final class CommandEvaluator {
    private final ControllerSettings settings;
    private final LiveBrokers live;
    private final Supplier<UUID> topicIds;
    private final List<Integer> initialControllers;
    private final ReassignmentControl reassignments;
    private final MoveScheduler moves = new MoveScheduler();

    /** @param initialControllers ids of nodes that count as brokers until they register as controller-only */
    CommandEvaluator(
            ControllerSettings settings, LiveBrokers live, Supplier<UUID> topicIds, List<Integer> initialControllers) {
        this.settings = settings;
        this.live = live;
        this.topicIds = topicIds;
        this.initialControllers = List.copyOf(initialControllers);
        this.reassignments = new ReassignmentControl(live);
    }

    /**
     * @param image includes uncommitted records
     * @throws FailureException if the command is rejected; nothing changes
     */
    CommandDecision evaluate(MetadataImage image, ControllerCommand command) throws FailureException {
        CommandDecision decision = TieredTopicControl.track(image, decide(image, command));
        if (decision.result() instanceof CommandResult.TopicChanged changed) {
            TieringOptions.check(image, changed.topic(), settings.hasObjectStore());
        }
        return command instanceof RegisterBroker ? withFirstAdministrator(image, decision) : decision;
    }

    /**
     * A broker is ready once it has applied its registration, so no ready broker of a new cluster lacks the
     * administrator.
     */
    private CommandDecision withFirstAdministrator(MetadataImage image, CommandDecision decision) {
        List<MetadataRecord> records = new ArrayList<>(decision.records());
        settings.firstAdministrator()
                .ifPresent(user -> records.addAll(SecurityControl.bootstrap(
                        new ImageBuilder(image).applyAll(decision.records()).image(), user)));
        return new CommandDecision(records, decision.result());
    }

    private CommandDecision decide(MetadataImage image, ControllerCommand command) throws FailureException {
        RestoreControl.checkAllowed(image, command);
        CommandDecision decision = dispatch(image, command);
        return switch (command) {
            case CreateTopic _, AddPartitions _, ControllerCommand.PutMirror _, ControllerCommand.CreateQueue _ ->
                CapacityCheck.requireMetadataRoom(image, decision, live, CapacityCheck.Reserve.NONE);
            case AlterTopic _, ControllerCommand.AlterConfigs _ ->
                CapacityCheck.requireMetadataRoom(image, decision, live, CapacityCheck.Reserve.OPTIONS);
            case ControllerCommand.ChangeSecurity _ ->
                CapacityCheck.requireMetadataRoom(image, decision, live, CapacityCheck.Reserve.SECURITY);
            default -> decision;
        };
    }

    private CommandDecision dispatch(MetadataImage image, ControllerCommand command) throws FailureException {
        return switch (command) {
            case Conditional conditional -> {
                conditional.condition().check(image);
                yield evaluate(image, conditional.command());
            }
            case ControllerCommand.Owned owned -> evaluate(image, owned.command());
            case RegisterBroker register -> register(image, register.registration());
            case CreateTopic create -> createTopic(image, create);
            case CreateInternalTopic create -> createInternalTopic(image, create);
            case AddPartitions add
            when requireUserTopic(image, add.name()).isMirror() ->
                throw MirrorErrors.readOnly(add.name()).toException();
            case AddPartitions add -> addPartitions(image, add);
            case ControllerCommand.PutMirror put -> new MirrorControl(this, image).put(put);
            case ControllerCommand.ImportMirrorQueue(var queue) -> new MirrorControl(this, image).importQueue(queue);
            case ControllerCommand.PromoteMirrors promote -> new MirrorControl(this, image).promote(promote);
            case AlterTopic alter ->
                ConfigControl.decide(
                        image,
                        settings.options(),
                        new ControllerCommand.AlterConfigs(
                                ConfigScope.topic(alter.name()),
                                ConfigChange.of(alter.set(), alter.reset()),
                                false,
                                alter.validateOnly()));
            case ControllerCommand.AlterConfigs alter -> ConfigControl.decide(image, settings.options(), alter);
            case ControllerCommand.ForgetDeletedTopics remove -> TieredTopicControl.remove(remove.topicIds());
            case ControllerCommand.DeleteOrphanedTopics delete ->
                TieredTopicControl.deleteOrphans(image, delete.topicIds());
            case ControllerCommand.AdvanceOwnership(OwnershipEpoch epoch) ->
                new CommandDecision(
                        epoch.sequence() > image.ownershipEpoch().sequence()
                                ? List.of(MetadataRecords.ownershipAdvanced(epoch))
                                : List.of(),
                        new CommandResult.ClusterChanged());
            case ControllerCommand.CreateQueue create -> QueueControl.create(image, create, topicIds, live);
            case ControllerCommand.DeleteQueues delete -> QueueControl.delete(image, delete.queueIds());
            case DeleteTopic delete -> deleteTopic(image, delete.name());
            case AllocateProducerIds allocate -> allocateProducerIds(image, allocate.brokerId());
            case ReassignPartition reassign -> reassignments.reassign(image, reassign);
            case ControllerCommand.CancelReassignment cancel -> ReassignmentControl.cancel(image, cancel);
            case ReportReplicas report -> ReassignmentControl.complete(image, report);
            case ControllerCommand.ReportDivergence report -> MembershipControl.recordDivergence(image, report);
            case RaiseFeatureLevel raise -> FeatureControl.raise(image, raise.level(), settings.featureLevels());
            case ControllerCommand.ChangeSecurity change -> SecurityControl.decide(image, change.request());
            case ControllerCommand.ChangeBackups change -> changeBackups(image, change);
            case ControllerCommand.Restore restore ->
                new CommandDecision(
                        new RestoreControl(image, settings, live, unregistered(image)).decide(restore.request()),
                        new CommandResult.ClusterChanged());
            case FenceDirectories fence -> fence(image, fence.directories());
            case ControllerCommand.RecordTruncations request ->
                new CommandDecision(
                        request.truncations().entrySet().stream()
                                .filter(one -> image.lacksTruncation(one.getKey(), one.getValue()))
                                .map(one -> MetadataRecords.partitionTruncated(one.getKey(), one.getValue()))
                                .toList(),
                        new CommandResult.ClusterChanged());
            case ControllerCommand.ChangeMembership change -> {
                if (change.request() instanceof MembershipRequest.Rebalance && !change.validateOnly()) {
                    moves.planAgain();
                }
                yield MembershipControl.decide(image, change, initialControllers, live, settings);
            }
            case ControllerCommand.AdvanceMoves advance ->
                new CommandDecision(moves.advance(image, live, advance), new CommandResult.ClusterChanged());
        };
    }

    private CommandDecision changeBackups(MetadataImage before, ControllerCommand.ChangeBackups command)
            throws FailureException {
        List<MetadataRecord> records = new ArrayList<>();
        MetadataImage image = before;
        for (ControllerCommand other : command.before()) {
            List<MetadataRecord> added = evaluate(image, other).records();
            records.addAll(added);
            image = new ImageBuilder(image).applyAll(added).image();
        }
        BackupState state = command.change().apply(image);
        if (!state.equals(image.backups())) {
            records.add(MetadataRecords.backupsChanged(state));
        }
        return new CommandDecision(records, new CommandResult.ClusterChanged());
    }

    private static CommandDecision fence(MetadataImage image, List<ReplicaId> directories) {
        return new CommandDecision(
                image.fenced().containsAll(directories)
                        ? List.of()
                        : List.of(MetadataRecords.directoriesFenced(directories)),
                new CommandResult.ClusterChanged());
    }

    private CommandDecision register(MetadataImage image, BrokerRegistration requested) throws FailureException {
        if (image.fenced().contains(requested.replicaId())) {
            throw new FailureException(
                    ErrorReason.INVALID_CONFIG,
                    "`balsa cluster recover` declared this data directory of broker " + requested.id()
                            + " lost; move it aside and start the broker with an empty one");
        }
        if (image.membership().decommissioned().contains(requested.replicaId())) {
            throw new FailureException(
                    ErrorReason.INVALID_CONFIG,
                    "broker " + requested.id()
                            + " was decommissioned; to add it again, start it with an empty data directory");
        }
        List<MetadataRecord> records =
                new ArrayList<>(FeatureControl.admit(image, requested, settings.featureLevels()));
        BrokerRegistration known = image.broker(requested.id());
        List<MetadataRecord> growth =
                settings.growsInternalTopics() ? ReassignmentControl.growInternalTopics(image, requested) : List.of();

        if (requested.equals(known)) {
            return new CommandDecision(growth, new CommandResult.BrokerRegistered());
        }
        if (known != null && !known.incarnation().equals(requested.incarnation()) && live.isAlive(requested.id())) {
            // A rejected broker eventually exits, which the assumption of a new controller must not cause.
            if (live.isInGracePeriod()) {
                throw new FailureException(
                        ErrorReason.NO_LEADER,
                        "the new controller does not know yet whether broker " + requested.id()
                                + " still runs with its previous data directory; retry");
            }
            throw new FailureException(
                    ErrorReason.INVALID_CONFIG,
                    "broker id " + requested.id() + " is in use by a broker at " + known.peerEndpoint()
                            + " with another data directory; use a unique node.id, or stop the other broker");
        }
        records.add(MetadataRecords.brokerRegistered(requested));
        records.addAll(growth);
        return new CommandDecision(records, new CommandResult.BrokerRegistered());
    }

    private CommandDecision createTopic(MetadataImage image, CreateTopic requested) throws FailureException {
        TopicName.checkForUsers(requested.name());

        if (image.topic(requested.name()) != null) {
            throw new FailureException(
                    ErrorReason.TOPIC_EXISTS,
                    "topic " + requested.name() + " exists already; choose another name or delete it first");
        }
        SortedMap<String, String> configs = ConfigControl.ofNewTopic(image, requested.name(), requested.configs());
        List<List<Integer>> assignments = requested.assignments();
        int partitions = requested.partitions() == 0 ? settings.defaultPartitions() : requested.partitions();
        int factor;
        if (assignments.isEmpty()) {
            factor = replicationFactor(image, requested.replicationFactor());
        } else if (requested.partitions() == 0 && requested.replicationFactor() == 0) {
            ManualPlacement.checkShape(0, assignments.getFirst());
            partitions = assignments.size();
            factor = assignments.getFirst().size();
        } else {
            throw FailureException.invalid(
                    "a replica assignment implies the number of partitions and the replication factor; omit both");
        }
        checkPartitionCount(settings, image, partitions, partitions);
        CommandDecision decision = newTopic(image, requested.name(), partitions, factor, configs, assignments);
        CapacityCheck.require(image, decision.records(), live);
        return requested.validateOnly() ? new CommandDecision(List.of(), decision.result()) : decision;
    }

    private CommandDecision createInternalTopic(MetadataImage image, CreateInternalTopic requested)
            throws FailureException {
        TopicImage present = image.topic(requested.name());
        if (present != null) {
            return new CommandDecision(List.of(), new CommandResult.TopicChanged(present, List.of()));
        }
        checkPartitionCount(settings, image, requested.partitions(), requested.partitions());
        int replicationFactor = requested.replicationFactor() == 0
                ? automaticReplicationFactor(image, false)
                : replicationFactor(image, requested.replicationFactor());
        return newTopic(image, requested.name(), requested.partitions(), replicationFactor, new TreeMap<>(), List.of());
    }

    private CommandDecision newTopic(
            MetadataImage image,
            String name,
            int partitions,
            int replicationFactor,
            SortedMap<String, String> configs,
            List<List<Integer>> assignments)
            throws FailureException {

        ConfigControl.checkMinInSync(configs, replicationFactor);
        ConfigControl.checkLengths(configs, partitions);
        MetadataRecord created = MetadataRecords.topicCreated(name, topicIds.get(), replicationFactor, configs);
        List<MetadataRecord> records = new ArrayList<>(List.of(created));
        records.addAll(placePartitions(image, topicAfter(image, records, name), partitions, assignments));
        TopicImage topic = topicAfter(image, records, name);
        return new CommandDecision(
                records, new CommandResult.TopicChanged(topic, TopicWarnings.of(image, topic, live)));
    }

    CommandDecision addPartitions(MetadataImage image, AddPartitions requested) throws FailureException {
        TopicImage topic = requireUserTopic(image, requested.name());
        int present = topic.partitions().size();
        if (requested.partitions() <= present) {
            throw new FailureException(
                    ErrorReason.INVALID_PARTITIONS,
                    "topic " + topic.name() + " has " + present + " partitions and cannot have "
                            + requested.partitions() + ": the count can only increase; specify a larger total");
        }
        checkPartitionCount(settings, image, requested.partitions(), requested.partitions() - present);
        QueueControl.checkPartitions(
                image, (long) image.queues().ofTopic(topic.id()).size() * (requested.partitions() - present), live);
        List<MetadataRecord> records = placePartitions(image, topic, requested.partitions(), requested.assignments());
        CapacityCheck.require(image, records, live);
        return new CommandDecision(
                requested.validateOnly() ? List.of() : records,
                new CommandResult.TopicChanged(topicAfter(image, records, topic.name()), List.of()));
    }

    private CommandDecision deleteTopic(MetadataImage image, String name) throws FailureException {
        TopicImage topic = requireUserTopic(image, name);
        return new CommandDecision(List.of(MetadataRecords.topicDeleted(topic.id())), new CommandResult.TopicDeleted());
    }

    private CommandDecision allocateProducerIds(MetadataImage image, int brokerId) throws FailureException {
        if (image.broker(brokerId) == null) {
            throw new FailureException(
                    ErrorReason.UNKNOWN_BROKER, "broker " + brokerId + " has not registered yet; retry shortly");
        }
        long first = image.nextProducerId();
        int count = settings.producerIdBlock();
        return new CommandDecision(
                List.of(MetadataRecords.producerIdsAllocated(first, count, brokerId)),
                new CommandResult.ProducerIds(first, count));
    }

    static TopicImage requireUserTopic(MetadataImage image, String name) throws FailureException {
        TopicName.checkForUsers(name);
        return requireTopic(image, name);
    }

    /** Also finds internal topics. */
    static TopicImage requireTopic(MetadataImage image, String name) throws FailureException {
        TopicName.check(name);
        TopicImage topic = image.topic(name);
        if (topic == null) {
            throw new FailureException(
                    ErrorReason.UNKNOWN_TOPIC, "there is no topic " + name + "; see `balsa topic list`");
        }
        return topic;
    }

    static void checkPartitionCount(ControllerSettings settings, MetadataImage image, int total, int added)
            throws FailureException {
        if (total < 1 || total > settings.maxPartitionsPerTopic()) {
            throw new FailureException(
                    ErrorReason.INVALID_PARTITIONS,
                    "a topic must have 1 to " + settings.maxPartitionsPerTopic() + " partitions"
                            + (total > 0 ? ", not " + total : ""));
        }
        int present = image.partitions().size();
        if (present + added > settings.maxPartitions()) {
            throw Limit.PARTITIONS
                    .failure(
                            ErrorReason.INVALID_PARTITIONS,
                            "the cluster has " + present + " partitions and allows at most " + settings.maxPartitions())
                    .toException();
        }
    }

    private int replicationFactor(MetadataImage image, int requested) throws FailureException {
        if (requested == 0) {
            int byDefault = settings.defaultReplicationFactor();
            return byDefault == 0 ? automaticReplicationFactor(image, true) : byDefault;
        }
        checkReplicationFactor(requested);
        return requested;
    }

    static void checkReplicationFactor(int requested) throws FailureException {
        if (requested < 1 || requested > ControllerSettings.MAX_REPLICATION_FACTOR) {
            throw new FailureException(
                    ErrorReason.INVALID_REPLICATION_FACTOR,
                    "the replication factor must be 1 to " + ControllerSettings.MAX_REPLICATION_FACTOR
                            + (requested >= 0 ? ", not " + requested : ""));
        }
    }

    /** @param countsLost true for user topics: unlike internal ones, they do not grow when a lost broker is replaced */
    private int automaticReplicationFactor(MetadataImage image, boolean countsLost) {
        long registered = image.brokers().values().stream()
                .filter(broker -> !broker.controllerOnly()
                        && !image.membership().isDecommissioning(broker.id())
                        && (countsLost || !image.fenced().contains(broker.replicaId())))
                .count();
        return Math.clamp(
                registered + unregistered(image).size(), 1, ControllerSettings.RECOMMENDED_REPLICATION_FACTOR);
    }

    private List<Integer> unregistered(MetadataImage image) {
        return image.membership().controllersOr(initialControllers).stream()
                .filter(id -> image.broker(id) == null)
                .toList();
    }

    private List<MetadataRecord> placePartitions(
            MetadataImage image, TopicImage topic, int endPartition, List<List<Integer>> assignments)
            throws FailureException {
        if (!assignments.isEmpty()) {
            int added = endPartition - topic.partitions().size();
            if (assignments.size() != added) {
                throw ManualPlacement.invalid(
                        "the request adds " + added + " partitions; assign replicas to exactly those");
            }
            return ManualPlacement.place(image, live, topic, assignments);
        }
        PlacementCandidates brokers =
                PlacementCandidates.select(image, live, unregistered(image), topic.replicationFactor());
        ReplicaPlacement placement = new ReplicaPlacement(image, brokers);
        List<MetadataRecord> records = new ArrayList<>();
        long groupId = image.nextGroupId();
        for (int partition = topic.partitions().size(); partition < endPartition; partition++) {
            List<ReplicaId> replicas = placement.next(topic.replicationFactor());
            PartitionImage placed = new PartitionImage(partition, new RaftGroupId(groupId++), replicas);
            records.add(MetadataRecords.partitionCreated(topic.id(), placed));
        }
        return records;
    }

    private static TopicImage topicAfter(MetadataImage image, List<MetadataRecord> records, String name) {
        TopicImage topic = new ImageBuilder(image).applyAll(records).image().topic(name);
        if (topic == null) {
            throw new IllegalStateException("topic " + name + " is missing after its creation");
        }
        return topic;
    }
}
