package dev.balsa.system.wire;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import java.util.List;
import java.util.stream.Stream;

/** Searches requests and responses. */
final class Trees {
    private Trees() {}

    /** Returns the objects that have this field, outermost first. */
    static Stream<JsonObject> owners(JsonElement tree, String field) {
        return switch (tree) {
            case JsonObject object ->
                Stream.concat(
                        Stream.of(object).filter(each -> each.has(field)),
                        object.asMap().values().stream().flatMap(child -> owners(child, field)));
            case JsonArray array -> array.asList().stream().flatMap(child -> owners(child, field));
            default -> Stream.empty();
        };
    }

    static List<String> values(JsonElement tree, String field) {
        return owners(tree, field).map(owner -> text(owner.get(field))).toList();
    }

    /** Returns the names of all errors in a response. */
    static List<String> errors(JsonElement response) {
        return values(response, WireCodec.ERROR).stream()
                .filter(error -> !error.equals("NONE"))
                .toList();
    }

    static String text(JsonElement value) {
        return value.isJsonPrimitive() ? value.getAsString() : value.toString();
    }
}
