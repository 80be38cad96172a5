package dev.balsa.broker.cluster.recovery;

import dev.balsa.broker.controller.MetadataGroup;
import dev.balsa.broker.coordinator.group.GroupTopic;
import dev.balsa.broker.metadata.BrokerRegistration;
import dev.balsa.broker.metadata.LogTruncation;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.PartitionAssignment;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.broker.metadata.PartitionImage;
import dev.balsa.broker.metadata.TopicName;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.log.EntryId;
import dev.balsa.raft.membership.Configuration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Decides from one round of inspections which Raft groups have lost their majority and how to restore them.
 * Deterministic, so that a repeated or concurrent recovery picks the same replicas.
 */
final class RecoveryPlanner {
    static final PartitionId METADATA = new PartitionId(MetadataGroup.TOPIC, 0);

    /**
     * Exceeds the number of elections that the lost voters may have held unseen: clients ignore leaders with a lower
     * epoch.
     */
    private static final int TERM_GAP = 1 << 16;

    private final MetadataImage image;
    private final SortedSet<ReplicaId> fenced = new TreeSet<>();
    private final NavigableMap<Integer, BrokerInspection> live = new TreeMap<>();
    private final NavigableMap<RaftGroupId, List<Survivor>> survivors = new TreeMap<>();

    /** The replicas that have a log but take no part in their Raft group, because they have halted or diverged. */
    private final NavigableMap<RaftGroupId, List<ReplicaId>> stopped = new TreeMap<>();

    RecoveryPlanner(MetadataImage image, List<BrokerInspection> inspections) {
        this.image = image;
        inspections.forEach(broker -> fenced.addAll(broker.fenced()));
        for (BrokerInspection broker : inspections) {
            if (!fenced.contains(broker.directory())) {
                live.put(broker.directory().brokerId(), broker);
            }
        }
        for (BrokerInspection broker : live.values()) {
            for (Survivor replica : broker.replicas()) {
                survivors
                        .computeIfAbsent(replica.group(), _ -> new ArrayList<>())
                        .add(replica);
            }
            Stream<RaftGroupId> halted =
                    broker.replicas().stream().filter(Survivor::halted).map(Survivor::group);
            Stream.concat(halted, broker.stopped().stream())
                    .forEach(group -> stopped.computeIfAbsent(group, _ -> new ArrayList<>())
                            .add(broker.directory()));
        }
    }

    /** The reachable brokers that are not fenced, by id. */
    NavigableMap<Integer, BrokerInspection> live() {
        return live;
    }

    /** The directories that at least one broker has fenced. */
    SortedSet<ReplicaId> fenced() {
        return fenced;
    }

    /** Every known directory that is fenced, unreachable or replaced. */
    SortedSet<ReplicaId> lostDirectories() {
        SortedSet<ReplicaId> known = new TreeSet<>(fenced);
        image.brokers().values().forEach(broker -> known.add(broker.replicaId()));
        image.partitions().values().forEach(assignment -> known.addAll(image.placedReplicas(assignment.partition())));
        survivors.values().forEach(replicas -> replicas.forEach(replica -> known.addAll(replica.voters())));
        known.removeIf(this::isLive);
        return known;
    }

    /** The brokers that the operator has to declare lost, because they may only be down. */
    List<Integer> unreachableBrokers() {
        return lostDirectories().stream()
                .filter(directory -> !fenced.contains(directory))
                .map(ReplicaId::brokerId)
                .filter(id -> !live.containsKey(id))
                .distinct()
                .toList();
    }

    /**
     * Whether a recovered group has yet to commit in its new term, in which case its forced configuration may not
     * be durable.
     */
    boolean isElectionPending() {
        return survivors.values().stream()
                .anyMatch(replicas -> replicas.stream()
                        .anyMatch(replica -> !replica.serving() && !replica.halted() && wasForced(replica, replicas)));
    }

    /** Whether the replica may be the source of a recovery. */
    private boolean wasForced(Survivor replica, List<Survivor> replicas) {
        if (replica.isVoter() && replica.voters().size() == 1) {
            return true;
        }
        return replica.term() >= baseTerm() + TERM_GAP
                && canLead(replica, replicas)
                && replicas.stream().noneMatch(Survivor::serving);
    }

    /** The Raft groups without a live majority, the metadata group first. */
    List<LostGroup> lostGroups() {
        List<LostGroup> lost = new ArrayList<>();
        planFromSurvivor(METADATA, survivors.getOrDefault(RaftGroupId.METADATA, List.of()))
                .ifPresent(plan -> lost.add(blockIfStopped(RaftGroupId.METADATA, plan)));
        image.partitions().forEach((group, assignment) -> {
            PartitionId name =
                    new PartitionId(assignment.topic(), assignment.partition().partition());
            List<Survivor> replicas = survivors.getOrDefault(group, List.of());
            Optional<LostGroup> plan = replicas.stream().allMatch(Survivor::isBlank)
                    ? planEmpty(name, assignment.partition(), replicas)
                    : planFromSurvivor(name, replicas);
            plan.ifPresent(planned -> lost.add(blockIfStopped(group, planned)));
        });
        return lost;
    }

