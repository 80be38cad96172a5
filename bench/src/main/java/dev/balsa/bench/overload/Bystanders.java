package dev.balsa.bench.overload;

import dev.balsa.bench.cluster.Client;
import dev.balsa.bench.cluster.LogCluster;
import dev.balsa.bench.cluster.ProbeLoad;
import dev.balsa.bench.runner.Await;
import dev.balsa.bench.runner.Trial;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.HdrHistogram.Histogram;
import org.HdrHistogram.Recorder;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;

/** The light clients beside a flood: a producer of a quiet topic, a group that reads it, and a health monitor. */
final class Bystanders implements AutoCloseable {
    private static final String TOPIC = "quiet";

    /** Also the number of partitions, so that every member has one to lose. */
    private static final int MEMBERS = 3;

    private static final Duration WRITE_INTERVAL = Duration.ofMillis(150);
    private static final Duration CALL_INTERVAL = Duration.ofMillis(500);

    /** In nanoseconds. A failed commit or health check counts with the time until its failure. */
    record Latencies(Histogram writes, Histogram commits, Histogram health) {}

    private final ProbeLoad writes;
    private final Recorder commits = new Recorder(3);
    private final Recorder health = new Recorder(3);
    private final AtomicInteger assignedMembers = new AtomicInteger();
    private final AtomicLong lostMembers = new AtomicLong();
    private final AtomicLong failedCalls = new AtomicLong();
    private final List<Thread> threads = new ArrayList<>();
    private volatile boolean isClosed;

    /** @param client the producer's library; the consumers are always Kafka's */
    Bystanders(LogCluster cluster, Client client) throws Exception {
        cluster.createTopic(TOPIC, MEMBERS, Map.of());
        writes = ProbeLoad.paced(client.producer(cluster.clientOptions(client)), TOPIC, MEMBERS, WRITE_INTERVAL);
        Thread.Builder builder = Thread.ofPlatform().name("bystander-", 0).daemon();
        threads.add(builder.start(() -> repeat(() -> time(health, cluster::describe))));
        for (int member = 0; member < MEMBERS; member++) {
            threads.add(builder.start(() -> consume(cluster.clientOptions(Client.KAFKA))));
        }
    }

    void awaitGroup() {
        Await.untilRemote("a partition for every member", () -> assignedMembers.get() == MEMBERS);
    }

    private void consume(Map<String, String> connection) {
        Map<String, Object> options = new HashMap<>(connection);
        options.putAll(Map.of("group.id", TOPIC, "enable.auto.commit", "false", "session.timeout.ms", "10000"));
        var consumer = new KafkaConsumer<>(options, new ByteArrayDeserializer(), new ByteArrayDeserializer());
        try {
            consumer.subscribe(List.of(TOPIC), new Membership());
            repeat(() -> {
                // A commit without a position would send no request.
                if (!consumer.poll(CALL_INTERVAL).isEmpty()) {
                    time(commits, consumer::commitSync);
                }
            });
        } finally {
            consumer.close(CloseOptions.timeout(CALL_INTERVAL));
        }
    }

    private void repeat(Trial.Step call) {
        while (!isClosed) {
            try {
                call.run();
            } catch (Exception e) {
                if (!isClosed && failedCalls.getAndIncrement() == 0) {
                    System.err.println("The first call to fail: " + e);
                }
            }
            LockSupport.parkNanos(CALL_INTERVAL.toNanos());
        }
    }

    private static void time(Recorder recorder, Trial.Step call) throws Exception {
        long startNanos = System.nanoTime();
        try {
            call.run();
        } finally {
            recorder.recordValue(System.nanoTime() - startNanos);
        }
    }

    /** Returns those of the calls that have ended since the last call of this method. */
    Latencies takeLatencies() {
        return new Latencies(writes.takeLatencies(), commits.getIntervalHistogram(), health.getIntervalHistogram());
    }

    /** Returns how often a member has learned that the coordinator removed it. */
    long lostMembers() {
        return lostMembers.get();
    }

    long failures() {
        return failedCalls.get() + writes.failures();
    }

    @Override
    public void close() {
        isClosed = true;
        writes.close();
        // A call that is still blocked then times out by itself.
        long startNanos = System.nanoTime();
        Await.until(
                "the last calls",
                () -> threads.stream().noneMatch(Thread::isAlive) || Await.secondsSince(startNanos) > 5);
    }

    /** Follows the assignment of one member. */
    private final class Membership implements ConsumerRebalanceListener {
        private boolean hasBeenAssigned;

        @Override
        public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
            if (!hasBeenAssigned && !partitions.isEmpty()) {
                hasBeenAssigned = true;
                assignedMembers.incrementAndGet();
            }
        }

        @Override
        public void onPartitionsRevoked(Collection<TopicPartition> partitions) {}

        @Override
        public void onPartitionsLost(Collection<TopicPartition> partitions) {
            lostMembers.incrementAndGet();
        }
    }
}
