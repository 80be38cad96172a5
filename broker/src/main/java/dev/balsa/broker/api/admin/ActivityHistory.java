package dev.balsa.broker.api.admin;

import dev.balsa.broker.api.admin.ActivitySample.Counters;
import dev.balsa.proto.v1.BrokerActivity;
import dev.balsa.proto.v1.GetActivityRequest;
import dev.balsa.proto.v1.GetActivityResponse;
import dev.balsa.proto.v1.Traffic;
import dev.balsa.raft.runtime.MonotonicClock;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.LongFunction;
import java.util.stream.LongStream;

/** Keeps one broker's figures of the last 15 minutes, in at most 2 MB. Uses no wall clock. Thread-safe. */
public final class ActivityHistory {
    /** The time between calls of {@link #record}. */
    public static final int INTERVAL_MS = 5_000;
    /** The most topics, and the most groups, with a series. A new one waits until that of another has expired. */
    static final int MAX_NAMES = 500;

    private static final long WATCH_MS = 30_000;

    private final int brokerId;
    private final MonotonicClock clock;
    private final long startNanos;
    private final Rates total = new Rates();
    private final Series fsyncMs = new Series();
    private final Map<String, Rates> topics = new HashMap<>();
    private final Map<String, Series> groups = new HashMap<>();
    private final Map<Integer, Series> replicaLag = new HashMap<>();
    private ActivitySample last = ActivitySample.INITIAL;
    private long lastMs;
    private long slot;
    private long watchedUntilMs;

    public ActivityHistory(int brokerId, MonotonicClock clock) {
        this.brokerId = brokerId;
        this.clock = clock;
        startNanos = clock.nanos();
    }

    /** Whether the history was read recently, which justifies figures that are costly to collect. */
    public synchronized boolean isWatched() {
        return uptimeMs() < watchedUntilMs;
    }

    /** Missed calls leave a gap, and a call within half an interval of the last is ignored. */
    public synchronized void record(ActivitySample sample) {
        long elapsedMs = uptimeMs() - lastMs;
        long slots = (elapsedMs + INTERVAL_MS / 2) / INTERVAL_MS;
        if (slots == 0) {
            return;
        }
        slot += slots;
        recordTraffic(sample.topics(), elapsedMs / 1e3);
        recordLag(sample);
        if (sample.fsyncs() > last.fsyncs()) {
            fsyncMs.put(slot, (sample.fsyncNanos() - last.fsyncNanos()) / 1e6 / (sample.fsyncs() - last.fsyncs()));
        }
        last = sample;
        lastMs += elapsedMs;
    }

    private void recordTraffic(Map<String, Counters> counters, double seconds) {
        topics.values().removeIf(rates -> rates.producedBytes.isExpired(slot));
        Counters sum = Counters.ZERO;
        for (Map.Entry<String, Counters> topic : counters.entrySet()) {
            Counters added = topic.getValue().since(last.topics().getOrDefault(topic.getKey(), Counters.ZERO));
            sum = sum.plus(added);
            if (!added.equals(Counters.ZERO) && hasRoom(topics, topic.getKey())) {
                topics.computeIfAbsent(topic.getKey(), _ -> new Rates()).put(added, seconds);
            }
        }
        total.put(sum, seconds);
    }

    private void recordLag(ActivitySample sample) {
        groups.values().removeIf(series -> series.isExpired(slot));
        sample.groupLagRecords().forEach((group, records) -> {
            if (hasRoom(groups, group)) {
                groups.computeIfAbsent(group, _ -> new Series()).put(slot, (double) records);
            }
        });
        sample.replicaLagEntries()
                .forEach((broker, entries) ->
                        replicaLag.computeIfAbsent(broker, _ -> new Series()).put(slot, (double) entries));
    }

    private static boolean hasRoom(Map<String, ?> series, String name) {
        return series.size() < MAX_NAMES || series.containsKey(name);
    }

    /**
     * Returns this broker's share of the response, unordered and without applying the limit.
     *
     * @param brokers those whose replica lag is reported; must include this one
     */
    synchronized GetActivityResponse read(GetActivityRequest query, Set<Integer> brokers, long nowMs) {
        watchedUntilMs = uptimeMs() + WATCH_MS;
        int samples = query.getSamples();
        GetActivityResponse.Builder response = GetActivityResponse.newBuilder()
                .setEndTimeMs(nowMs - (uptimeMs() - lastMs))
                .setTraffic(total.read(samples));
        for (int id : brokers) {
            BrokerActivity.Builder broker = response.addBrokersBuilder()
                    .setBrokerId(id)
                    .addAllReplicaLagEntries(valuesOrZero(replicaLag.getOrDefault(id, new Series()), samples));
            if (id == brokerId) {
                broker.setUptimeMs(uptimeMs())
                        .setDiskAvailableBytes(last.diskAvailableBytes())
                        .setTraffic(response.getTraffic())
                        .addAllFsyncMs(values(fsyncMs::get, samples));
            }
        }
        topics.forEach((name, rates) -> {
            if (query.getTopic().isEmpty() || query.getTopic().equals(name)) {
                response.addTopicsBuilder().setTopic(name).setTraffic(rates.read(samples));
            }
        });
        groups.forEach((name, lag) -> {
            if (query.getGroup().isEmpty() || query.getGroup().equals(name)) {
                response.addGroupsBuilder().setGroup(name).addAllLagRecords(values(lag::get, samples));
            }
        });
        return response.build();
    }

    /** For figures that a sample omits when they are zero. */
    private List<Float> valuesOrZero(Series series, int samples) {
        return values(at -> total.producedBytes.get(at) < 0 ? Series.UNKNOWN : Math.max(0, series.get(at)), samples);
    }

    private List<Float> values(LongFunction<Float> bySlot, int samples) {
        return LongStream.rangeClosed(slot - samples + 1, slot).mapToObj(bySlot).toList();
    }

    private long uptimeMs() {
        return TimeUnit.NANOSECONDS.toMillis(clock.nanos() - startNanos);
    }

    private final class Rates {
        final Series producedRecords = new Series();
        final Series producedBytes = new Series();
        final Series fetchedRecords = new Series();
        final Series fetchedBytes = new Series();

        void put(Counters added, double seconds) {
            producedRecords.put(slot, added.producedRecords() / seconds);
            producedBytes.put(slot, added.producedBytes() / seconds);
            fetchedRecords.put(slot, added.fetchedRecords() / seconds);
            fetchedBytes.put(slot, added.fetchedBytes() / seconds);
        }

        Traffic read(int samples) {
            return Traffic.newBuilder()
                    .addAllProducedRecords(valuesOrZero(producedRecords, samples))
                    .addAllProducedBytes(valuesOrZero(producedBytes, samples))
                    .addAllFetchedRecords(valuesOrZero(fetchedRecords, samples))
                    .addAllFetchedBytes(valuesOrZero(fetchedBytes, samples))
                    .build();
        }
    }
}
