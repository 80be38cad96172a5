package dev.balsa.system.wire;

import static org.junit.jupiter.api.Assertions.assertFalse;

import com.google.gson.Gson;
import com.google.gson.GsonBuilder;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.common.protocol.ApiKeys;

/**
 * A request in JSON, with the fields of all its versions. A string that starts with {@code $} is a variable, for a
 * value that each broker chooses itself; {@code $epoch+1} and {@code $epoch+-1} add to it.
 *
 * @param label what is special about the request, by which a known difference is recognized
 * @param captures the field of the response that each variable is set to; of several ids, to a new one
 */
record Request(
        ApiKeys api, String label, JsonObject body, int minVersion, int maxVersion, Map<String, String> captures) {
    static final String PLAIN = "plain";
    private static final Gson GSON = new GsonBuilder().serializeNulls().create();

    static Request of(ApiKeys api, String fields, Object... arguments) {
        return new Request(
                api, PLAIN, json(fields, arguments), api.oldestVersion(), api.latestVersion(false), Map.of());
    }

    /** Parses the fields of an object, in which each {@code %s} stands for an argument. */
    static JsonObject json(String fields, Object... arguments) {
        Object[] texts = Arrays.stream(arguments).map(GSON::toJson).toArray();
        return JsonParser.parseString("{" + fields.formatted(texts) + "}").getAsJsonObject();
    }

    /** Replaces every field of these names, at any depth. */
    Request with(String fields, Object... arguments) {
        JsonObject changed = body.deepCopy();
        json(fields, arguments).asMap().forEach((name, value) -> {
            List<JsonObject> owners = Trees.owners(changed, name).toList();
            assertFalse(owners.isEmpty(), () -> api + " has no field " + name);
            owners.forEach(owner -> owner.add(name, value.deepCopy()));
        });
        return new Request(api, label, changed, minVersion, maxVersion, captures);
    }

    Request variant(String name, String fields, Object... arguments) {
        return with(fields, arguments).labeled(name);
    }

    /** Repeats the elements of these top-level arrays. */
    Request repeating(String... arrays) {
        JsonObject changed = body.deepCopy();
        for (String name : arrays) {
            changed.getAsJsonArray(name).addAll(body.getAsJsonArray(name));
        }
        return new Request(api, label, changed, minVersion, maxVersion, captures).labeled("repeated");
    }

    Request labeled(String name) {
        return new Request(
                api, label.equals(PLAIN) ? name : label + ", " + name, body, minVersion, maxVersion, captures);
    }

    Request from(int version) {
        return new Request(api, label, body, Math.max(minVersion, version), maxVersion, captures);
    }

    Request upTo(int version) {
        return new Request(api, label, body, minVersion, Math.min(maxVersion, version), captures);
    }

    Request capturing(String variable, String field) {
        Map<String, String> all = new TreeMap<>(captures);
        all.put(variable, field);
        return new Request(api, label, body, minVersion, maxVersion, all);
    }
}
