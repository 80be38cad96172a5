package dev.balsa.client.admin;

import java.util.List;

/**
 * The topics that have tiered objects in the store, but are unknown to the cluster.
 *
 * @param topics at most 1,000; once they are deleted, the next search finds the rest
 * @param ageMs the time since the active controller searched the store
 */
public record OrphanListing(List<Topic> topics, long ageMs) {
    /** @param topicId a UUID; the store does not have the topic's name */
    public record Topic(String topicId, long objectCount, long sizeBytes) {}

    public OrphanListing {
        topics = List.copyOf(topics);
    }
}
