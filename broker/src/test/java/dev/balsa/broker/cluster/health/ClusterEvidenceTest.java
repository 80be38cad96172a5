package dev.balsa.broker.cluster.health;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertLinesMatch;

import com.google.re2j.Pattern;
import dev.balsa.broker.backup.BackupHealth;
import dev.balsa.broker.backup.BackupKeys;
import dev.balsa.broker.cluster.health.BrokerReport.Progress;
import dev.balsa.broker.cluster.health.PartitionHealth.Availability;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.metadata.BackupState;
import dev.balsa.broker.metadata.BrokerRegistration;
import dev.balsa.broker.metadata.ImageBuilder;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataRecords;
import dev.balsa.broker.metadata.PartitionImage;
import dev.balsa.broker.partition.common.TieringStatus;
import dev.balsa.broker.replication.time.ClusterTime;
import dev.balsa.broker.replication.time.MajorityClock;
import dev.balsa.broker.tiering.UploadHealth;
import dev.balsa.proto.internal.v1.StoredBackupJob;
import dev.balsa.proto.v1.BackupJobKind;
import dev.balsa.proto.v1.BackupJobState;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import dev.balsa.testing.Copy;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Each test changes the reports of a healthy cluster in which broker 1 leads the metadata log and partition t-0. */
class ClusterEvidenceTest {
    private static final long NOW_MS = 3_600_000;
    private static final RaftGroupId GROUP = new RaftGroupId(1);
    private static final List<ReplicaId> VOTERS = List.of(id(1), id(2), id(3));
    private static final BrokerReport.Disk OPEN = new BrokerReport.Disk("OPEN", false, 0, 0);
    private static final BrokerReport.Replica FOLLOWER = follower(2, 10, null);

    private final ImageBuilder image = new ImageBuilder(MetadataImage.EMPTY).version(5);
    private final SortedMap<Integer, BrokerReport> reports = new TreeMap<>();
    private final Set<Integer> connected = new HashSet<>();
    private final List<HealthCheck> checks =
            List.of(new UploadHealth(), new BackupHealth(() -> ClusterTime.of(NOW_MS)));

    @BeforeEach
    void startHealthy() {
        VOTERS.forEach(this::addBroker);
        UUID topic = new UUID(1, 1);
        image.apply(MetadataRecords.topicCreated("t", topic, 3, new TreeMap<>()))
                .apply(MetadataRecords.partitionCreated(topic, new PartitionImage(0, GROUP, VOTERS)));
        lead(RaftGroupId.METADATA, inSync(1), inSync(2), inSync(3));
        lead(GROUP, inSync(1), inSync(2), inSync(3));
        assertProblems();
    }

    private static ReplicaId id(int broker) {
        return new ReplicaId(broker, new UUID(0, broker));
    }

    private static Progress inSync(int broker) {
        return new Progress(id(broker), true, true, true, 10, 0);
    }

    private static Progress silent(int broker) {
        return new Progress(id(broker), true, false, false, 10, 2000);
    }

    private static BrokerReport.Replica follower(int term, long commitIndex, @Nullable String haltReason) {
        return new BrokerReport.Replica(
                false, term, commitIndex, 0, 7, true, 3, false, haltReason, List.of(), 0, TieringStatus.NONE, false);
    }

    private void addBroker(ReplicaId id) {
        image.apply(MetadataRecords.brokerRegistered(
                new BrokerRegistration(id.brokerId(), id.incarnation(), "h:1", "h:2", "", false)));
        reports.put(
                id.brokerId(),
                new BrokerReport(
                        id,
                        true,
                        5,
                        OPEN,
                        new ArrayList<>(),
                        new MajorityClock.Status(0, 0, 0),
                        List.of(),
                        new TreeMap<>(),
                        Map.of(),
                        new ArrayList<>(),
                        new TreeMap<>(Map.of(RaftGroupId.METADATA, FOLLOWER, GROUP, FOLLOWER))));
    }

    private BrokerReport report(int broker) {
        return Objects.requireNonNull(reports.get(broker));
    }

    private void replaceReport(ReplicaId id, boolean ready, long metadataVersion, BrokerReport.Disk disk) {
        reports.put(
                id.brokerId(),
                new BrokerReport(
                        id,
                        ready,
                        metadataVersion,
                        disk,
                        List.of(),
                        new MajorityClock.Status(0, 0, 0),
                        List.of(),
                        new TreeMap<>(),
                        Map.of(),
                        List.of(),
                        report(id.brokerId()).replicas()));
    }

    private void lead(RaftGroupId group, Progress... progress) {
        report(1).replicas().put(group, leader(false, progress));
    }

