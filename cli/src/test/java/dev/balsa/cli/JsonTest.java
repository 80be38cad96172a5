package dev.balsa.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.balsa.client.TopicPartition;
import dev.balsa.client.admin.ClientQuota;
import dev.balsa.client.admin.MembershipDescription;
import dev.balsa.client.admin.OffsetChange;
import java.lang.reflect.RecordComponent;
import java.util.List;
import java.util.OptionalLong;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class JsonTest {
    private static final TopicPartition PARTITION = new TopicPartition("logs", 3);

    @Test
    void partitionsAreStringsAndEmptyOptionalsAreOmitted() {
        var move = new MembershipDescription.Move(PARTITION, List.of(1), List.of(2), true, -1);
        assertEquals("{'partition':'logs-3','from':[1],'to':[2],'started':true,'percent_copied':-1}", encode(move));
        var quota = new ClientQuota("User:a=b", OptionalLong.empty(), OptionalLong.of(1_024));
        assertEquals("{'principal':'User:a=b','fetchBytesPerSecond':1024}", encode(Json.camelCase(quota)));
    }

    @Test
    void firstPartOfAnObjectWins() {
        var change = new OffsetChange(PARTITION, OptionalLong.empty(), 5, 0, 9, "");
        assertEquals(
                "{'topic':'logs','partition':3,'new_offset':5,'log_start_offset':0,'high_watermark':9,'problem':''}",
                encode(Json.object(Json.fields(PARTITION), change)));
    }

    /** Commands print these records as they are, so renaming a component would break scripts. */
    @ParameterizedTest
    @CsvSource({
        "BackupContents, backup topics lost protection",
        "BackupContents$Protection, untilMs unknown incomplete",
        "BackupContents$Partition, partition startOffset endOffset sizeBytes",
        "BackupContents$Topic, name replicationFactor configs partitions",
        "BackupDescription, backupId clusterId cutTimeMs scheduled topicCount partitionCount sizeBytes uploadedBytes"
                + " commitHoldMs condition",
        "BackupJob, jobId kind state backupId startTimeMs phase doneBytes totalBytes donePartitions totalPartitions"
                + " error warnings lost totalLost",
        "BackupListing, backups problems clusterId",
        "BackupStatus, storeUrl intervalMs keep latest jobs scrub",
        "BackupVerification, backupId checkedObjects checkedBytes totalBytes problems",
        "BrokerDescription, id endpoint peerEndpoint incarnation alive controllerVoter lastContactMs leaders replicas disk"
                + " corruptRanges repairedRanges rack state limits",
        "BrokerDescription$Limit, name unit used max rejections level remedy evictions holder holderUsed",
        "ClusterDescription, clusterId controller controllerEpoch brokers topics partitions leaderless underReplicated"
                + " problems warnings",
        "ClusterDescription$Problem, kind broker message",
        "DataDirectoryDescription, path state replicas corruptRanges syncs syncMicros journalBytes journalBodyBytes"
                + " journalFill checkpoints scrubbedBytes scrubPasses tornWriteCut",
        "ElectionListing, atMs previousLeader leader cause count examples",
        "GroupDescription, name state epoch assignor coordinator members history protocolType",
        "GroupDescription$Member, memberId instanceId clientId clientHost epoch topics topicPattern assigned revoking"
                + " awaited away lastHeartbeatMs",
        "GroupDescription$Rebalance, epoch startedAtMs completedAtMs events moreEvents members partitions"
                + " movedPartitions",
        "GroupDescription$Event, cause memberId instanceId clientId clientHost detail",
        "GroupLag, group asOfMs partitions lagRecords lagMs uncounted",
        "GroupLag$Partition, partition memberId clientId committedOffset logStartOffset highWatermark lagRecords lagMs"
                + " problem",
        "GroupListing, name state members coordinator protocolType",
        "MembershipDescription, controllers controllerVoters drained decommissioning down rebalancing"
                + " replicationFactors throttleBytesPerSecond moves remainingMoves",
        "LostRange, topic partition startOffset endOffset cause",
        "ObjectProblem, key problem recoverable",
        "PartitionDescription, partition leader leaderEpoch replicas targetReplicas",
        "QueueDescription, group topic keyOrdered deadLetterTopic counts unavailablePartitions partitions redrive",
        "ReplicationDescription$Replica, broker state matchIndex lagEntries lastContactMs",
        "ReplicationDescription$Tiering, localStartOffset localBytes remoteBytes uploadLagBytes",
        "OrphanListing, topics ageMs",
        "OrphanListing$Topic, topicId objectCount sizeBytes",
        "ScrubStatus, completed readTimeMs checkedObjects checkedBytes error corruption repairedObjects",
        "MirrorDescription, sourceClusterId promotedAtMs promotedEndOffsets",
        "TopicDescription, name topicId replicationFactor configs defaultConfigs partitions warnings",
        "TopicListing, name topicId partitions replicationFactor",
        "TransactionDescription, transactionalId state producerId producerEpoch timeoutMs startedAtMs updatedAtMs"
                + " coordinator partitions awaitingMarkers",
    })
    void printedRecordsKeepTheirComponents(String record, String components) throws ClassNotFoundException {
        assertEquals(
                components,
                Stream.of(Class.forName("dev.balsa.client.admin." + record).getRecordComponents())
                        .map(RecordComponent::getName)
                        .collect(Collectors.joining(" ")));
    }

    private static String encode(Object value) {
        return Json.encode(value).replace('"', '\'');
    }
}
