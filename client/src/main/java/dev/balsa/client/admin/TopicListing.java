package dev.balsa.client.admin;

/** A summary of a topic. */
public record TopicListing(String name, String topicId, int partitions, int replicationFactor) {}
