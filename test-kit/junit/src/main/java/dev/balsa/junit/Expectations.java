package dev.balsa.junit;

import java.util.Collection;
import java.util.List;

/**
 * What a test knows about its application, for the verdict to compare with the logs. Immutable.
 *
 * <pre>{@code
 * balsa.check(expectations().processed(billing.invoiced()));
 * }</pre>
 */
public final class Expectations {
    private final Json fields;

    /**
     * The place of a record in a log.
     *
     * @param topic the topic
     * @param partition the partition
     * @param offset the offset
     */
    public record Position(String topic, int partition, long offset) {}

    private Expectations(Json fields) {
        this.fields = fields;
    }

    /** Returns empty expectations, to which the other methods add. */
    public static Expectations expectations() {
        return new Expectations(Json.EMPTY);
    }

    /** Lists the whole key or value of each record that the application has processed, once per time. */
    public Expectations processed(Collection<String> keysOrValues) {
        return with("processed", List.copyOf(keysOrValues));
    }

    /** Replaces {@link #processed} for records that are not text. */
    public Expectations processedPositions(Collection<Position> positions) {
        return with(
                "processed",
                positions.stream()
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

    Json fields() {
        return fields;
    }

    private Expectations with(String name, Object value) {
        return new Expectations(fields.with(name, value));
    }

    @Override
    public String toString() {
        return fields.toString();
    }
}
