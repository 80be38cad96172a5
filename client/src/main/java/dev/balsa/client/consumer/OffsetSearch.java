package dev.balsa.client.consumer;

import dev.balsa.client.BalsaException;
import dev.balsa.client.ClientTimeoutException;
import dev.balsa.client.TopicPartition;
import dev.balsa.client.net.BrokerFailure;
import dev.balsa.client.net.Timeouts;
import dev.balsa.client.net.TopicNames;
import dev.balsa.proto.v1.ListedOffset;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Blocking lookups of start, end and timestamp offsets. The partitions need not be assigned. */
final class OffsetSearch {
    private final ConsumerContext context;
    private final OffsetLookups lookups;
    private final ConsumerEventLoop loop;

    OffsetSearch(ConsumerContext context, OffsetLookups lookups, ConsumerEventLoop loop) {
        this.context = context;
        this.lookups = lookups;
        this.loop = loop;
    }

    /** Returns the start or end offset of each partition. */
    Map<TopicPartition, Long> findOffsets(Collection<TopicPartition> partitions, OffsetQuery query, Duration timeout) {
        Map<TopicPartition, OffsetQuery> queries = new HashMap<>();
        partitions.forEach(partition -> queries.put(partition, query));
        Map<TopicPartition, Long> offsets = new HashMap<>();
        find(queries, timeout).forEach((partition, found) -> offsets.put(partition, found.getOffset()));
        return offsets;
    }

    /** @throws ClientTimeoutException if any lookup times out */
    private Map<TopicPartition, ListedOffset> find(Map<TopicPartition, OffsetQuery> queries, Duration timeout) {
        Map<TopicPartition, ListedOffset> found = new HashMap<>();
        AtomicReference<@Nullable BalsaException> failure = new AtomicReference<>();
        Map<TopicPartition, OffsetLookups.Receiver> receivers = new LinkedHashMap<>();
        Set<String> topics = topics(queries.keySet());
        topics.forEach(TopicNames::check);
        loop.trackTopics(topics);
        try {
            queries.forEach((partition, query) -> {
                OffsetLookups.Receiver receiver = collecting(partition, found, failure);
                receivers.put(partition, receiver);
                lookups.start(partition, "", query, receiver);
            });
            boolean all = loop.await(timeout, () -> {
                BalsaException failed = failure.get();
                if (failed != null) {
                    throw failed;
                }
                return found.size() == receivers.size();
            });
            if (!all) {
                throw timedOut("offsets of " + queries.keySet(), timeout);
            }
            return found;
        } finally {
            receivers.values().forEach(lookups::cancel);
            loop.untrackTopics(topics);
        }
    }

    private static Set<String> topics(Set<TopicPartition> partitions) {
        return partitions.stream().map(TopicPartition::topic).collect(Collectors.toSet());
    }

    private static OffsetLookups.Receiver collecting(
            TopicPartition partition,
            Map<TopicPartition, ListedOffset> found,
            AtomicReference<@Nullable BalsaException> failure) {
        return new OffsetLookups.Receiver() {
            @Override
            public void onOffset(ListedOffset offset) {
                found.put(partition, offset);
            }

            @Override
            public void onFailure(BalsaException cause) {
                failure.set(cause);
            }
        };
    }

    /** Returns each partition's first record at or after the timestamp, or null. */
    Map<TopicPartition, @Nullable OffsetAndTimestamp> findTimes(Map<TopicPartition, Long> timesMs, Duration timeout) {
        Map<TopicPartition, OffsetQuery> queries = new HashMap<>();
        timesMs.forEach((partition, timeMs) -> {
            if (timeMs < 0) {
                throw new IllegalArgumentException("the time " + timeMs + " for " + partition + " is negative");
            }
            queries.put(partition, new OffsetQuery.Timestamp(timeMs));
        });
        Map<TopicPartition, @Nullable OffsetAndTimestamp> records = new HashMap<>();
        find(queries, timeout).forEach((partition, found) -> records.put(partition, record(found)));
        return records;
    }

    private static @Nullable OffsetAndTimestamp record(ListedOffset found) {
        return found.getOffset() < 0
                ? null
                : new OffsetAndTimestamp(
                        found.getOffset(),
                        found.hasTimestampMs() ? found.getTimestampMs() : ConsumerRecord.NO_TIMESTAMP,
                        found.hasLeaderEpoch() ? Optional.of(found.getLeaderEpoch()) : Optional.empty());
    }

    ClientTimeoutException timedOut(String description, Duration timeout) {
        BrokerFailure failure =
                context.refresher().lastFailure() != null ? context.refresher().lastFailure() : lookups.lastFailure();
        return new ClientTimeoutException(
                description + " could not be found within " + Timeouts.toMillis(timeout) + " ms"
                        + (failure == null
                                ? "; is there such a topic?"
                                : "; last failure: " + failure.reasonName() + ", " + failure.message()),
                true);
    }
}
