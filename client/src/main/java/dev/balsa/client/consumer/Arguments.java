package dev.balsa.client.consumer;

import org.jspecify.annotations.Nullable;

/** Argument checks that throw {@link IllegalArgumentException} where Kafka's consumer does. */
final class Arguments {
    private Arguments() {}

    static <T> T require(@Nullable T value, String name) {
        if (value == null) {
            throw new IllegalArgumentException(name + " must not be null");
        }
        return value;
    }

    static String requireText(@Nullable String value, String name) {
        if (value == null || value.isBlank()) {
            throw new IllegalArgumentException(name + " must not be null or blank");
        }
        return value;
    }
}
