package dev.balsa.system.wire;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.protocol.ApiKeys;

/** Removes from a response what a broker is free to choose. */
final class Normalizer {
    /** The label of a SyncGroup whose assignment the coordinator may compute. */
    static final String ANY_PARTITIONS = "any partitions";

    private static final Set<String> IDS = Set.of("topic_id", "member_id", "leader", "producer_id");
    private static final Set<String> TEXTS = Set.of(
            "error_message",
            "acknowledge_error_message",
            "documentation",
            "cluster_id",
            "log_dir",
            "replica_directory_id");

    /** Of these, only the negative values with a special meaning are compared. */
    private static final Set<String> COUNTERS = Set.of(
            "generation_id",
            "member_epoch",
            "group_epoch",
            "assignment_epoch",
            "leader_epoch",
            "transaction_start_time_ms",
            "total_bytes",
            "usable_bytes",
            "partition_size",
            "high_watermark",
            "log_end_offset",
            "last_fetch_timestamp",
            "last_caught_up_timestamp");

    /** These also return what other sequences have created. */
    private static final Set<ApiKeys> LISTINGS =
            Set.of(ApiKeys.LIST_GROUPS, ApiKeys.LIST_TRANSACTIONS, ApiKeys.LIST_CONFIG_RESOURCES);

    private static final Set<ApiKeys> ASSIGNMENTS = Set.of(
            ApiKeys.CONSUMER_GROUP_HEARTBEAT,
            ApiKeys.CONSUMER_GROUP_DESCRIBE,
            ApiKeys.SHARE_GROUP_HEARTBEAT,
            ApiKeys.SHARE_GROUP_DESCRIBE);

    private final Map<JsonElement, String> names = new HashMap<>();
    private final String prefix;
    private final int port;

    Normalizer(String prefix, int port) {
        this.prefix = prefix;
        this.port = port;
    }

    /** From now on, shows this value as the variable if it is an id. */
    void name(String field, JsonElement value, String variable) {
        if (IDS.contains(field) && !Trees.text(value).equals(TopicRequests.NO_ID)) {
            names.putIfAbsent(value, variable);
        }
    }

    boolean isNamed(String field, JsonElement value) {
        return IDS.contains(field) && names.containsKey(value);
    }

    JsonObject normalize(Request request, JsonObject response) {
        JsonObject copy = response.deepCopy();
        if (LISTINGS.contains(request.api())) {
            copy.asMap().values().stream()
                    .filter(JsonElement::isJsonArray)
                    .forEach(array -> array.getAsJsonArray()
                            .asList()
                            .removeIf(entry ->
                                    entry.isJsonObject() && !entry.toString().contains(prefix)));
        }
        if (ASSIGNMENTS.contains(request.api())) {
            // An assignor promises how many partitions a member gets, but not which.
            Trees.owners(copy, "partitions")
                    .toList()
                    .forEach(topic -> topic.addProperty(
                            "partitions", topic.getAsJsonArray("partitions").size()));
        }

        if (request.label().startsWith(ANY_PARTITIONS)) {
            copy.addProperty("assignment", Trees.text(copy.get("assignment")).replaceAll("0000000\\d", "n"));
        }
        return normalize("", copy).getAsJsonObject();
    }

    private JsonElement normalize(String field, JsonElement value) {
        if (value instanceof JsonObject object) {
            object.keySet().removeAll(TEXTS);
            object.asMap().replaceAll(this::normalize);
        } else if (value instanceof JsonArray array) {
            array.asList().replaceAll(element -> normalize("", element));
        } else if (isNamed(field, value)) {
            return new JsonPrimitive(names.get(value));
        } else if (COUNTERS.contains(field) && value.getAsLong() >= 0) {
            return new JsonPrimitive("known");
        } else if (field.equals("port") && value.getAsInt() > 0) {
            return new JsonPrimitive(value.getAsInt() == port ? "own" : "other");
        }
        return value;
    }
}
