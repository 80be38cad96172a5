package dev.balsa.chaos.scripted;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.chaos.simulated.BlockingClient;
import dev.balsa.chaos.simulated.BlockingKafkaConnection;
import dev.balsa.chaos.simulated.ScriptedCluster;
import dev.balsa.log.crash.DiskOperation;
import dev.balsa.proto.v1.Backup;
import dev.balsa.proto.v1.BackupJob;
import dev.balsa.proto.v1.BackupJobState;
import dev.balsa.proto.v1.Delivery;
import dev.balsa.proto.v1.FetchResponse;
import dev.balsa.proto.v1.FetchServiceGrpc;
import dev.balsa.proto.v1.FetchedData;
import dev.balsa.proto.v1.ListOffsetsPartition;
import dev.balsa.proto.v1.QueueCounts;
import dev.balsa.proto.v1.QueueServiceGrpc;
import dev.balsa.proto.v1.Record;
import dev.balsa.proto.v1.SearchMatch;
import dev.balsa.proto.v1.SearchServiceGrpc;
import dev.balsa.proto.v1.SubscribeRequest;
import dev.balsa.proto.v1.SubscribeResponse;
import io.grpc.MethodDescriptor;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.stream.Collectors;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Takes a log with the gaps of a mirror through every feature that reads or moves records. It starts above 2^32 inside
 * a gap, has holes of billions of offsets within and between its batches, and ends in a gap.
 */
class SparseLogTest {
    private static final String NAME = "events";
    private static final String TARGET = "target {topic: 'events'}";
    private static final String VALUE = "v".repeat(100);
    private static final long START_OFFSET = 5_000_000_000L;

    private ScriptedCluster cluster;
    private SparseTopic log;
    private TieredTopic topic;

    private void start(int brokers) throws IOException {
        cluster = new ScriptedCluster(brokers, brokers)
                .withObjectStore()
                .withKafkaListeners()
                .startAll();
        log = new SparseTopic(cluster, NAME);
        topic = new TieredTopic(cluster, NAME);
        log.writeGap(3);
        topic.deleteBefore(START_OFFSET);
        log.add(7, -1, "a", VALUE);
        log.add(0, 3_000, "b", VALUE);
        log.add(2_000_000_000, 1_000, "c", VALUE);
        log.compress();
        log.write();
        log.writeGap(20);
        log.add(1, 99_000, "d", VALUE);
        log.add(1, 99_000, "e", VALUE);
        log.useLogAppendTime(5_000);
        log.write();
        log.writeGap(2);
    }

    @Test
    void everyReplicaServesItAlsoAfterAPowerCutAndAForcedRecovery() throws IOException {
        start(3);
        assertReadable();
        for (int id : cluster.running()) {
            assertEquals(log.records, fetchAll(id, "consistency: FETCH_CONSISTENCY_FOLLOWER no_forward: true"));
        }
        cluster.kill(2, 3);
        cluster.broker(1).cutPower();
        cluster.start(1);
        new RecoverySteps(cluster).replace(2, 3);
        cluster.via(1).recover();
        cluster.awaitHealthy();
        topic.moveLeaderTo(3);
        assertReadable();
    }

    @ParameterizedTest
    @ValueSource(strings = {"READ_UNCOMMITTED", "READ_COMMITTED"})
    void aLongPollWaitsAtTheEndAndReturnsForAGap(String isolation) throws IOException {
        start(1);
        Future<FetchResponse> poll = TextCalls.of(cluster)
                .start(
                        FetchServiceGrpc.getFetchMethod(),
                        "max_wait_ms: 20000 isolation_level: ISOLATION_LEVEL_%s partitions {%s offset: %d}"
                                .formatted(isolation, TARGET, log.endOffset()));
        cluster.advance(Duration.ofSeconds(2));
        assertFalse(poll.isDone());

        log.writeGap(1);
        cluster.advance(Duration.ofSeconds(1));
        assertEquals(
                log.endOffset(), poll.resultNow().getPartitions(0).getData().getNextOffset());
    }

