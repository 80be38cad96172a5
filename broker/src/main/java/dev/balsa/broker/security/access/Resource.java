package dev.balsa.broker.security.access;

/** The subject of an authorization check. It need not exist. */
public record Resource(ResourceType type, String name) {
    /** The only cluster resource. It has Kafka's name, which Kafka's tools expect. */
    public static final Resource CLUSTER = new Resource(ResourceType.CLUSTER, "kafka-cluster");

    public static Resource topic(String name) {
        return new Resource(ResourceType.TOPIC, name);
    }

    public static Resource group(String name) {
        return new Resource(ResourceType.GROUP, name);
    }

    public static Resource transactionalId(String name) {
        return new Resource(ResourceType.TRANSACTIONAL_ID, name);
    }
}