    private static BrokerReport.Replica leader(boolean waiting, Progress... progress) {
        return new BrokerReport.Replica(
                true, 2, 10, 0, 7, true, 3, waiting, null, List.of(progress), 0, TieringStatus.NONE, false);
    }

    private ClusterEvidence evidence(Map<RaftGroupId, PartitionEvidence> earlier) {
        return new ClusterEvidence(1, image.image(), VOTERS, new TreeMap<>(reports), Map.of(), connected, earlier);
    }

    private void assertLeaderless(Availability expected) {
        ClusterHealth health = evidence(Map.of()).verdict(checks);
        assertEquals(expected, health.partitions().getFirst().availability());
        assertEquals(
                List.of(expected == Availability.MAJORITY_GONE),
                health.problems().stream()
                        .filter(problem -> problem.kind().equals("LEADERLESS"))
                        .map(problem -> problem.message().contains("cluster recover"))
                        .toList());
    }

    private void assertProblems(String... prefixes) {
        ClusterHealth health = evidence(Map.of()).verdict(checks);
        assertLinesMatch(
                Stream.of(prefixes).map(prefix -> Pattern.quote(prefix) + ".*"),
                health.problems().stream().map(Problem::message));
        assertEquals(prefixes.length == 0, health.isHealthy());
    }

    private void assertWarnings(String... kinds) {
        assertEquals(
                List.of(kinds),
                evidence(Map.of()).verdict(checks).warnings().stream()
                        .map(Problem::kind)
                        .toList());
    }

    private void reportTiering(long localStartOffset, long lagMs) {
        var tiering = Copy.of(TieringStatus.NONE)
                .with(TieringStatus::remoteSegments, 1)
                .with(TieringStatus::localStartOffset, localStartOffset)
                .with(TieringStatus::uploadLagMs, lagMs)
                .build();
        report(1)
                .replicas()
                .computeIfPresent(
                        GROUP,
                        (_, replica) -> Copy.of(replica)
                                .with(BrokerReport.Replica::tiering, tiering)
                                .build());
    }

    @Test
    void uploadLag() {
        reportTiering(0, 1_000);
        assertWarnings();
        reportTiering(5, 3_600_000);
        assertProblems();
        assertWarnings("UPLOAD_LAG");
    }

    @Test
    void activeControllerDecidesWhetherABackupIsOverdue() {
        image.apply(MetadataRecords.backupsChanged(Copy.of(BackupState.INITIAL)
                .with(BackupState::scheduledAtMs, 1L)
                .build()));
        String interval = BackupKeys.INTERVAL_MS.name();
        report(2).storeOptions().put(interval, "1000");
        report(1).storeOptions().put(interval, "0");
        assertWarnings();
        report(1).storeOptions().put(interval, Long.toString(NOW_MS));
        assertWarnings();
        report(1).storeOptions().put(interval, "1000");
        assertWarnings("BACKUP_OVERDUE");
    }

    @Test
    void restoreExplainsOnlyItsOwnPartitions() throws FailureException {
        reports.values().forEach(report -> report.replicas().remove(GROUP));
        startRestore(BackupJobKind.BACKUP_JOB_KIND_RESTORE_CLUSTER, "");
        assertProblems("the cluster is being restored");
        startRestore(BackupJobKind.BACKUP_JOB_KIND_RESTORE_TOPIC, "t");
        assertProblems();
        assertWarnings("RESTORE_RUNNING");
        startRestore(BackupJobKind.BACKUP_JOB_KIND_RESTORE_TOPIC, "other");
        assertLeaderless(Availability.ELECTING);
    }

    private void startRestore(BackupJobKind kind, String topic) throws FailureException {
        var job = StoredBackupJob.newBuilder();
        job.getJobBuilder().setKind(kind).setState(BackupJobState.BACKUP_JOB_STATE_RUNNING);
        job.getRestoreBuilder().setTopic(topic);
        image.apply(MetadataRecords.backupsChanged(BackupState.INITIAL.started(job.build())));
    }

    @Test
    void restartedBrokerThatIsNotReady() {
        replaceReport(id(2), false, 5, OPEN);
        assertProblems("broker 2 has not registered or is behind");
    }

    @Test
    void runningFollowerThatDoesNotRespondToItsLeader() {
        lead(GROUP, inSync(1), inSync(2), silent(3));
        assertProblems("unreachable replicas on broker 3: t-0");
    }

    @Test
    void controllerQuorumWithoutALeader() {
        lead(RaftGroupId.METADATA, inSync(1), silent(2), silent(3));
        assertProblems("the controller quorum has no leader");
    }

    @Test
    void stalledDisk() {
        replaceReport(id(2), true, 5, new BrokerReport.Disk("OPEN", true, 0, 0));
        assertProblems("the disk of broker 2 is stalled");
    }

