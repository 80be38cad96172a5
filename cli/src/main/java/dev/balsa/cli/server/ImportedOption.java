package dev.balsa.cli.server;

import dev.balsa.common.net.Urls;
import java.util.Map;

/**
 * What became of one option of a Kafka configuration.
 *
 * @param result the options to write
 */
record ImportedOption(Outcome outcome, String name, String note, Map<String, String> result) {
    enum Outcome {
        KEPT,
        TRANSLATED,
        DROPPED,
        /** Left out with a warning, since its effect in Kafka is not known. */
        UNKNOWN,
        ADDED,
        /** Its result keeps a broker from starting, so that it cannot be overlooked. */
        UNRESOLVED
    }

    static ImportedOption translated(String name, String note, Map<String, String> result) {
        return new ImportedOption(Outcome.TRANSLATED, name, note, result);
    }

    static ImportedOption dropped(String name, String note) {
        return new ImportedOption(Outcome.DROPPED, name, note, Map.of());
    }

    static ImportedOption unresolved(String name, String value, String note) {
        return new ImportedOption(Outcome.UNRESOLVED, name, Urls.redact(note), Map.of(name, Urls.redact(value)));
    }
}
