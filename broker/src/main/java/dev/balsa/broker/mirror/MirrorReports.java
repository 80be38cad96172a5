package dev.balsa.broker.mirror;

import com.google.protobuf.UnknownFieldSet;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataSource;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.broker.metadata.TopicImage;
import dev.balsa.proto.v1.MirrorPartition;
import dev.balsa.proto.v1.MirrorReport;
import dev.balsa.proto.v1.MirrorState;
import dev.balsa.raft.runtime.MonotonicClock;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/**
 * The latest report of each mirror topic. Reports change every few seconds, so they are not in the metadata log. Their
 * memory grows only with the partitions of mirror topics. Thread-safe.
 */
public final class MirrorReports {
    /** A mirror whose report is this old counts as not running. */
    static final long STALE_MS = 30_000;

    private static final int MAX_TEXT_CHARS = 1_000;
    private static final int MIN_TEXT_CHARS = 100;
    private static final int DETAILS_PER_STATE = 4;
    private static final int MAX_TALLIES = 8;

    /** Divided by the number of mirror topics, it limits the length of each text. */
    private static final int SHARED_TEXT_CHARS = 200_000;

    /**
     * A topic that is or was a mirror.
     *
     * @param report has no partitions if none was received
     * @param ageMs without a report, the time since this broker learned of the mirror
     */
    record Status(TopicImage topic, MirrorReport report, long ageMs) {
        boolean hasReport() {
            return report.getPartitionsCount() > 0;
        }

        boolean isStale() {
            return ageMs >= STALE_MS;
        }

        /** Empty unless a comparison with the source has found different records. */
        String divergence() {
            return Objects.requireNonNull(topic.mirror()).getDivergence();
        }

        /** The partitions that are in the state now. Only a stop outlasts the process that has reported it. */
        List<PartitionId> partitionsIn(MirrorState state) {
            boolean applies = topic.isMirror() != (state == MirrorState.MIRROR_STATE_SOURCE_WRITTEN)
                    && (!isStale() || state == MirrorState.MIRROR_STATE_STOPPED);
            return IntStream.range(0, applies ? report.getPartitionsCount() : 0)
                    .filter(number -> report.getPartitions(number).getState() == state)
                    .mapToObj(number -> new PartitionId(topic.name(), number))
                    .toList();
        }

        long lagOffsets() {
            return report.getPartitionsList().stream()
                    .mapToLong(one -> Math.max(0, one.getSourceEndOffset() - Math.max(0, one.getEndOffset())))
                    .sum();
        }
    }

    private record Received(MirrorReport report, long atNanos) {}

    private final MetadataSource metadata;
    private final MonotonicClock clock;

    // Guarded by this.
    private final Map<String, TopicImage> topicsById = new LinkedHashMap<>();
    private final Map<String, Received> receivedById = new HashMap<>();
    private long version = -1;

    public MirrorReports(MetadataSource metadata, MonotonicClock clock) {
        this.metadata = metadata;
        this.clock = clock;
    }

    /** Returns the topics that are or were mirrors, ordered by name. */
    synchronized List<Status> all() {
        followMetadata();
        return topicsById.values().stream().map(this::of).toList();
    }

    synchronized Optional<Status> find(String topicId) {
        followMetadata();
        return Optional.ofNullable(topicsById.get(topicId)).map(this::of);
    }

    synchronized Status of(TopicImage topic) {
        Received received = receivedById.get(topic.id().toString());
        return received == null
                ? new Status(topic, MirrorReport.getDefaultInstance(), 0)
                : new Status(
                        topic, received.report(), TimeUnit.NANOSECONDS.toMillis(clock.nanos() - received.atNanos()));
    }

    /** Keeps a report, unless its topic is unknown or has a newer one. Returns what was kept. */
    synchronized Optional<MirrorReport> put(MirrorReport report, long ageMs) {
        Optional<MirrorReport> kept = find(report.getTopicId())
                .filter(previous -> !previous.hasReport() || ageMs <= previous.ageMs())
                .map(previous -> merge(previous, report, ageMs));
        long atNanos = clock.nanos() - TimeUnit.MILLISECONDS.toNanos(ageMs);
        kept.ifPresent(merged -> receivedById.put(report.getTopicId(), new Received(merged, atNanos)));
        return kept;
    }

    /** Bounds the size of a report, and fills its unknown offsets from the previous one. */
    private MirrorReport merge(Status previous, MirrorReport report, long ageMs) {
        MirrorReport.Builder merged = MirrorReport.newBuilder()
                .setTopicId(report.getTopicId())
                .setWarning(shorten(report.getWarning()))
                .setAfterPromotion(report.getAfterPromotion());
        if (report.hasOffsetsAgeMs()) {
            merged.setOffsetsAgeMs(report.getOffsetsAgeMs());
        } else if (previous.report().hasOffsetsAgeMs()) {
            merged.setOffsetsAgeMs(previous.report().getOffsetsAgeMs() + previous.ageMs() - ageMs);
        }
        report.getTalliesList().stream()
                .limit(MAX_TALLIES)
                .forEach(tally ->
                        merged.addTallies(tally.toBuilder().setUnknownFields(UnknownFieldSet.getDefaultInstance())));
        Map<MirrorState, Integer> details = new EnumMap<>(MirrorState.class);
        int count = Math.min(
                report.getPartitionsCount(), previous.topic().partitions().size());
        for (int number = 0; number < count; number++) {
            MirrorPartition now = report.getPartitions(number);
            MirrorPartition before = number < previous.report().getPartitionsCount()
                    ? previous.report().getPartitions(number)
                    : now;
            merged.addPartitions(MirrorPartition.newBuilder()
                    .setState(now.getState())
                    .setEndOffset((now.getEndOffset() < 0 ? before : now).getEndOffset())
                    .setSourceEndOffset((now.getSourceEndOffset() < 0 ? before : now).getSourceEndOffset())
                    .setDetail(
                            details.merge(now.getState(), 1, Integer::sum) <= DETAILS_PER_STATE
                                    ? shorten(now.getDetail())
                                    : ""));
        }
        return merged.build();
    }

    /** Also replaces control characters, since the text reaches logs and terminals. */
    private String shorten(String text) {
        StringBuilder kept = new StringBuilder();
        text.codePoints()
                .limit(Math.clamp(SHARED_TEXT_CHARS / topicsById.size(), MIN_TEXT_CHARS, MAX_TEXT_CHARS))
                .forEach(point -> kept.appendCodePoint(Character.isISOControl(point) ? ' ' : point));
        return kept.toString();
    }

    private void followMetadata() {
        MetadataImage image = metadata.image();
        if (image.version() == version) {
            return;
        }
        version = image.version();
        topicsById.clear();
        image.topics().values().stream()
                .filter(topic -> topic.mirror() != null)
                .forEach(topic -> topicsById.put(topic.id().toString(), topic));
        receivedById.keySet().retainAll(topicsById.keySet());
        var none = new Received(MirrorReport.getDefaultInstance(), clock.nanos());
        topicsById.keySet().forEach(id -> receivedById.putIfAbsent(id, none));
    }
}
