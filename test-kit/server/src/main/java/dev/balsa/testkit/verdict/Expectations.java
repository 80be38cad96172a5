package dev.balsa.testkit.verdict;

import com.google.gson.JsonElement;
import dev.balsa.testkit.json.Arguments;
import dev.balsa.testkit.json.ControlException;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * What a test knows about its application. A record is named by its id, by the text of its key or value, or by its
 * position.
 *
 * @param processed null if unknown; a record appears once for each time it was processed
 * @param group the group that processed them, or empty for the only one
 * @param inputs the topics that the test kit has fed, which tell that group from others
 * @param outputs what the application has derived from those topics in a run without faults
 * @param sent null if unknown; the records that the application has reported as written
 * @param uniqueKeys topics in which no key may occur twice
 * @param isExactlyOnce whether a record must not be processed twice even after a crash
 * @param allowed the kinds of findings that do not fail the test
 * @param stallTimeout how long the group may make no progress; null if the caller checks progress itself
 */
public record Expectations(
        @Nullable List<Name> processed,
        String group,
        List<String> inputs,
        Outputs outputs,
        @Nullable List<String> sent,
        RecordId id,
        List<String> uniqueKeys,
        boolean isExactlyOnce,
        Set<Finding.Kind> allowed,
        @Nullable Duration stallTimeout) {
    public static final Expectations NONE =
            new Expectations(null, "", List.of(), Outputs.NONE, null, RecordId.NONE, List.of(), false, Set.of(), null);

    /** Names a record. */
    public sealed interface Name {
        /** Names the records with this id, key or value. */
        static Name of(String text) {
            return new Text(Content.hash(text));
        }
    }

    /** The hash of an id, a key or a value. */
    record Text(long hash) implements Name {}

    record Position(String topic, int partition, long offset) implements Name {}

    /** @throws ControlException if a field is malformed */
    public static Expectations of(Arguments arguments) {
        arguments.only("processed", "group", "sent", "id", "unique_keys", "exactly_once", "allow", "stall_timeout_ms");
        if (!arguments.has("processed") && arguments.has("exactly_once")) {
            throw ControlException.invalid("\"exactly_once\" needs \"processed\"; add it");
        }
        int stallMs = Math.toIntExact(ProgressChecker.STALL_TIMEOUT.toMillis());
        return new Expectations(
                arguments.has("processed")
                        ? arguments.list("processed").stream()
                                .map(Expectations::name)
                                .toList()
                        : null,
                arguments.textOrEmpty("group"),
                List.of(),
                Outputs.NONE,
                arguments.has("sent") ? arguments.texts("sent") : null,
                arguments.has("id") ? RecordId.parse(arguments.text("id")) : RecordId.NONE,
                arguments.texts("unique_keys"),
                arguments.flag("exactly_once", false),
                arguments.texts("allow").stream().map(Finding.Kind::allowed).collect(Collectors.toSet()),
                Duration.ofMillis(arguments.number("stall_timeout_ms", 0, 3_600_000, stallMs)));
    }

    private static Name name(JsonElement element) {
        if (!element.isJsonObject()) {
            return Name.of(Arguments.scalar("processed", element));
        }
        Arguments position = Arguments.in("processed", element).only("topic", "partition", "offset");
        return new Position(
                position.text("topic"),
                position.number("partition", 0, Integer.MAX_VALUE),
                position.number("offset", 0, Integer.MAX_VALUE));
    }
}
