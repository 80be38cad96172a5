package dev.balsa.broker.cluster.health;

import dev.balsa.broker.metadata.MetadataImage;
import java.util.List;

/**
 * The result of a health check of one topic.
 *
 * @param image the metadata that the reports were compared with
 */
public record TopicHealth(MetadataImage image, List<PartitionHealth> partitions) {}