    @Test
    void haltedReplicaIsReportedWithItsCause() {
        report(2).replicas().put(GROUP, follower(2, 10, "state is lost"));
        assertProblems("halted replicas on broker 2: t-0 (state is lost)");
    }

    @Test
    void laggingReplica() {
        lead(GROUP, inSync(1), inSync(2), new Progress(id(3), true, true, false, 4, 0));
        assertProblems("lagging replicas on broker 3: t-0 (up to 6 entries behind)");
    }

    @Test
    void missingReplica() {
        lead(GROUP, inSync(1), inSync(2), silent(3));
        report(3).replicas().remove(GROUP);
        assertProblems("missing replicas on broker 3: t-0");
    }

    @Test
    void controllerThatIsNotYetAVoter() {
        lead(RaftGroupId.METADATA, inSync(1), inSync(2));
        assertProblems("new replicas on broker 3: __metadata-0");
        lead(RaftGroupId.METADATA, inSync(1), inSync(2), new Progress(id(3), false, true, true, 10, 0));
        assertProblems("new replicas on broker 3: __metadata-0");
    }

    @Test
    void wipedBrokerThatHasNotRegisteredYet() {
        replaceReport(new ReplicaId(3, new UUID(9, 9)), false, 0, OPEN);
        assertProblems("broker 3 has not registered", "lost replicas on broker 3: t-0, __metadata-0");
    }

    @Test
    void voterOfAReplacedDiskCountsUntilItIsRemoved() {
        lead(
                GROUP,
                inSync(1),
                inSync(2),
                inSync(3),
                new Progress(new ReplicaId(3, new UUID(9, 9)), true, false, false, 10, 5000));
        assertProblems("lost replicas on broker 3: t-0");
    }

    @Test
    void leaderWithoutAMajorityIsNoLeader() {
        lead(GROUP, inSync(1), silent(2), silent(3));
        assertProblems("no leader for t-0");
    }

    @Test
    void leaderOfAnOlderTermIsNoLeader() {
        report(2).replicas().put(GROUP, follower(3, 10, null));
        assertProblems("no leader for t-0");
    }

    @Test
    void runningMajorityNeedsNoRecovery() {
        reports.remove(1);
        reports.values().forEach(report -> report.unreachablePeers().add(1));
        assertLeaderless(Availability.ELECTING);
    }

    @Test
    void runningBrokerWithoutAReportMayStillLead() {
        reports.remove(1);
        connected.add(1);
        assertLeaderless(Availability.LEADER_UNKNOWN);
        assertLinesMatch(
                Stream.of(">> >>", "no leader for t-0 has reported; it may be on brokers \\[1].*", ">> >>"),
                evidence(Map.of()).verdict(checks).problems().stream().map(Problem::message));
    }

    @Test
    void replicasThatAreBeingCreatedNeedNoRecovery() {
        reports.values().forEach(report -> report.replicas().remove(GROUP));
        assertLeaderless(Availability.ELECTING);
    }

    @Test
    void haltedMajorityNeedsRecoveryOnlyIfItsDisksFailed() {
        report(1).replicas().put(GROUP, follower(2, 10, "error"));
        report(2).replicas().put(GROUP, follower(2, 10, "error"));
        assertLeaderless(Availability.MAJORITY_IMPAIRED);
        replaceReport(id(1), true, 5, new BrokerReport.Disk("FAILED", false, 0, 0));
        replaceReport(id(2), true, 5, new BrokerReport.Disk("FAILED", false, 0, 0));
        assertLeaderless(Availability.MAJORITY_GONE);
    }

    @Test
    void brokerWithoutAReportIsGoneOnlyIfNoPeerReachesIt() {
        lead(GROUP, inSync(1), silent(2), silent(3));
        reports.keySet().removeAll(List.of(2, 3));
        report(1).unreachablePeers().add(2);
        assertLeaderless(Availability.MAJORITY_IMPAIRED);
        report(1).unreachablePeers().add(3);
        assertLeaderless(Availability.MAJORITY_GONE);
    }

    @Test
    void overloadedBrokersWhoseProbesTimeOutAreNeitherDeadNorLost() {
        reports.clear();
        connected.addAll(List.of(1, 2));
        assertLeaderless(Availability.MAJORITY_IMPAIRED);
        assertLinesMatch(
                Stream.of(">> >>", "broker 1 runs.*", "broker 2 is connected.*", "broker 3 is dead.*", ">> >>"),
                evidence(Map.of()).verdict(checks).problems().stream().map(Problem::message));

        connected.remove(2);
        assertLeaderless(Availability.MAJORITY_GONE);
    }

