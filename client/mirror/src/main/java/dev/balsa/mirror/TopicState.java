package dev.balsa.mirror;

import dev.balsa.common.record.BatchRecord;
import dev.balsa.common.record.DeadLetterOrigin;
import dev.balsa.mirror.Source.Chunk;
import dev.balsa.mirror.Source.Option;
import dev.balsa.mirror.Source.SourceRecord;
import dev.balsa.mirror.Source.Topic;
import dev.balsa.proto.v1.MirrorTopic;
import dev.balsa.proto.v1.PutMirrorRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The in-memory state of one mirror topic. A copy that is created again gets a new instance. */
final class TopicState {
    private final MirrorSettings.Tuning tuning;
    private final List<PartitionState> partitions = new ArrayList<>();
    private final boolean wasMirror;
    private MirrorTopic mirror;
    private Map<String, Option> sourceOptions = Map.of();
    private @Nullable String lossCause;
    private long lostAtMs;
    private boolean isLost;
    private int sourcePartitions;

    TopicState(MirrorTopic mirror, MirrorSettings.Tuning tuning) {
        this.tuning = tuning;
        this.mirror = mirror;
        this.wasMirror = mirror.getLink().getPromotedAtMs() == 0;
        update(mirror);
    }

    /** Returns the remedy for a copy that differs from its source or cannot continue. */
    String remedy() {
        return isPromoted()
                ? "keep the topic, which is promoted and may have newer records, and produce to it what it lacks"
                : copyAgain(name());
    }

    static String copyAgain(String topic) {
        return "delete the copy with `balsa topic delete " + topic + "`, and the mirror copies it again";
    }

    /** Returns a request that changes nothing, to which the caller adds its change. */
    static PutMirrorRequest.Builder unchanged(MirrorTopic mirror) {
        return PutMirrorRequest.newBuilder()
                .setTopic(mirror.getTopic())
                .setTopicId(mirror.getTopicId())
                .setSource(mirror.getLink().getSource())
                .setPartitions(mirror.getPartitions())
                .putAllConfigs(mirror.getLink().getCopiedConfigsMap());
    }

    void update(MirrorTopic latest) {
        mirror = latest;
        if (isPromoted()) {
            // If a forced recovery loses the promotion, the copy may have the records of clients.
            partitions.forEach(PartitionState::reset);
        }
        while (partitions.size() < latest.getPartitions()) {
            partitions.add(new PartitionState(this, partitions.size(), tuning));
        }
    }

    MirrorTopic mirror() {
        return mirror;
    }

    String name() {
        return mirror.getTopic();
    }

    String copyId() {
        return mirror.getTopicId();
    }

    String sourceClusterId() {
        return mirror.getLink().getSource().getClusterId();
    }

    /**
     * Returns the source's records as the copy stores them. Unless the source is Balsa, any of its clients may have
     * written a {@link DeadLetterOrigin}. The source decides, since whoever may alter the copy can change its link.
     */
    Chunk asCopied(Chunk chunk) {
        boolean isFromKafka = sourceOptions.isEmpty()
                ? mirror.getLink().getOriginId().isEmpty()
                : TopicOptions.originId(sourceOptions).isEmpty();
        return isFromKafka
                ? new Chunk(
                        chunk.records().stream()
                                .map(TopicState::withClientOrigin)
                                .toList(),
                        chunk.nextOffset(),
                        chunk.epoch())
                : chunk;
    }

    private static SourceRecord withClientOrigin(SourceRecord source) {
        BatchRecord record = source.record();
        if (record.headers().isEmpty() || record.headers().stream().noneMatch(TopicState::isOrigin)) {
            return source;
        }
        List<BatchRecord.Header> headers = record.headers().stream()
                .map(header -> isOrigin(header)
                        ? new BatchRecord.Header(DeadLetterOrigin.CLIENT_HEADER, header.value())
                        : header)
                .toList();
        return new SourceRecord(
                new BatchRecord(record.offset(), record.timestampMs(), record.key(), record.value(), headers),
                source.hasLogAppendTime());
    }

    private static boolean isOrigin(BatchRecord.Header header) {
        return header.key().equals(DeadLetterOrigin.HEADER);
    }

