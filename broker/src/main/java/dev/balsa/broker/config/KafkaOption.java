package dev.balsa.broker.config;

import dev.balsa.common.config.ConfigKey;
import dev.balsa.common.config.ConfigType;
import dev.balsa.common.config.ConfigType.Kind;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/**
 * A broker option of Kafka 4.4 that Balsa does not apply. If it cannot affect correctness, it takes any value and has
 * no effect. Otherwise it is fixed at its default.
 *
 * @param isDynamic whether it can be set at run time
 */
public record KafkaOption(ConfigKey<?> definition, boolean isDynamic) {
    /** By name. */
    public static final Map<String, KafkaOption> ALL = load();

    /** Finds an option, also in its form for one listener or SASL mechanism. */
    public static Optional<KafkaOption> of(String name) {
        return Optional.ofNullable(ALL.get(
                name.replaceFirst("^listener[.]name[.][^.]+[.]([^.]+[.](?=sasl[.]|connections[.]max[.]reauth))?", "")));
    }

    /** @throws IllegalArgumentException with the remedy, but without the value, which may be a secret */
    String check(String text) {
        Optional<String> value = definition.type().canonical(text);
        if (definition.hasEffect()
                && !value.equals(Optional.of(Objects.requireNonNullElse(definition.defaultText(), "")))) {
            throw new IllegalArgumentException(definition.doc());
        }
        return value.orElseThrow(() -> new IllegalArgumentException(
                "the value is invalid; allowed: " + definition.type().range()));
    }

    private static ConfigType<?> anyValue(Kind kind) {
        return switch (kind) {
            case BOOLEAN -> ConfigType.flag();
            case INT -> ConfigType.intAtLeast(Integer.MIN_VALUE);
            case SHORT -> ConfigType.number(Short.MIN_VALUE, Short.MAX_VALUE).as(kind);
            case LONG -> ConfigType.atLeast(Long.MIN_VALUE);
            case DOUBLE -> ConfigType.decimal();
            case STRING, LIST, CLASS, PASSWORD -> ConfigType.text(1_024).as(kind);
        };
    }

    private static Map<String, KafkaOption> load() {
        Map<String, KafkaOption> options = new LinkedHashMap<>();
        String doc = "";
        try (InputStream table = Objects.requireNonNull(KafkaOption.class.getResourceAsStream("kafka-options.txt"))) {
            for (String line : new String(table.readAllBytes(), StandardCharsets.UTF_8)
                    .lines()
                    .toList()) {
                if (line.startsWith(" ")) {
                    String[] fields = line.strip().split(" ", -1);
                    String[] option = fields[0].split("=", 2);
                    ConfigType<?> type = anyValue(Kind.valueOf(fields[1]));
                    var definition = new ConfigKey<>(option[0], type, option.length > 1 ? option[1] : null, doc);
                    options.put(option[0], new KafkaOption(definition, fields.length > 2));
                } else {
                    doc = line;
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return Collections.unmodifiableMap(options);
    }
}