    @Test
    void emptyReplicasOnReplacedDisksAreNoMajority() {
        for (int broker : List.of(1, 2)) {
            addBroker(new ReplicaId(broker, new UUID(9, broker)));
            report(broker)
                    .replicas()
                    .put(
                            GROUP,
                            new BrokerReport.Replica(
                                    false, 0, 0, 0, 0, false, 0, false, null, List.of(), 0, TieringStatus.NONE, false));
        }
        assertLeaderless(Availability.MAJORITY_GONE);
    }

    @Test
    void lateStartIsALossOnlyOnAReplicaThatIsInSync() {
        report(2).replicas().put(GROUP, startingAt(5, false));
        assertEquals(List.of(), lostRecords(), "it is the first to apply a deletion");

        report(2).replicas().put(GROUP, startingAt(5, true));
        assertEquals(List.of(2), lostRecords());

        lead(GROUP, inSync(1), new Progress(id(2), true, true, false, 5, 0), inSync(3));
        assertEquals(List.of(), lostRecords(), "it has yet to receive the deletion");
    }

    private static BrokerReport.Replica startingAt(long offset, boolean startsLate) {
        return new BrokerReport.Replica(
                false, 2, 10, offset, 7, true, 3, false, null, List.of(), 0, TieringStatus.NONE, startsLate);
    }

    private List<Integer> lostRecords() {
        return evidence(Map.of()).verdict(checks).problems().stream()
                .filter(problem -> problem.kind().equals("DISK_CORRUPT"))
                .map(Problem::brokerId)
                .toList();
    }

    @Test
    void earlierRoundCoversAnElectionButNotALostMajority() {
        Map<RaftGroupId, PartitionEvidence> earlier = evidence(Map.of()).groups("");
        report(2).replicas().put(GROUP, follower(3, 10, null));
        assertEquals(List.of(), evidence(earlier).verdict(checks).problems());

        reports.keySet().removeAll(List.of(1, 3));
        report(2).unreachablePeers().addAll(List.of(1, 3));
        assertEquals(
                Availability.MAJORITY_GONE,
                evidence(earlier).topic("t").getFirst().availability());
    }

    @Test
    void formerLeaderCoversAnElectionButNotALostMajority() {
        var lagging = new Progress(id(3), true, true, false, 4, 0);
        BrokerReport.Replica former = Copy.of(leader(false, inSync(1), inSync(2), lagging))
                .with(BrokerReport.Replica::leader, false)
                .with(BrokerReport.Replica::term, 3)
                .build();
        report(1).replicas().put(GROUP, former);
        assertEquals(
                List.of("UNDER_REPLICATED"),
                evidence(Map.of()).verdict(checks).problems().stream()
                        .map(Problem::kind)
                        .toList());
        assertEquals(
                Availability.ELECTING,
                Objects.requireNonNull(evidence(Map.of()).groups("").get(GROUP)).availability());

        reports.keySet().removeAll(List.of(2, 3));
        report(1).unreachablePeers().addAll(List.of(2, 3));
        assertLeaderless(Availability.MAJORITY_GONE);
    }

    @Test
    void coordinatorThatLeadsButDoesNotServe() {
        report(1).replicas().put(GROUP, leader(true, inSync(1), inSync(2), inSync(3)));
        assertProblems("broker 1 leads t-0 but does not serve");
    }

    @Test
    void followersThatCannotReachEachOther() {
        report(2).unreachablePeers().add(3);
        assertProblems("broker 2 cannot reach the running brokers [3]");
    }

    @Test
    void divergedBroker() {
        report(2).problems().addAll(new DivergenceHealth(() -> List.of("t-0 conflicts")).checkBroker(2));
        assertProblems("broker 2 has diverged: t-0 conflicts");
    }

    @Test
    void staleMetadataMayHidePartitions() {
        replaceReport(id(2), true, 6, OPEN);
        assertProblems("broker 1 has not registered or is behind");
    }

    @Test
    void brokerThatDoesNotFollowTheMetadataLog() {
        addBroker(id(4));
        assertProblems("broker 4 has not registered or is behind");
    }

    @Test
    void congestionIsNoProblem() {
        replaceReport(id(1), true, 5, new BrokerReport.Disk("CONGESTED", false, 0, 0));
        assertProblems();
    }

    @Test
    void fullFailedAndCorruptDisks() {
        replaceReport(id(1), true, 5, new BrokerReport.Disk("READ_ONLY", false, 0, 0));
        replaceReport(id(2), true, 5, new BrokerReport.Disk("FAILED", true, 0, 0));
        replaceReport(id(3), true, 5, new BrokerReport.Disk("OPEN", false, 3, 0));
        assertProblems(
                "the disk of broker 1 is full",
                "the disk of broker 2 has failed",
                "the disk of broker 3 has 3 corrupt");
    }

    @Test
    void leaderThatReportsNoProgressIsNoLeader() {
        lead(GROUP);
        assertProblems("no leader for t-0");
    }
}
