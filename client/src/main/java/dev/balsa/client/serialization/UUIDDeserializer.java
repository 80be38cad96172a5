package dev.balsa.client.serialization;

import dev.balsa.client.SerializationException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Encoding: the canonical UUID string in UTF-8, or the charset named by {@code [key.|value.]deserializer.encoding}. */
public final class UUIDDeserializer implements Deserializer<UUID> {
    private Charset charset = StandardCharsets.UTF_8;

    @Override
    public void configure(Map<String, ?> configs, boolean isKey) {
        charset = TextEncoding.of(configs, isKey, "deserializer.encoding");
    }

    /** @throws SerializationException if the data is not a valid UUID */
    @Override
    public @Nullable UUID deserialize(String topic, byte @Nullable [] data) {
        if (data == null) {
            return null;
        }
        String text = new String(data, charset);
        try {
            return UUID.fromString(text);
        } catch (IllegalArgumentException e) {
            throw new SerializationException("not a UUID: " + text, e);
        }
    }
}
