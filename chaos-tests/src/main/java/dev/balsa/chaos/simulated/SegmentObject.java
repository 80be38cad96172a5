package dev.balsa.chaos.simulated;

import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.TopicImage;
import dev.balsa.client.TopicPartition;
import java.util.Optional;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The object of a tiered segment, whose records end before {@code nextOffset}. */
record SegmentObject(TopicPartition partition, long nextOffset) {
    private static final Pattern KEY = Pattern.compile("clusters/[^/]+/topics/([^/]+)/(\\d+)/\\d+-(\\d+)-.*");

    /** Empty unless the key is that of a segment of an existing topic. */
    static Optional<SegmentObject> of(String key, MetadataImage image) {
        Matcher parts = KEY.matcher(key);
        TopicImage topic = parts.matches() ? image.topic(UUID.fromString(parts.group(1))) : null;
        return topic == null
                ? Optional.empty()
                : Optional.of(new SegmentObject(
                        new TopicPartition(topic.name(), Integer.parseInt(parts.group(2))),
                        Long.parseLong(parts.group(3))));
    }
}
