package dev.balsa.client.producer;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;

/** Linger and backoff timers of partitions. Confined to the sender thread. */
final class SenderTimers {
    private record Timer(long atMs, PartitionSender partition) {}

    private final PriorityQueue<Timer> timers = new PriorityQueue<>(Comparator.comparingLong(Timer::atMs));

    /** Partitions only add a timer that precedes their current one, which keeps the queue small. */
    void set(PartitionSender partition, long atMs) {
        timers.add(new Timer(atMs, partition));
    }

    /** Removes the expired timers and returns their partitions. */
    List<PartitionSender> due(long nowMs) {
        List<PartitionSender> due = new ArrayList<>();
        for (Timer first = timers.peek(); first != null && first.atMs() <= nowMs; first = timers.peek()) {
            timers.poll();
            first.partition().onTimer(first.atMs());
            due.add(first.partition());
        }
        return due;
    }

    long nextMs() {
        Timer first = timers.peek();
        return first == null ? Long.MAX_VALUE : first.atMs();
    }
}
