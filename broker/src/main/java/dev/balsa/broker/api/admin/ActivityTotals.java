package dev.balsa.broker.api.admin;

import dev.balsa.proto.v1.BrokerActivity;
import dev.balsa.proto.v1.GetActivityResponse;
import dev.balsa.proto.v1.Traffic;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BinaryOperator;
import java.util.function.ToDoubleFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Adds up the histories of several brokers. Series are aligned by age, so wrong clocks do not shift them. */
final class ActivityTotals {
    private final List<Float> unknown;
    private final Map<Integer, BrokerActivity> brokers = new TreeMap<>();
    private final Map<Integer, List<Float>> replicaLag = new HashMap<>();
    private final Map<String, Traffic> topics = new TreeMap<>();
    private final Map<String, List<Float>> groups = new TreeMap<>();
    private Traffic traffic = Traffic.getDefaultInstance();

    ActivityTotals(int samples) {
        unknown = Collections.nCopies(samples, Series.UNKNOWN);
    }

    void add(int brokerId, GetActivityResponse share) {
        traffic = sum(traffic, share.getTraffic());
        for (BrokerActivity broker : share.getBrokersList()) {
            if (broker.getBrokerId() == brokerId) {
                brokers.put(brokerId, broker);
            } else {
                brokers.putIfAbsent(
                        broker.getBrokerId(),
                        failed(broker.getBrokerId(), "it was not asked").getBrokers(0));
            }
            replicaLag.put(
                    broker.getBrokerId(),
                    sum(replicaLag.getOrDefault(broker.getBrokerId(), unknown), broker.getReplicaLagEntriesList()));
        }
        share.getTopicsList().forEach(topic -> topics.merge(topic.getTopic(), topic.getTraffic(), this::sum));
        // Around a change of coordinator, two brokers report the same lag.
        share.getGroupsList()
                .forEach(group ->
                        groups.merge(group.getGroup(), group.getLagRecordsList(), (a, b) -> combine(a, b, Math::max)));
    }

    /** Returns the share of a broker that has no history. */
    static GetActivityResponse failed(int brokerId, String error) {
        return GetActivityResponse.newBuilder()
                .addBrokers(BrokerActivity.newBuilder()
                        .setBrokerId(brokerId)
                        .setError(error)
                        .setDiskAvailableBytes(-1))
                .build();
    }

    GetActivityResponse toResponse(long endTimeMs, int limit) {
        GetActivityResponse.Builder response = GetActivityResponse.newBuilder()
                .setEndTimeMs(endTimeMs)
                .setIntervalMs(ActivityHistory.INTERVAL_MS)
                .setTraffic(traffic);
        brokers.forEach((id, broker) -> response.addBrokers(broker.toBuilder()
                .clearReplicaLagEntries()
                .addAllReplicaLagEntries(replicaLag.getOrDefault(id, unknown))));
        largest(topics, ActivityTotals::bytes, limit)
                .filter(topic -> bytes(topic.getValue()) > 0)
                .forEach(topic ->
                        response.addTopicsBuilder().setTopic(topic.getKey()).setTraffic(topic.getValue()));
        largest(groups, List::getLast, limit)
                .forEach(group ->
                        response.addGroupsBuilder().setGroup(group.getKey()).addAllLagRecords(group.getValue()));
        return response.build();
    }

    private static <T> Stream<Map.Entry<String, T>> largest(
            Map<String, T> byName, ToDoubleFunction<T> weight, int limit) {
        return byName.entrySet().stream()
                .map(entry -> Map.entry(entry, -weight.applyAsDouble(entry.getValue())))
                .sorted(Map.Entry.comparingByValue())
                .limit(limit)
                .map(Map.Entry::getKey);
    }

    private static double bytes(Traffic rates) {
        return Stream.concat(rates.getProducedBytesList().stream(), rates.getFetchedBytesList().stream())
                .mapToDouble(rate -> Math.max(0, rate))
                .sum();
    }

    private Traffic sum(Traffic a, Traffic b) {
        return Traffic.newBuilder()
                .addAllProducedRecords(sum(a.getProducedRecordsList(), b.getProducedRecordsList()))
                .addAllProducedBytes(sum(a.getProducedBytesList(), b.getProducedBytesList()))
                .addAllFetchedRecords(sum(a.getFetchedRecordsList(), b.getFetchedRecordsList()))
                .addAllFetchedBytes(sum(a.getFetchedBytesList(), b.getFetchedBytesList()))
                .build();
    }

    private List<Float> sum(List<Float> a, List<Float> b) {
        return combine(a, b, (x, y) -> x < 0 || y < 0 ? Math.max(x, y) : x + y);
    }

    private List<Float> combine(List<Float> a, List<Float> b, BinaryOperator<Float> operator) {
        return IntStream.range(0, unknown.size())
                .mapToObj(i -> operator.apply(value(a, i), value(b, i)))
                .toList();
    }

    private static float value(List<Float> series, int index) {
        return index < series.size() ? series.get(index) : Series.UNKNOWN;
    }
}
