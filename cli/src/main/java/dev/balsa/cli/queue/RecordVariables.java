package dev.balsa.cli.queue;

import dev.balsa.client.Header;
import dev.balsa.client.queue.Delivery;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The environment variables that describe a delivery. They omit what an environment cannot hold, so that no record can
 * keep a command from starting.
 */
final class RecordVariables {
    private static final String KEY = "BALSA_KEY";
    private static final String HEADER_PREFIX = "BALSA_HEADER_";

    /** For the key and the headers together. Linux guarantees 128 KiB for all arguments and variables. */
    private static final int MAX_BYTES = 32 << 10;

    private final Map<String, String> environment;
    private int freeBytes = MAX_BYTES;

    private RecordVariables(Map<String, String> environment) {
        this.environment = environment;
    }

    static void set(Map<String, String> environment, String group, Delivery delivery) {
        var record = delivery.record();
        environment.keySet().removeIf(name -> name.startsWith(HEADER_PREFIX));
        environment.put("BALSA_GROUP", group);
        environment.put("BALSA_TOPIC", record.topic());
        environment.put("BALSA_PARTITION", Integer.toString(record.partition()));
        environment.put("BALSA_OFFSET", Long.toString(record.offset()));
        environment.put("BALSA_TIMESTAMP", Long.toString(record.timestamp()));
        environment.put("BALSA_DELIVERY_COUNT", Integer.toString(delivery.deliveryCount()));
        RecordVariables variables = new RecordVariables(environment);
        variables.setIfText(KEY, record.key());
        for (Header header : record.headers()) {
            String name = header.key().replaceAll("[^A-Za-z0-9]", "_").toUpperCase(Locale.ROOT);
            variables.setIfText(HEADER_PREFIX + name, header.value());
        }
    }

    private void setIfText(String name, byte @Nullable [] value) {
        environment.remove(name);
        if (value == null || name.length() + value.length > freeBytes) {
            return;
        }
        String text = new String(value, StandardCharsets.UTF_8);
        if (text.indexOf('\0') < 0 && Arrays.equals(value, text.getBytes(StandardCharsets.UTF_8))) {
            environment.put(name, text);
            freeBytes -= name.length() + value.length;
        }
    }
}