    @Test
    void aSmallFetchPassesARunOfEmptyBatchesAtOnce() throws IOException {
        start(1);
        String request =
                "max_bytes: 1 partitions {%s offset: %d}".formatted(TARGET, START_OFFSET + 10L * Integer.MAX_VALUE);
        for (String source : List.of("memory", "segments")) {
            assertEquals(
                    1,
                    call(FetchServiceGrpc.getFetchMethod(), request)
                            .getPartitions(0)
                            .getData()
                            .getRecords()
                            .getRecordsCount(),
                    source);
            cluster.stop(1);
            cluster.start(1);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"none", "key"})
    void aQueueDeliversEachRecordOnceAndItsBacklogEnds(String order) throws IOException {
        start(1);
        log.promote();
        TextCalls.of(cluster).setOption("GROUP", "workers", "share.order", order);
        String queue = "group: 'workers' topic: 'events' ";
        String receive = queue + "start: QUEUE_START_EARLIEST wait_ms: 3000 max_records: 1";
        for (var expected : log.records.entrySet()) {
            Delivery delivery =
                    call(QueueServiceGrpc.getReceiveMethod(), receive).getDeliveries(0);
            assertEquals(Map.ofEntries(expected), timestamps(List.of(delivery.getRecord())));
            call(
                    QueueServiceGrpc.getAcknowledgeMethod(),
                    "group: 'workers' acknowledgements {receipt: '%s' type: ACKNOWLEDGE_TYPE_ACCEPT}"
                            .formatted(delivery.getReceipt()));
            cluster.kill(1);
            cluster.start(1);
        }
        assertEquals(
                QueueCounts.newBuilder().setAccepted(log.records.size()).build(),
                call(QueueServiceGrpc.getDescribeQueueMethod(), queue)
                        .getQueues(0)
                        .getCounts());
    }

    @Test
    void itIsTieredRestoredAndDeletedByRetention() throws IOException {
        start(1);
        topic.alter(Map.of("remote.storage.enable", "true", "segment.ms", "1000", "local.retention.bytes", "0"));
        topic.awaitLocalStart(log.endOffset());
        // A segment without any record.
        log.writeGap(2);
        topic.awaitLocalStart(log.endOffset());
        log.add(9, 7_000, "f", VALUE);
        log.write();
        assertReadable();

        log.promote();
        assertRestorable();

        topic.alter(Map.of("retention.ms", "1"));
        cluster.eventually(() -> assertEquals(log.endOffset(), topic.logStart()));
        assertEquals(log.endOffset(), cluster.via(1).produce(NAME, 0, "next").getBaseOffset());
    }

    @Test
    void aPartialRestoreReplacesALostChunkOfManyGaps() throws IOException {
        start(1);
        var _ = new BackupCalls(cluster).backUp();
        List<String> lost = topic.objects(".entries");
        long lostEndOffset = log.endOffset();
        log.records.clear();
        log.add(9, 7_000, "f", VALUE);
        log.write();

        BackupJob job = restoreElsewhere(lost);
        assertEquals(List.of(NAME + " " + START_OFFSET + "-" + lostEndOffset), BackupCalls.ranges(job.getLostList()));
        assertReadable();
    }

    @Test
    void itIsCompactedCopiedToAReturningReplicaAndRestored() throws IOException {
        start(3);
        cluster.kill(3);
        // This leaves two billion offsets without a record at the end of the first batch.
        log.records.values().remove(1_000L);
        log.add(1_000, 4_000, "c", VALUE);
        log.write();
        log.writeGap(2);
        compact();
        assertReadable();

        cluster.start(3);
        topic.moveLeaderTo(3);
        assertReadable();
        assertRestorable();
    }

    @ParameterizedTest
    @CsvSource({"deleted,", ",keyless"})
    void compactionKeepsTheRecordAtTheLastOffsetUntilAnotherFollows(String key, String value) throws IOException {
        start(1);
        long lastOffset = log.add(0, 4_000, key, value);
        log.write();
        compact();
        cluster.advance(Duration.ofMinutes(1));
        long operations = cluster.broker(1).disk().count(DiskOperation.RENAME);
        cluster.advance(Duration.ofSeconds(10));
        assertEquals(operations, cluster.broker(1).disk().count(DiskOperation.RENAME), "the cleaner is not idle");
        assertReadable();

        log.add(0, 4_000, "f", VALUE);
        log.write();
        log.records.remove(lastOffset);
        cluster.eventually(() -> assertEquals(log.records, fetchAll(1, "")));
    }

    private void compact() {
        topic.alter(Map.of("cleanup.policy", "compact", "max.compaction.lag.ms", "1", "delete.retention.ms", "0"));
        topic.awaitLocalStart(log.endOffset());
    }

    private void assertRestorable() {
        BackupJob job = restoreElsewhere(List.of());
        assertEquals(BackupJobState.BACKUP_JOB_STATE_COMPLETE, job.getState(), job::toString);
        assertReadable();
    }

    /** Continues with a new cluster, which is restored from a backup without these objects. */
    private BackupJob restoreElsewhere(List<String> lost) {
        Backup backup = new BackupCalls(cluster).backUp();
        ScriptedCluster other = cluster.otherCluster(cluster.running().size()).withKafkaListeners();
        cluster.running().forEach(cluster::kill);
        lost.forEach(cluster.store()::lose);
        cluster = other.startAll();
        topic = new TieredTopic(cluster, NAME);
        var backups = new BackupCalls(cluster);
        return backups.awaitEnd(backups.restore(backup, "partial: " + !lost.isEmpty()));
    }

