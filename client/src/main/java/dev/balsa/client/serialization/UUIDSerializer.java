package dev.balsa.client.serialization;

import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Encoding: the canonical UUID string in UTF-8, or the charset named by {@code [key.|value.]serializer.encoding}. */
public final class UUIDSerializer implements Serializer<UUID> {
    private Charset charset = StandardCharsets.UTF_8;

    @Override
    public void configure(Map<String, ?> configs, boolean isKey) {
        charset = TextEncoding.of(configs, isKey, "serializer.encoding");
    }

    @Override
    public byte @Nullable [] serialize(String topic, @Nullable UUID data) {
        return data == null ? null : data.toString().getBytes(charset);
    }
}
