package dev.balsa.testkit.verdict;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;
import com.google.gson.JsonPrimitive;
import com.google.protobuf.ByteString;
import dev.balsa.common.record.BatchRecord;
import dev.balsa.testkit.cluster.Topics;
import dev.balsa.testkit.json.Arguments;
import dev.balsa.testkit.json.ControlException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Where a record has the id under which an application stores its result.
 *
 * @param header the name of a header, or empty
 * @param path the steps of a JSON pointer (RFC 6901) into the value, or none
 */
public record RecordId(String header, List<String> path) {
    /** Records are named by their whole key or value. */
    public static final RecordId NONE = new RecordId("", List.of());

    private static final String HEADER = "header:";

    /** @throws ControlException unless the text is a JSON pointer or {@code header:NAME} */
    public static RecordId parse(String text) {
        if (text.startsWith(HEADER) && text.length() > HEADER.length()) {
            return new RecordId(text.substring(HEADER.length()), List.of());
        }
        if (!text.startsWith("/")) {
            throw ControlException.invalid("the id " + Arguments.quoted(text)
                    + " is malformed; use a JSON pointer into the value, such as /order/id, or header:NAME");
        }
        return new RecordId(
                "",
                Stream.of(text.substring(1).split("/", -1))
                        .map(step -> step.replace("~1", "/").replace("~0", "~"))
                        .toList());
    }

    /** Returns a record whose key is the id, and which also has the id where this says. */
    public Topics.Input generate(String id, int partition) {
        JsonElement value = new JsonPrimitive(id);
        for (String step : path.reversed()) {
            JsonObject parent = new JsonObject();
            parent.add(step, value);
            value = parent;
        }
        return Topics.Input.of(
                id,
                path.isEmpty() ? id : value.toString(),
                header.isEmpty() ? Map.of() : Map.of(header, id),
                partition);
    }

    /** Returns the record's position and its id. A record without an id has its key and value instead. */
    List<Expectations.Name> names(String topic, int partition, BatchRecord record) {
        var position = new Expectations.Position(topic, partition, record.offset());
        Optional<String> id = find(record);
        if (id.isPresent()) {
            return List.of(position, Expectations.Name.of(id.get()));
        }
        Content content = Content.of(record);
        return Stream.<Expectations.Name>of(
                        position, new Expectations.Text(content.key()), new Expectations.Text(content.value()))
                .distinct()
                .toList();
    }

    /** Whether a record of the input has an id in this place. */
    public boolean isIn(Topics.Input record) {
        return find(record).isPresent();
    }

    /** Returns the id of a record of the input, or else its key and value. */
    public List<Expectations.Name> names(Topics.Input record) {
        return find(record)
                .map(Stream::of)
                .orElseGet(() -> Stream.of(record.key(), record.value())
                        .filter(Objects::nonNull)
                        .map(ByteString::toStringUtf8))
                .map(Expectations.Name::of)
                .toList();
    }

    private Optional<String> find(Topics.Input record) {
        if (!header.isEmpty()) {
            return record.headers().reversed().stream()
                    .filter(each -> each.getKey().equals(header))
                    .findFirst()
                    .map(each -> each.getValue().toStringUtf8());
        }
        return Optional.ofNullable(record.value()).flatMap(value -> findInJson(value.asReadOnlyByteBuffer()));
    }

    private Optional<String> find(BatchRecord record) {
        if (!header.isEmpty()) {
            return record.headers().reversed().stream()
                    .filter(each -> each.key().equals(header))
                    .findFirst()
                    .map(BatchRecord.Header::value)
                    .map(RecordId::text);
        }
        return Optional.ofNullable(record.value()).flatMap(this::findInJson);
    }

    private Optional<String> findInJson(ByteBuffer value) {
        if (path.isEmpty()) {
            return Optional.empty();
        }
        Optional<JsonElement> element;
        try {
            element = Optional.of(JsonParser.parseString(text(value)));
        } catch (JsonParseException notJson) {
            return Optional.empty();
        }
        for (String step : path) {
            element = element.map(parent -> child(parent, step));
        }
        return element.filter(JsonElement::isJsonPrimitive).map(JsonElement::getAsString);
    }

    private static @Nullable JsonElement child(JsonElement parent, String step) {
        if (parent instanceof JsonArray array && step.matches("\\d{1,9}") && Integer.parseInt(step) < array.size()) {
            return array.get(Integer.parseInt(step));
        }
        return parent instanceof JsonObject object ? object.get(step) : null;
    }

    private static String text(ByteBuffer bytes) {
        return StandardCharsets.UTF_8.decode(bytes.duplicate()).toString();
    }
}
