package dev.balsa.broker.api.admin;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.proto.v1.GetActivityRequest;
import dev.balsa.proto.v1.GetActivityResponse;
import dev.balsa.proto.v1.TopicActivity;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ActivityHistoryTest {
    private long nowMs;
    private final ActivityHistory history = new ActivityHistory(1, () -> TimeUnit.MILLISECONDS.toNanos(nowMs));

    private void record(int intervals, Map<String, Long> records) {
        nowMs += (long) intervals * ActivityHistory.INTERVAL_MS;
        Map<String, ActivitySample.Counters> topics = new HashMap<>();
        records.forEach((topic, count) -> topics.put(topic, new ActivitySample.Counters(count, 10 * count, 0, 0)));
        history.record(new ActivitySample(topics, records, Map.of(3, 7L), 0, 0, 1));
    }

    private GetActivityResponse read(int samples) {
        return history.read(GetActivityRequest.newBuilder().setSamples(samples).build(), Set.of(1, 3), nowMs);
    }

    @Test
    void ratesSurviveStallsAndRecreatedTopics() {
        record(1, Map.of("t", 50L));
        record(1, Map.of("t", 50L));
        record(2, Map.of("t", 70L));
        record(0, Map.of("t", 90L));
        record(1, Map.of("t", 5L));
        assertEquals(
                List.of(-1f, 10f, 0f, -1f, 2f, 1f),
                read(6).getTopics(0).getTraffic().getProducedRecordsList());
    }

    @Test
    void gapHidesTheValuesOfAnEarlierLap() {
        record(1, Map.of("t", 50L));
        record(Series.LENGTH + 1, Map.of("t", 50L));
        assertEquals(List.of(-1f, 0f), read(2).getTraffic().getProducedRecordsList());
    }

    @Test
    void namesAreBoundedAndExpire() {
        record(1, IntStream.range(0, 2_000).boxed().collect(Collectors.toMap(i -> "t" + i, _ -> 5L)));
        assertEquals(ActivityHistory.MAX_NAMES, read(1).getTopicsCount());
        assertEquals(ActivityHistory.MAX_NAMES, read(1).getGroupsCount());
        assertEquals(2_000, read(1).getTraffic().getProducedRecords(0));
        assertTrue(read(Series.LENGTH).getSerializedSize() < 2 << 20);
        assertTrue(history.isWatched());

        record(Series.LENGTH, Map.of("new", 5L));
        assertFalse(history.isWatched());
        assertEquals(1, read(1).getTopicsCount());
        assertEquals(1, read(1).getGroupsCount());
    }

    @Test
    void totalsAddTrafficButCountAGroupOnce() {
        record(1, Map.of("a", 5L, "b", 50L));
        ActivityTotals totals = new ActivityTotals(2);
        totals.add(1, read(2));
        totals.add(3, ActivityTotals.failed(3, "down"));
        totals.add(2, read(2));
        GetActivityResponse sum = totals.toResponse(0, 1);
        assertEquals(List.of(-1f, 22f), sum.getTraffic().getProducedRecordsList());
        assertEquals(
                List.of("b"),
                sum.getTopicsList().stream().map(TopicActivity::getTopic).toList());
        assertEquals(List.of(-1f, 50f), sum.getGroups(0).getLagRecordsList());
        assertEquals("down", sum.getBrokersList().getLast().getError());
        assertEquals(List.of(-1f, 14f), sum.getBrokersList().getLast().getReplicaLagEntriesList());
    }
}
