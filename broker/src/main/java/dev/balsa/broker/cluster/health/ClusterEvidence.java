package dev.balsa.broker.cluster.health;

import static dev.balsa.broker.cluster.health.BrokerReport.UNKNOWN;

import dev.balsa.broker.controller.MetadataGroup;
import dev.balsa.broker.metadata.BrokerRegistration;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.broker.metadata.TopicImage;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * The input of one health verdict, which is a pure function of it.
 *
 * @param selfId the broker that collected the evidence
 * @param controllers the intended voters of the metadata log
 * @param reports by broker id
 * @param failures by broker id, the reason for each missing report
 * @param connected the brokers to which the collecting one has Raft connections, and that one itself
 * @param earlier the Raft groups that were serving in an earlier round of the same check
 */
record ClusterEvidence(
        int selfId,
        MetadataImage image,
        List<ReplicaId> controllers,
        SortedMap<Integer, BrokerReport> reports,
        Map<Integer, String> failures,
        Set<Integer> connected,
        Map<RaftGroupId, PartitionEvidence> earlier) {
    private static final PartitionId METADATA = new PartitionId(MetadataGroup.TOPIC, 0);

    /** Returns whether another broker knew newer metadata, so that {@link #image} may lack partitions. */
    boolean isImageStale() {
        return reports.values().stream().anyMatch(report -> report.metadataVersion() > image.version());
    }

    /** Returns the partitions of a topic, or an empty list if the topic is unknown. */
    List<PartitionHealth> topic(String name) {
        if (name.equals(METADATA.topic())) {
            return List.of(metadataLog().health(METADATA));
        }
        TopicImage topic = image.topic(name);
        return topic == null
                ? List.of()
                : topic.partitions().stream()
                        .map(partition -> group(partition.group(), image.targetReplicas(partition))
                                .health(new PartitionId(name, partition.partition())))
                        .toList();
    }

    private PartitionEvidence metadataLog() {
        return group(RaftGroupId.METADATA, controllers);
    }

    private PartitionEvidence group(RaftGroupId id, List<ReplicaId> assigned) {
        return bestRound(id, assigned).orFormerLeader();
    }

    /**
     * While leaders are being balanced, every round meets some transfer, so each Raft group needs only one good round.
     */
    private PartitionEvidence bestRound(RaftGroupId id, List<ReplicaId> assigned) {
        PartitionEvidence latest = new PartitionEvidence(id, assigned, reports, connected);
        return latest.availability().isTransient() ? earlier.getOrDefault(id, latest) : latest;
    }

    /**
     * Returns the evidence for each Raft group that should be serving. Former leaders do not count here, so that the
     * check repeats its round.
     *
     * @param name a topic; empty selects all, and the metadata log
     */
    Map<RaftGroupId, PartitionEvidence> groups(String name) {
        Map<RaftGroupId, PartitionEvidence> groups = new HashMap<>();
        if (name.isEmpty() || name.equals(METADATA.topic())) {
            groups.put(RaftGroupId.METADATA, bestRound(RaftGroupId.METADATA, controllers));
        }
        image.topics().values().stream()
                .filter(topic -> name.isEmpty() || name.equals(topic.name()))
                .filter(topic -> !image.backups().isRestoring(topic.name()))
                .flatMap(topic -> topic.partitions().stream())
                .forEach(partition ->
                        groups.put(partition.group(), bestRound(partition.group(), image.targetReplicas(partition))));
        return groups;
    }

    ClusterHealth verdict(List<HealthCheck> checks) {
        PartitionEvidence metadataLog = metadataLog();
        PartitionHealth controller = metadataLog.health(METADATA);
        List<PartitionHealth> partitions = image.topics().keySet().stream()
                .flatMap(name -> topic(name).stream())
                .toList();

        ProblemList problems = new ProblemList();
        problems.addController(controller);
        SortedSet<Integer> expected = new TreeSet<>(image.brokers().keySet());
        expected.add(selfId);
        controllers.forEach(voter -> expected.add(voter.brokerId()));
        for (int id : expected) {
            BrokerReport report = reports.get(id);
            if (report == null && id == selfId) {
                problems.add(
                        "BROKER_NOT_READY",
                        id,
                        "broker " + id + " runs, but did not complete its own part of this check ("
                                + failures.getOrDefault(id, "no report")
                                + "); it may be overloaded, so check its CPU and its log, and repeat the check");
                continue;
            }
            if (report == null && connected.contains(id)) {
                problems.add(
                        "BROKER_UNREACHABLE",
                        id,
                        "broker " + id + " is connected to broker " + selfId + ", but sent no report ("
                                + failures.getOrDefault(id, "it joined during this check")
                                + "); it may be overloaded or paused, so check its CPU, its log and the network");
                continue;
            }
            if (report == null) {
                problems.add(
                        "BROKER_UNREACHABLE",
                        id,
                        "broker " + id + " is dead or unreachable from broker " + selfId + " ("
                                + failures.getOrDefault(id, "it joined during this check")
                                + "); start it (`balsa up` restarts a local one) or check the network");
                continue;
            }
            if (!report.ready()
                    || image.broker(id) == null
                    || metadataLog.isBehind(report.self())
                    || (id == selfId && isImageStale())) {
                problems.add(
                        "BROKER_NOT_READY",
                        id,
                        "broker " + id
                                + " has not registered or is behind the metadata log; see its log if this persists");
            }
            problems.addBroker(report, reports.keySet());
        }
        reports.values().forEach(report -> problems.addAll(report.problems()));
        List<PartitionHealth> inService = partitions.stream()
                .filter(partition -> !image.backups().isRestoring(partition.id().topic()))
                .toList();
        problems.addUnavailable(inService);
        addLostRecords(problems);
        problems.addReplicas(
                Stream.concat(Stream.of(controller), inService.stream()).toList());
        problems.addClockJump(reports.values());
        var cluster = new HealthCheck.Cluster(image, reports, controller.leaderId(), inService);
        checks.forEach(check -> problems.addAll(check.checkCluster(cluster)));
        return new ClusterHealth(
                image,
                controller,
                image.brokers().values().stream()
                        .map(broker -> broker(broker, controller, partitions))
                        .toList(),
                partitions,
                problems.toList(Problem.Severity.ERROR),
                problems.toList(Problem.Severity.WARNING));
    }

    /** Reports the partitions whose oldest records some or all replicas have lost. */
    private void addLostRecords(ProblemList problems) {
        SortedMap<Integer, List<PartitionId>> byBroker = new TreeMap<>();
        List<PartitionId> everywhere = new ArrayList<>();
        image.topics()
                .forEach((name, topic) -> topic.partitions().forEach(partition -> {
                    PartitionEvidence evidence = group(partition.group(), image.targetReplicas(partition));
                    var id = new PartitionId(name, partition.partition());
                    for (int brokerId : evidence.brokersWithLostRecords()) {
                        byBroker.computeIfAbsent(brokerId, _ -> new ArrayList<>())
                                .add(id);
                    }
                    if (evidence.hasNoCompleteReplica()) {
                        everywhere.add(id);
                    }
                }));
        byBroker.forEach(problems::addLostRecords);
        if (!everywhere.isEmpty()) {
            problems.addLostEverywhere(everywhere);
        }
    }

    private ClusterHealth.Broker broker(
            BrokerRegistration broker, PartitionHealth controller, List<PartitionHealth> partitions) {
        BrokerReport report = reports.get(broker.id());
        List<PartitionHealth.Replica> replicas = partitions.stream()
                .flatMap(partition -> replicasOn(broker, partition))
                .toList();
        long lastContactMs = Stream.concat(replicasOn(broker, controller), replicas.stream())
                .mapToLong(PartitionHealth.Replica::lastContactMs)
                .filter(ms -> ms != UNKNOWN)
                .min()
                .orElse(UNKNOWN);
        long leaders = partitions.stream()
                .filter(partition -> partition.leaderId() == broker.id())
                .count();
        return new ClusterHealth.Broker(
                broker,
                report != null,
                replicasOn(broker, controller).anyMatch(PartitionHealth.Replica::voter),
                report == null ? lastContactMs : 0,
                (int) leaders,
                replicas.size(),
                report == null ? BrokerReport.Disk.NOT_REPORTED : report.disk(),
                report == null ? List.of() : report.limits(),
                report == null ? UNKNOWN : report.sizeBytes(),
                report == null ? List.of() : report.unreachablePeers());
    }

    private static Stream<PartitionHealth.Replica> replicasOn(BrokerRegistration broker, PartitionHealth partition) {
        return partition.replicas().stream().filter(replica -> replica.id().equals(broker.replicaId()));
    }
}
