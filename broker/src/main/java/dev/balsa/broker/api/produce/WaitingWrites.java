package dev.balsa.broker.api.produce;

import dev.balsa.broker.api.memory.ClientMemory;
import dev.balsa.broker.partition.produce.WritePipeline;
import java.util.ArrayDeque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.SequencedMap;
import java.util.function.Consumer;

/**
 * The writes that await admission to one event loop. Connections take turns, as do the topics of a connection and the
 * pipelines of a topic. The writes of a pipeline stay in order. The produce budget bounds the size. Not thread-safe.
 */
final class WaitingWrites {
    /** A turn takes several writes of a pipeline, since they then share one proposal and its messages. */
    private static final int TURN_COST = 16;

    record Key(ClientMemory.Shares connection, String topic, WritePipeline pipeline) {}

    /**
     * @param cost see {@link AdmissionQueue#cost}
     * @param start told whether the write has expired; must not block or throw
     */
    record Write(Key key, int cost, long expiryNanos, Consumer<Boolean> start) {
        boolean isExpired(long nowNanos) {
            return nowNanos - expiryNanos >= 0;
        }
    }

    private final SequencedMap<ClientMemory.Shares, SequencedMap<String, SequencedMap<WritePipeline, Queue<Write>>>>
            connections = new LinkedHashMap<>();
    private int size;

    int size() {
        return size;
    }

    void add(Write write) {
        Key key = write.key();
        connections
                .computeIfAbsent(key.connection(), _ -> new LinkedHashMap<>())
                .computeIfAbsent(key.topic(), _ -> new LinkedHashMap<>())
                .computeIfAbsent(key.pipeline(), _ -> new ArrayDeque<>(2))
                .add(write);
        size++;
    }

    boolean contains(Key key) {
        var topics = connections.get(key.connection());
        var pipelines = topics == null ? null : topics.get(key.topic());
        return pipelines != null && pipelines.containsKey(key.pipeline());
    }

    /** Moves the writes of the next turn to the list, and returns their cost. A write must be waiting. */
    int takeTurn(List<Write> taken) {
        var topics = connections.firstEntry().getValue();
        var pipelines = topics.firstEntry().getValue();
        Queue<Write> writes = pipelines.firstEntry().getValue();
        int cost = 0;
        while (cost < TURN_COST && !writes.isEmpty()) {
            cost += writes.element().cost();
            taken.add(writes.remove());
            size--;
        }
        endTurn(pipelines, writes.isEmpty());
        endTurn(topics, pipelines.isEmpty());
        endTurn(connections, topics.isEmpty());
        return cost;
    }

    private static <K, V> void endTurn(SequencedMap<K, V> turns, boolean isDone) {
        Map.Entry<K, V> first = turns.pollFirstEntry();
        if (!isDone) {
            turns.put(first.getKey(), first.getValue());
        }
    }

    /** Moves the expired writes at the front of each pipeline to the list. */
    void takeExpired(long nowNanos, List<Write> taken) {
        for (var topics : connections.values()) {
            for (var pipelines : topics.values()) {
                for (Queue<Write> writes : pipelines.values()) {
                    while (!writes.isEmpty() && writes.element().isExpired(nowNanos)) {
                        taken.add(writes.remove());
                        size--;
                    }
                }
                pipelines.values().removeIf(Queue::isEmpty);
            }
            topics.values().removeIf(Map::isEmpty);
        }
        connections.values().removeIf(Map::isEmpty);
    }
}
