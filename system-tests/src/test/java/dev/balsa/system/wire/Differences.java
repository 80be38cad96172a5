package dev.balsa.system.wire;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/** Compares two normalized responses. The elements of an array are matched by their keys, in any order. */
final class Differences {
    private static final List<String> KEYS = List.of(
            "name",
            "topic",
            "topic_id",
            "group_id",
            "member_id",
            "transactional_id",
            "key",
            "user",
            "resource_name",
            "partition_index",
            "partition_id",
            "mechanism",
            "entity_type",
            "entity",
            "operation");

    private final List<String> found = new ArrayList<>();

    private Differences() {}

    /** Returns lines such as {@code .topics.error_code: NONE / INVALID_REQUEST}, with Kafka's value first. */
    static List<String> between(JsonElement kafka, JsonElement balsa) {
        Differences differences = new Differences();
        differences.compare("", kafka, balsa);
        return differences.found;
    }

    private void compare(String path, JsonElement kafka, JsonElement balsa) {
        if (kafka instanceof JsonObject left && balsa instanceof JsonObject right) {
            // The other fields follow from the error.
            boolean hasSameError = Objects.equals(left.get(WireCodec.ERROR), right.get(WireCodec.ERROR));
            for (String field : hasSameError ? union(left.keySet(), right.keySet()) : Set.of(WireCodec.ERROR)) {
                compare(path + "." + field, left.get(field), right.get(field));
            }
        } else if (kafka instanceof JsonArray left && balsa instanceof JsonArray right) {
            Map<String, JsonElement> ofKafka = byKey(left);
            Map<String, JsonElement> ofBalsa = byKey(right);
            for (String key : union(ofKafka.keySet(), ofBalsa.keySet())) {
                boolean showsKey = path.endsWith(".configs") || path.endsWith(".synonyms") || key.startsWith("__");
                compare(showsKey ? path + "[" + key + "]" : path, ofKafka.get(key), ofBalsa.get(key));
            }
        } else if (!Objects.equals(kafka, balsa)) {
            found.add(path + ": " + show(kafka) + " / " + show(balsa));
        }
    }

    private static Map<String, JsonElement> byKey(JsonArray array) {
        Map<String, JsonElement> elements = new TreeMap<>();
        for (JsonElement element : array) {
            String key = key(element);
            while (elements.putIfAbsent(key, element) != null) {
                key += "'";
            }
        }
        return elements;
    }

    private static String key(JsonElement element) {
        return switch (element) {
            case JsonObject object ->
                KEYS.stream()
                        .filter(object::has)
                        .findFirst()
                        .map(name -> key(object.get(name)))
                        .orElse("");
            case JsonArray array -> byKey(array).toString();
            default -> Trees.text(element);
        };
    }

    private static Set<String> union(Set<String> left, Set<String> right) {
        Set<String> all = new TreeSet<>(left);
        all.addAll(right);
        return all;
    }

    private static String show(JsonElement value) {
        return switch (value) {
            case null -> "absent";
            case JsonObject object -> Trees.errors(object).stream().findFirst().orElse("present");
            case JsonArray array -> array.isEmpty() ? "[]" : "present";
            default -> Trees.text(value).isEmpty() ? "''" : Trees.text(value);
        };
    }
}
