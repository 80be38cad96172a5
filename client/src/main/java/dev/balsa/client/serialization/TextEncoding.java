package dev.balsa.client.serialization;

import dev.balsa.client.SerializationException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.Map;

/** Reads the options that select the charset of text. */
final class TextEncoding {
    private TextEncoding() {}

    /** Returns the charset named by {@code key.OPTION} or {@code value.OPTION}, else by {@code OPTION}, else UTF-8. */
    static Charset of(Map<String, ?> configs, boolean isKey, String option) {
        Object specific = configs.get((isKey ? "key." : "value.") + option);
        Object name = specific != null ? specific : configs.get(option);
        try {
            return name == null ? StandardCharsets.UTF_8 : Charset.forName(name.toString());
        } catch (IllegalArgumentException e) {
            throw new SerializationException(option + " names the unsupported charset " + name, e);
        }
    }
}
