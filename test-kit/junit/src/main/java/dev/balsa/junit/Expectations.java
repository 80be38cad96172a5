package dev.balsa.junit;

import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * What a test knows about its application, for the verdict to compare with the logs. With processed records or a
 * group, the verdict waits until the groups have caught up or have stalled. Immutable.
 *
 * <pre>{@code
 * balsa.check(expectations().processed(billing::processed));
 * }</pre>
 */
public final class Expectations {
    private final Json fields;
    private final @Nullable Supplier<? extends Collection<String>> results;

    /**
     * The place of a record in a log.
     *
     * @param topic the topic
     * @param partition the partition
     * @param offset the offset
     */
    public record Position(String topic, int partition, long offset) {}

    private Expectations(Json fields, @Nullable Supplier<? extends Collection<String>> results) {
        this.fields = fields;
        this.results = results;
    }

    /** Returns empty expectations, to which the other methods add. */
    public static Expectations expectations() {
        return new Expectations(Json.EMPTY, null);
    }

    /** Lists the key, value or {@link #id} of each record that the application has processed, once per time. */
    public Expectations processed(Collection<String> keysOrValues) {
        return withProcessed(List.copyOf(keysOrValues));
    }

    /** Reads that list, and again if it grows during the verdict. Use this while the application runs. */
    public Expectations processed(Supplier<? extends Collection<String>> results) {
        return new Expectations(fields, results);
    }

    /** Replaces {@link #processed} for records that are not text. */
    public Expectations processedPositions(Collection<Position> positions) {
        return withProcessed(positions.stream()
                .map(each -> Json.of("topic", each.topic())
                        .with("partition", each.partition())
                        .with("offset", each.offset()))
                .toList());
    }

    /** Names the group that has processed the records, if there are several. */
    public Expectations group(String group) {
        return with("group", group);
    }

    /** Forbids processing a record twice, even after a crash. */
    public Expectations exactlyOnce() {
        return with("exactly_once", true);
    }

    /** Lists the keys or values that the application has reported as written. Other sends may then fail. */
    public Expectations sent(Collection<String> keysOrValues) {
        return with("sent", List.copyOf(keysOrValues));
    }

    /** Names the topics in which no key may occur twice, for output whose value differs each time. */
    public Expectations uniqueKeys(String... topics) {
        return with("unique_keys", List.of(topics));
    }

    /**
     * Says where a record has the id by which {@code processed} and {@link #sent} list it.
     *
     * @param place a JSON pointer into the value, such as {@code /order/id}, or {@code header:NAME}
     */
    public Expectations id(String place) {
        return with("id", place);
    }

    /** Names the kinds of findings that do not fail, such as {@code duplicated}. */
    public Expectations allow(String... kinds) {
        return with("allow", List.of(kinds));
    }

    /** Sets the time without progress after which a group has stalled. The default is 30 seconds. */
    public Expectations stallTimeout(Duration timeout) {
        return with(Control.STALL_TIMEOUT_FIELD, timeout.toMillis());
    }

    /** Reads the application's results again on each call. */
    Json fields() {
        return results == null ? fields : fields.with("processed", List.copyOf(results.get()));
    }

    private Expectations withProcessed(List<?> processed) {
        return new Expectations(fields.with("processed", processed), null);
    }

    private Expectations with(String name, Object value) {
        return new Expectations(fields.with(name, value), results);
    }

    @Override
    public String toString() {
        return fields.toString();
    }
}