    /** A stopped replica may have records that no other has, so only the operator can give it up. */
    private LostGroup blockIfStopped(RaftGroupId group, LostGroup plan) {
        List<ReplicaId> replicas = stopped.get(group);
        if (replicas == null || plan.blocksAll()) {
            return plan;
        }
        String reason = "its replicas on brokers " + brokerIds(replicas.stream()) + " have halted or diverged; to use"
                + " a halted replica, restart its broker; to use a diverged one, stop the brokers that have the leader's"
                + " version, stop its broker, delete the file `topics/TOPIC-PARTITION/diverged` in the data directory,"
                + " start it, and repeat this command with the stopped brokers declared lost; to do without such a"
                + " replica, stop its broker and declare that lost";
        return new LostGroup(
                plan.partition(),
                plan.lostVoters(),
                plan.source(),
                new RecoveryStep.Blocked(reason, /* blocksAll= */ false));
    }

    private boolean isStopped(RaftGroupId group, ReplicaId replica) {
        return stopped.getOrDefault(group, List.of()).contains(replica);
    }

    /** Returns the log end offset of each partition to recover. Skips internal topics, which no group consumes. */
    SortedMap<RaftGroupId, LogTruncation> truncations(List<LostGroup> groups) {

        SortedMap<RaftGroupId, LogTruncation> truncations = new TreeMap<>();
        for (LostGroup group : groups) {
            if (group.step() instanceof RecoveryStep.Force force
                    && !TopicName.isInternal(group.partition().topic())) {
                Survivor source = group.source();
                long endOffset = source == null ? 0 : source.recoverableOffset();
                truncations.put(force.group(), new LogTruncation(Math.addExact(baseTerm(), TERM_GAP), endOffset));
            }
        }
        return truncations;
    }

    /** Whether every broker that could coordinate a consumer group has applied the metadata log up to this index. */
    boolean haveCoordinatorsApplied(long metadataVersion) {
        return live.values().stream()
                .filter(broker -> broker.replicas().stream().anyMatch(this::isGroupCoordinator))
                .allMatch(broker -> broker.metadataVersion() >= metadataVersion);
    }

    private boolean isGroupCoordinator(Survivor replica) {
        PartitionAssignment assignment = image.partition(replica.group());
        return assignment != null && assignment.topic().equals(GroupTopic.NAME);
    }

    /** A partition without survivors has forgotten its term, but each recovery fences more directories. */
    private int baseTerm() {
        return Math.multiplyExact(fenced.size(), TERM_GAP);
    }

    private Optional<LostGroup> planFromSurvivor(PartitionId name, List<Survivor> replicas) {
        List<Integer> lostVoters = brokerIds(replicas.stream()
                .flatMap(replica -> replica.voters().stream().filter(voter -> !canVote(voter, replica, replicas))));
        if (lostVoters.isEmpty() || replicas.stream().anyMatch(replica -> canLead(replica, replicas))) {
            return Optional.empty();
        }
        Survivor source = source(replicas);
        return Optional.of(new LostGroup(name, lostVoters, source, force(source, replicas)));
    }

    private static Survivor source(List<Survivor> replicas) {
        // Without a majority, the log with the latest term can lack a committed entry (Raft paper, figure 8).
        Survivor bestLog = replicas.stream()
                .filter(replica ->
                        replicas.stream().allMatch(other -> replica.tail().holdsCommitted(other.tail())))
                .max(Survivor.BY_LOG.thenComparing(Survivor::isVoter))
                .orElseThrow();
        // A compacted prefix holds only committed records, and supersedes every log that ends before it.
        return replicas.stream()
                .filter(replica -> replica.compactedOffset() > bestLog.endOffset())
                .max(Comparator.comparingLong(Survivor::compactedOffset))
                .orElse(bestLog);
    }

    /**
     * Brokers are inspected at different times, so the log of an active leader may appear shorter than those of its
     * followers.
     */
    private boolean canLead(Survivor candidate, List<Survivor> replicas) {
        List<ReplicaId> supporters = new ArrayList<>(candidate.voters());
        supporters.removeIf(voter -> !canVote(voter, candidate, replicas));
        for (Survivor other : replicas) {
            if (!candidate.leads() && Survivor.BY_LOG.compare(other, candidate) > 0) {
                supporters.remove(other.id());
            }
        }
        return (candidate.leads() || candidate.mayCampaign())
                && supporters.size() > candidate.voters().size() / 2;
    }

    /**
     * A survivor that lags may still count on a voter that a later reassignment has removed. That broker has deleted
     * its replica, and if it has created another since, that one has no vote in the candidate's configuration.
     */
    private boolean canVote(ReplicaId voter, Survivor candidate, List<Survivor> replicas) {
        return hasLog(candidate.group(), voter, candidate.configuration().logIdOf(voter), replicas);
    }

