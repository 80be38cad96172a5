package dev.balsa.chaos.workload;

import dev.balsa.chaos.coverage.Coverage;
import dev.balsa.chaos.coverage.MigrationInvariant;
import dev.balsa.chaos.workload.SiteSnapshot.Reading;
import dev.balsa.client.TopicPartition;
import dev.balsa.mirror.MirrorException;
import dev.balsa.mirror.Source;
import dev.balsa.proto.v1.AckLevel;
import dev.balsa.proto.v1.CommitOffsetsRequest;
import dev.balsa.proto.v1.OffsetServiceGrpc;
import dev.balsa.proto.v1.ProduceRequest;
import dev.balsa.proto.v1.ProduceServiceGrpc;
import dev.balsa.simulation.engine.Randomness;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The producers and consumers of one topic of a migration. They act only when the operator's task lets them. */
final class Application {
    static final String PREFIX = "shop-";
    static final List<String> TOPICS = List.of("shop-orders", "shop-payments", "logs", "shop-returns");

    /** Reads two topics, which may move at different times. */
    private static final String SHARED_GROUP = "audit";

    static final List<String> GROUPS = Stream.concat(
                    TOPICS.stream().map(Application::ownGroup), Stream.of(SHARED_GROUP))
            .toList();

    private record Commit(String topicId, Reading reading, long offset) {}

    final String topic;
    final List<String> groups;
    Site producerSite;
    Site consumerSite;
    boolean produces = true;
    boolean consumes = true;

    private final Randomness random;
    private final Coverage coverage;
    private final List<LongTransactions> jobs = new ArrayList<>();

    /** On any site, in order. */
    private final List<Commit> acknowledged = new ArrayList<>();

    /** The positions from which a consumer has continued. */
    private final Set<Commit> resumed = new HashSet<>();

    private int records;

    Application(String topic, Site site, Randomness random, Coverage coverage) {
        this.topic = topic;
        this.groups = topic.endsWith("orders") || topic.equals("logs")
                ? List.of(ownGroup(topic), SHARED_GROUP)
                : List.of(ownGroup(topic));
        this.producerSite = site;
        this.consumerSite = site;
        this.random = random;
        this.coverage = coverage;
    }

    private static String ownGroup(String topic) {
        return topic + "-readers";
    }

    void step() {
        jobs.forEach(LongTransactions::step);
        if (produces && random.chance(0.5)) {
            produce(producerSite);
        } else if (consumes) {
            consume(new Reading(random.pick(groups), partition(consumerSite)));
        }
    }

    TopicPartition partition(Site site) {
        return new TopicPartition(topic, random.between(0, site.partitions(topic) - 1));
    }

    /** Tries once. The checks rely on what the clusters contain, not on what was acknowledged. */
    void produce(Site site) {
        var request = ProduceRequest.newBuilder().setAcks(AckLevel.ACK_LEVEL_QUORUM);
        var write = request.addWritesBuilder().setTarget(RawProduce.wire(partition(site)));
        write.getRecordsBuilder().addRecords(ModelLog.record(null, site + "-" + records++));
        try {
            var _ = site.client.call(ProduceServiceGrpc.getProduceMethod(), request.build());
        } catch (MirrorException e) {
            site.client.caller().log("a record of " + topic + " has failed: " + e.getMessage());
        }
    }

    private void consume(Reading reading) {
        Site site = consumerSite;
        try {
            String topicId =
                    Objects.requireNonNull(site.client.topics().get(topic)).id();
            Source.Position position = site.client.positions(reading.group()).get(reading.partition());
            Source.Bounds bounds = SiteSnapshot.all(site.client.bounds(List.of(reading.partition())))
                    .firstEntry()
                    .getValue();
            checkKept(site, topicId, reading, position);
            long from = position == null ? -1 : position.offset();
            long to = Math.min(bounds.stableOffset(), Math.max(from, bounds.startOffset()) + random.between(1, 4));
            if (to <= Math.max(from, 0)) {
                return;
            }
            // With the condition, no import can come between the position and this commit.
            var request = CommitOffsetsRequest.newBuilder().setGroup(reading.group());
            request.addOffsetsBuilder()
                    .setTarget(RawProduce.wire(reading.partition()))
                    .setOffset(to)
                    .setMetadata(topicId)
                    .setExpectedOffset(from);
            resumed.add(new Commit(topicId, reading, from));
            if (!site.client
                    .call(OffsetServiceGrpc.getCommitOffsetsMethod(), request.build())
                    .getOffsets(0)
                    .hasError()) {
                acknowledged.add(new Commit(topicId, reading, to));
            }
        } catch (MirrorException e) {
            site.client.caller().log(reading + " has failed: " + e.getMessage());
        }
    }

    /** Checks that nothing has replaced what the consumers have committed in this cluster. */
    void checkKept(Site site, SiteSnapshot snapshot) {
        for (TopicPartition partition : snapshot.partitions(topic)) {
            for (String group : groups) {
                var reading = new Reading(group, partition);
                checkKept(
                        site,
                        snapshot.topicId(topic),
                        reading,
                        snapshot.positions().get(reading));
            }
        }
    }

    private void checkKept(Site site, String topicId, Reading reading, Source.@Nullable Position position) {
        acknowledged.reversed().stream()
                .filter(commit ->
                        commit.topicId().equals(topicId) && commit.reading().equals(reading))
                .findFirst()
                .ifPresent(last -> MigrationInvariant.MOVED_CONSUMER.require(
                        coverage,
                        position != null && position.metadata().equals(topicId) && position.offset() >= last.offset(),
                        () -> site + " has " + position + " after the consumer's " + last));
    }

    /** Whether a consumer in this cluster has continued from this offset. */
    boolean hasResumed(SiteSnapshot site, Reading reading, long offset) {
        return resumed.contains(new Commit(site.topicId(topic), reading, offset));
    }

    /** Whether a consumer of the group may have committed on this cluster's topic. */
    boolean hasMoved(SiteSnapshot site, String group) {
        return resumed.stream()
                .anyMatch(one -> one.topicId().equals(site.topicId(topic))
                        && one.reading().group().equals(group));
    }

    boolean hasTransactions() {
        return !jobs.isEmpty();
    }

    /** Starts two jobs that are half a transaction apart, so that the first partition always has an open one. */
    void startTransactions() {
        if (produces && jobs.isEmpty()) {
            for (int halves = 1; halves <= 2; halves++) {
                jobs.add(new LongTransactions(
                        producerSite, new TopicPartition(topic, 0), halves * LongTransactions.LENGTH_MS / 2, random));
            }
        }
    }

    void stopProducers() {
        jobs.forEach(LongTransactions::end);
        jobs.clear();
        produces = false;
    }

    void stop() {
        stopProducers();
        consumes = false;
    }

    /** Runs the clients on these sites. */
    void start(Site producers, Site consumers) {
        if (producers != producerSite) {
            stopProducers();
        }
        producers.client.caller().log(topic + " is written on " + producers + " and read on " + consumers);
        producerSite = producers;
        consumerSite = consumers;
        produces = true;
        consumes = true;
    }
}
