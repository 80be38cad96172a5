package dev.balsa.junit;

/** Names a broker by its role. The cluster looks the role up when it injects the fault. */
public final class Target {
    private final Json fields;

    private Target(Json fields) {
        this.fields = fields;
    }

    /** Names the leader of partition 0. */
    public static Target leader(String topic) {
        return leader(topic, 0);
    }

    /** Names the leader of a partition. */
    public static Target leader(String topic, int partition) {
        return new Target(Json.of("topic", topic).with("partition", partition));
    }

    /** Names the coordinator of a group. The group gets 10 seconds to appear. */
    public static Target coordinator(String group) {
        return new Target(Json.of("group", group));
    }

    /** Names the coordinator of a transactional id. The id gets 10 seconds to appear. */
    public static Target transactionCoordinator(String transactionalId) {
        return new Target(Json.of("transactional_id", transactionalId));
    }

    /** Names a broker by its id. Ids start at 1. */
    public static Target broker(int id) {
        return new Target(Json.of("broker", id));
    }

    Json fields() {
        return fields;
    }

    @Override
    public String toString() {
        return fields.toString();
    }
}