    /** Whether the voter runs the log with this id, or is about to create it. */
    private boolean hasLog(RaftGroupId group, ReplicaId voter, long logId, List<Survivor> replicas) {
        if (!isLive(voter) || isStopped(group, voter)) {
            return false;
        }
        for (Survivor replica : replicas) {
            if (replica.id().equals(voter)) {
                return replica.logId() == logId;
            }
        }
        PartitionAssignment assignment = image.partition(group);
        return logId == Configuration.INITIAL_LOG_ID
                && (assignment == null || assignment.partition().isInitialVoter(voter));
    }

    private Optional<LostGroup> planEmpty(PartitionId name, PartitionImage partition, List<Survivor> replicas) {
        List<Integer> lostVoters = brokerIds(partition.replicas().stream()
                .filter(voter -> !hasLog(partition.group(), voter, Configuration.INITIAL_LOG_ID, replicas)));
        if (2 * lostVoters.size() < partition.replicas().size()) {
            // A new partition whose replicas are still being created.
            return Optional.empty();
        }
        List<Integer> hosts =
                partition.brokers().stream().filter(live::containsKey).toList();
        List<Survivor> created = replicas.stream()
                .filter(replica -> hosts.contains(replica.id().brokerId()))
                .toList();
        // The initial configuration is in no log, so learners can have records before they have a configuration.
        if (replicas.stream().anyMatch(replica -> replica.tail().last().index() > 0)) {
            Survivor source = source(replicas);
            return Optional.of(new LostGroup(name, lostVoters, source, force(source, replicas)));
        }
        RecoveryStep step;
        if (hosts.isEmpty()) {
            step = reassign(partition);
        } else if (created.size() < hosts.size()) {
            // Choosing earlier would let two concurrent recoveries pick different replicas.
            step = new RecoveryStep.AwaitReplicas();
        } else {
            step = force(created.getFirst(), replicas);
        }
        return Optional.of(new LostGroup(name, lostVoters, null, step));
    }

    /**
     * Keeps lost brokers in the assignment if too few are left, so the replication factor returns with their
     * replacements.
     */
    private RecoveryStep reassign(PartitionImage partition) {
        List<Integer> brokers = image.brokers().values().stream()
                .filter(broker -> !broker.controllerOnly() && live.containsKey(broker.id()))
                .map(BrokerRegistration::id)
                .filter(id -> !image.membership().isDecommissioning(id))
                .collect(Collectors.toCollection(ArrayList::new));
        if (brokers.isEmpty()) {
            return new RecoveryStep.Blocked(
                    "no running broker can host it; start one of brokers " + partition.brokers()
                            + " with an empty data directory",
                    /* blocksAll= */ true);
        }
        Collections.rotate(brokers, Math.floorMod(partition.group().value(), brokers.size()));
        brokers.addAll(partition.brokers());
        return new RecoveryStep.Reassign(brokers.subList(0, partition.brokers().size()));
    }

    private RecoveryStep force(Survivor source, List<Survivor> replicas) {
        int term = baseTerm();
        for (Survivor replica : replicas) {
            ReplicaId leader = replica.leader();
            if (leader != null) {
                return new RecoveryStep.Blocked(
                        "broker " + replica.id().brokerId() + " still sees broker " + leader.brokerId()
                                + " as the leader; stop the brokers that are declared lost",
                        /* blocksAll= */ true);
            }
            term = Math.max(term, replica.term());
        }
        term = Math.addExact(term, TERM_GAP);
        EntryId last = source.tail().last();
        boolean restarts = source.compactedOffset() > source.endOffset();
        long highestIndex = 0;
        for (Survivor replica : replicas) {
            highestIndex = Math.max(highestIndex, replica.tail().last().index());
            // After a restart, the source's snapshot replaces the state of every other replica.
            if (!restarts && replica.stateIndex() > last.index()) {
                return new RecoveryStep.TruncateState(
                        source.group(), replica.id(), term, last.index(), source.endOffset());
            }
        }
        List<ReplicaId> voters = restarts ? List.of() : keptVoters(source, replicas);
        // Observers become learners too, because they only know the lost voters to ask for the leader.
        List<ReplicaId> learners = replicas.stream()
                .map(Survivor::id)
                .filter(id -> !id.equals(source.id()) && !voters.contains(id))
                .limit(Configuration.MAX_MEMBERS / 2)
                .toList();
        return new RecoveryStep.Force(
                source.group(), source.id(), last, term, voters, learners, restarts ? highestIndex + 1 : 0);
    }

    /**
     * Survivors that are a majority of the source's configuration without it keep their votes. As learners they would
     * copy that configuration before the forced one, and could elect a leader of their own in between.
     */
    private static List<ReplicaId> keptVoters(Survivor source, List<Survivor> replicas) {
        List<ReplicaId> voters = replicas.stream()
                .filter(replica -> !replica.id().equals(source.id()) && replica.isVoterIn(source.configuration()))
                .map(Survivor::id)
                .toList();
        return voters.size() > source.voters().size() / 2 ? voters : List.of();
    }

    private static List<Integer> brokerIds(Stream<ReplicaId> voters) {
        return voters.map(ReplicaId::brokerId).distinct().sorted().toList();
    }

    private boolean isLive(ReplicaId directory) {
        BrokerInspection broker = live.get(directory.brokerId());
        return broker != null && broker.directory().equals(directory);
    }
}
