package dev.balsa.testkit.verdict;

import com.google.gson.JsonElement;
import dev.balsa.testkit.json.Arguments;
import dev.balsa.testkit.json.ControlException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What a test knows about its application. A record is named by the text of its key or value, or by its position.
 *
 * @param processed null if unknown; a record appears once for each time it was processed
 * @param group the group that processed them, or empty for the only one
 * @param sent null if unknown; the records that the application has reported as written
 * @param uniqueKeys topics in which no key may occur twice
 * @param isExactlyOnce whether a record must not be processed twice even after a crash
 */
public record Expectations(
        @Nullable List<Name> processed,
        String group,
        @Nullable List<String> sent,
        List<String> uniqueKeys,
        boolean isExactlyOnce) {
    public static final Expectations NONE = new Expectations(null, "", null, List.of(), false);

    /** Names a record. */
    public sealed interface Name {}

    /** The hash of a key or value. */
    record Text(long hash) implements Name {}

    record Position(String topic, int partition, long offset) implements Name {}

    /** @throws ControlException if a field is malformed */
    public static Expectations of(Arguments arguments) {
        arguments.only("processed", "group", "sent", "unique_keys", "exactly_once");
        if (!arguments.has("processed") && (arguments.has("group") || arguments.has("exactly_once"))) {
            throw ControlException.invalid("\"group\" and \"exactly_once\" need \"processed\"; add it");
        }
        return new Expectations(
                arguments.has("processed")
                        ? arguments.list("processed").stream()
                                .map(Expectations::name)
                                .toList()
                        : null,
                arguments.textOrEmpty("group"),
                arguments.has("sent") ? arguments.texts("sent") : null,
                arguments.texts("unique_keys"),
                arguments.flag("exactly_once", false));
    }

    private static Name name(JsonElement element) {
        if (!element.isJsonObject()) {
            return new Text(Content.hash(Arguments.scalar("processed", element)));
        }
        Arguments position = Arguments.in("processed", element).only("topic", "partition", "offset");
        return new Position(
                position.text("topic"),
                position.number("partition", 0, Integer.MAX_VALUE),
                position.number("offset", 0, Integer.MAX_VALUE));
    }
}