    List<PartitionState> partitions() {
        return partitions;
    }

    boolean isPromoted() {
        return mirror.getLink().getPromotedAtMs() != 0;
    }

    /** Returns whether the topic was not yet promoted when this command first saw it. */
    boolean wasMirror() {
        return wasMirror;
    }

    /** Returns whether the latest metadata, null for a topic that has none, shows this copy as promoted. */
    boolean isPromotedIn(@Nullable MirrorTopic latest) {
        return latest != null
                && latest.getTopicId().equals(copyId())
                && latest.getLink().getPromotedAtMs() != 0;
    }

    /** Returns whether an earlier verification or promotion has found different records. */
    boolean hasStoredDivergence() {
        return !mirror.getLink().getDivergence().isEmpty();
    }

    boolean isActive() {
        return !isPromoted() && !isLost;
    }

    /** Returns why the source's topic of this name, or its absence, is not what was mirrored; null if it is. */
    @Nullable
    String mismatch(String clusterId, @Nullable Topic found) {
        if (!clusterId.equals(sourceClusterId())) {
            return "the source's address leads to another cluster, " + clusterId + " instead of " + sourceClusterId()
                    + "; correct --source, or leave the topic out with --exclude-topics";
        } else if (found == null && isPromoted()) {
            return "the topic was deleted at the source; keep the copy, which is promoted";
        } else if (found == null) {
            return "the topic was deleted at the source; delete the copy too, or keep it with `balsa mirror promote --force --topics "
                    + name() + "`";
        } else if (!found.id().equals(mirror.getLink().getSource().getTopicId())) {
            return "the topic was deleted and created again at the source; " + remedy();
        }
        return null;
    }

    /** Records a {@link #mismatch}. It stops the topic once it has lasted, since a broker's metadata may be stale. */
    void onIdentity(@Nullable String mismatch, long nowMs, long graceMs) {
        lostAtMs = lossCause == null ? nowMs : lostAtMs;
        lossCause = mismatch;
        isLost = mismatch != null && (isLost || nowMs - lostAtMs >= graceMs);
        if (mismatch != null) {
            partitions.forEach(PartitionState::reset);
        }
    }

    @Nullable
    String lossCause() {
        return lossCause;
    }

    void setSourcePartitions(int count) {
        sourcePartitions = count;
    }

    /** Returns whether the source has partitions that it lacked at the promotion. */
    boolean hasGrownSincePromotion() {
        return isPromoted() && sourcePartitions > mirror.getLink().getPromotedEndOffsetsCount();
    }

    void setSourceOptions(Map<String, Option> options) {
        sourceOptions = options;
    }

    /** Returns the copied options that the source has changed since, to another value than the copy has. */
    List<String> outdatedOptions() {
        Map<String, String> copied = mirror.getLink().getCopiedConfigsMap();
        return TopicOptions.wanted(sourceOptions).entrySet().stream()
                .filter(each -> copied.containsKey(each.getKey())
                        && !TopicOptions.areEqual(each.getValue(), copied.getOrDefault(each.getKey(), ""))
                        && !TopicOptions.areEqual(each.getValue(), mirror.getConfigsOrDefault(each.getKey(), "")))
                .map(Map.Entry::getKey)
                .toList();
    }

    /** Falls back on what was copied while the source's options are unknown. */
    String sourceOption(String name, String otherwise) {
        Option option = sourceOptions.get(name);
        return option == null ? mirror.getLink().getCopiedConfigsOrDefault(name, otherwise) : option.value();
    }

    boolean isSourceCompacted() {
        return sourceOption("cleanup.policy", "").contains("compact");
    }

    boolean isCompacted() {
        return isSourceCompacted()
                || mirror.getConfigsOrDefault("cleanup.policy", "").contains("compact");
    }

    long deleteRetentionMs() {
        return Long.parseLong(sourceOption("delete.retention.ms", "86400000"));
    }

    /** Without retention, only Kafka Streams deletes from its repartition topics: records that it has processed. */
    boolean isPurgedByStreams() {
        return name().endsWith("-repartition")
                && sourceOption("retention.ms", "").startsWith("-")
                && sourceOption("retention.bytes", "-1").startsWith("-");
    }
}