    private void assertReadable() {
        assertEquals(START_OFFSET, topic.logStart());
        assertEquals(log.endOffset(), cluster.via(1).endOffset(NAME, 0));
        assertEquals(log.records, fetchAll(1, ""));
        assertEquals(log.records, fetchAll(1, "max_bytes: 1 isolation_level: ISOLATION_LEVEL_READ_COMMITTED"));
        assertEquals(log.records, fetchWithKafka());
        for (int id : cluster.running()) {
            assertEquals(log.records, subscribe(id));
        }
        assertEquals(
                log.records,
                timestamps(
                        call(SearchServiceGrpc.getSearchRecordsMethod(), "topic: 'events' ranges {}")
                                .getMatchesList()
                                .stream()
                                .map(SearchMatch::getRecord)
                                .toList()));
        for (long timestampMs : List.of(0L, 3_001L, 5_001L, 99_000L)) {
            assertEquals(
                    firstOffsetFrom(timestampMs),
                    cluster.via(1)
                            .listOffset(
                                    NAME, 0, ListOffsetsPartition.newBuilder().setTimestampMs(timestampMs)));
        }
        assertEquals(
                firstOffsetFrom(Collections.max(log.records.values())),
                cluster.via(1)
                        .listOffset(NAME, 0, ListOffsetsPartition.newBuilder().setMaxTimestamp(true)));
    }

    private long firstOffsetFrom(long timestampMs) {
        return log.records.entrySet().stream()
                .filter(record -> record.getValue() >= timestampMs)
                .mapToLong(Map.Entry::getKey)
                .findFirst()
                .orElse(-1);
    }

    private Map<Long, Long> fetchAll(int via, String fields) {
        List<Record> records = new ArrayList<>();
        for (long offset = START_OFFSET; offset < log.endOffset(); ) {
            FetchedData data = new TextCalls(cluster, via)
                    .untilAccepted(
                            FetchServiceGrpc.getFetchMethod(),
                            "%s max_wait_ms: 5000 partitions {%s offset: %d}".formatted(fields, TARGET, offset))
                    .getPartitions(0)
                    .getData();
            assertTrue(data.getNextOffset() > offset, "no progress at offset " + offset);
            records.addAll(data.getRecords().getRecordsList());
            offset = data.getNextOffset();
        }
        return timestamps(records);
    }

    /** Reads one batch at a time, and takes its position only from records and markers. */
    private Map<Long, Long> fetchWithKafka() {
        int leader = topic.leader();
        UUID id = topic.replica(leader).topicId();
        var wanted = new FetchRequestData.FetchPartition()
                .setFetchOffset(START_OFFSET)
                .setPartitionMaxBytes(1);
        var request = new FetchRequestData().setMinBytes(1).setMaxWaitMs(5_000);
        request.topics()
                .add(new FetchRequestData.FetchTopic()
                        .setTopicId(new Uuid(id.getMostSignificantBits(), id.getLeastSignificantBits()))
                        .setPartitions(List.of(wanted)));
        BlockingKafkaConnection connection = cluster.kafka(leader);
        Map<Long, Long> records = new TreeMap<>();
        for (long offset = START_OFFSET; offset < log.endOffset(); offset = wanted.fetchOffset()) {
            var response = (FetchResponseData) connection.call(request).orElseThrow();
            var fetched = (MemoryRecords)
                    response.responses().getFirst().partitions().getFirst().records();
            for (var batch : fetched.batches()) {
                for (var record : batch) {
                    wanted.setFetchOffset(record.offset() + 1);
                    if (!batch.isControlBatch()) {
                        records.put(record.offset(), record.timestamp());
                    }
                }
            }
            assertTrue(wanted.fetchOffset() > offset, "no progress at offset " + offset + ": " + response);
        }
        return records;
    }

    private Map<Long, Long> subscribe(int via) {
        List<Record> records = new ArrayList<>();
        var request = SubscribeRequest.newBuilder()
                .setTarget(BlockingClient.partition(NAME, 0))
                .setEarliest(true)
                .setUntilEnd(true)
                .build();
        CompletableFuture<List<Record>> ended = new CompletableFuture<>();
        FetchServiceGrpc.newStub(cluster.via(via).channel()).subscribe(request, new StreamObserver<>() {
            @Override
            public void onNext(SubscribeResponse response) {
                records.addAll(response.getData().getRecords().getRecordsList());
            }

            @Override
            public void onError(Throwable error) {
                ended.completeExceptionally(error);
            }

            @Override
            public void onCompleted() {
                ended.complete(records);
            }
        });
        cluster.await("the subscription ends", ended::isDone);
        return timestamps(ended.join());
    }

    /** Fails if an offset is repeated. */
    private static Map<Long, Long> timestamps(List<Record> records) {
        return records.stream().collect(Collectors.toMap(Record::getOffset, Record::getTimestampMs));
    }

    private <R> R call(MethodDescriptor<?, R> method, String text) {
        return TextCalls.of(cluster).untilAccepted(method, text);
    }
}
