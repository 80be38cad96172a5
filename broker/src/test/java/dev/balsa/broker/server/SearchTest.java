package dev.balsa.broker.server;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.client.BalsaException;
import dev.balsa.client.Header;
import dev.balsa.client.IsolationLevel;
import dev.balsa.client.TopicPartition;
import dev.balsa.client.admin.NewTopic;
import dev.balsa.client.admin.RecordSearch;
import dev.balsa.client.admin.RecordSearch.Filter;
import dev.balsa.client.admin.RecordSearch.Match;
import dev.balsa.client.producer.BalsaProducer;
import dev.balsa.client.producer.ProducerRecord;
import dev.balsa.client.serialization.StringSerializer;
import dev.balsa.proto.v1.SearchRange;
import dev.balsa.proto.v1.SearchRecordsRequest;
import dev.balsa.proto.v1.SearchServiceGrpc;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Record {@code i} has the timestamp {@code 1000 + i}, and the offset {@code i / 3} in partition {@code i % 3}. */
@Tag("full")
class SearchTest extends RecoveryFixture {
    private static final String TOPIC = "events";
    private static final int RECORDS = 600;

    @TempDir
    private Path directory;

    @BeforeEach
    void fillTopic() throws Exception {
        connect(new LocalBrokers(directory, 3, 3), 1, 2, 3);
        start(1, 2, 3);
        awaitHealthy();
        BrokerCalls.awaitReady(brokers);
        admin.createTopic(new NewTopic(TOPIC, 3, 3));
        try (var producer = producer("compression.type", "lz4")) {
            for (int i = 0; i < RECORDS; i++) {
                var _ = producer.send(new ProducerRecord<>(
                        TOPIC,
                        i % 3,
                        1000L + i,
                        "key-" + i,
                        "Value <" + i + ">",
                        List.of(new Header("trace", ("t" + i + ";").getBytes(UTF_8)))));
            }
        }
    }

    @Test
    void appliesEveryCondition() throws Exception {
        assertEquals(List.of(5), find(new Filter("key-5".getBytes(UTF_8), "", false, null, null)));
        assertEquals(List.of(), find(new Filter("key-5".getBytes(UTF_8), "<6>", false, null, null)));
        assertEquals(List.of(599), find(text("y-599")));
        assertEquals(List.of(7), find(text("t7;")));
        assertEquals(List.of(), find(text("value <0>")));
        assertEquals(List.of(0), find(new Filter(null, "vALUE <0>", true, null, null)));
        assertEquals(
                List.of(100, 101),
                find(new Filter(null, "", false, Instant.ofEpochMilli(1100), Instant.ofEpochMilli(1101))));
        assertEquals(List.of(), find(new Filter(null, "", false, Instant.ofEpochMilli(1600), null)));

        var beyondTheEnd = SearchRecordsRequest.newBuilder()
                .setTopic(TOPIC)
                .addRanges(SearchRange.newBuilder()
                        .setPartition(0)
                        .setStartOffset(200)
                        .setEndOffset(999))
                .addRanges(SearchRange.newBuilder()
                        .setPartition(1)
                        .setStartOffset(500)
                        .setEndOffset(999));
        var stub = SearchServiceGrpc.newBlockingStub(brokers.channel(1));
        await().until(() -> stub.searchRecords(beyondTheEnd.build()).getRemainingCount() == 0);

        try (var producer = producer("transactional.id", "search")) {
            producer.initTransactions();
            producer.beginTransaction();
            producer.send(new ProducerRecord<>(TOPIC, 0, null, "€".repeat(1000) + "aborted"))
                    .get();
            assertEquals(List.of(), rest(admin.search(TOPIC, text("aborted"), IsolationLevel.READ_COMMITTED)));
            producer.abortTransaction();
        }
        assertEquals(List.of(), rest(admin.search(TOPIC, text("aborted"), IsolationLevel.READ_COMMITTED)));
        Match large = rest(search(text("aborted"))).getFirst();
        assertTrue(large.truncated());
        assertEquals("€".repeat(341), new String(large.value(), UTF_8));
    }

    @Test
    void continuesAcrossFailoverAndRetentionButNotIntoANewTopic() {
        RecordSearch search = search(text("trace"));
        List<Match> matches = new ArrayList<>(search.next(10));
        kill(1);
        matches.addAll(rest(search));
        assertEquals(IntStream.range(0, RECORDS).boxed().toList(), numbers(matches));
        assertEquals(RECORDS, search.scannedOffsets());

        RecordSearch overtaken = search(text(""));
        overtaken.next(3);
        IntStream.range(0, 3).forEach(partition -> admin.deleteRecords(new TopicPartition(TOPIC, partition), 199));
        assertEquals(List.of(597, 598, 599), numbers(rest(overtaken)));

        RecordSearch outlived = search(text(""));
        outlived.next(1);
        admin.deleteTopic(TOPIC);
        admin.createTopic(new NewTopic(TOPIC, 3, 2));
        assertEquals(
                "UNKNOWN_TOPIC",
                assertThrows(BalsaException.class, () -> rest(outlived)).reason());
    }

    @Test
    void aStepForOneMatchReachesEveryLeader() {
        RecordSearch search = search(new Filter(null, "", false, null, Instant.ofEpochMilli(1005)));
        List<Match> matches = new ArrayList<>();
        while (!search.isComplete()) {
            List<Match> step = search.next(1);
            assertTrue(step.size() <= 1);
            matches.addAll(step);
        }
        assertEquals(List.of(0, 1, 2, 3, 4, 5), numbers(matches));
        assertEquals(RECORDS, search.scannedOffsets());

        kill(2);
        kill(3);
        var request = SearchRecordsRequest.newBuilder()
                .setTopic(TOPIC)
                .setMaxMatches(1)
                .build();
        List<SearchRange> remaining = SearchServiceGrpc.newBlockingStub(brokers.channel(1))
                .searchRecords(request)
                .getRemainingList();
        assertEquals(3, remaining.stream().filter(SearchRange::hasError).count(), remaining::toString);
    }

    private BalsaProducer<String, String> producer(String option, String value) {
        return new BalsaProducer<>(
                Map.of("bootstrap.servers", "127.0.0.1:" + brokers.clientPort(1), option, value),
                new StringSerializer(),
                new StringSerializer());
    }

    private static Filter text(String text) {
        return new Filter(null, text, false, null, null);
    }

    private RecordSearch search(Filter filter) {
        return admin.search(TOPIC, filter, IsolationLevel.READ_UNCOMMITTED);
    }

    private List<Integer> find(Filter filter) {
        return numbers(rest(search(filter)));
    }

    private static List<Match> rest(RecordSearch search) {
        List<Match> matches = new ArrayList<>();
        while (!search.isComplete()) {
            List<Match> step = search.next(7);
            assertTrue(step.size() <= 7);
            matches.addAll(step);
        }
        return matches;
    }

    private static List<Integer> numbers(List<Match> matches) {
        return matches.stream()
                .map(match -> (int) match.offset() * 3 + match.partition())
                .sorted()
                .toList();
    }
}
