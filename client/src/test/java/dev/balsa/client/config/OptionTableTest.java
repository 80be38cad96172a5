package dev.balsa.client.config;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.client.consumer.ConsumerConfig;
import dev.balsa.client.producer.ProducerConfig;
import dev.balsa.common.config.ConfigKey;
import java.math.BigInteger;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests the defaults and validation of every option. */
class OptionTableTest {
    private static final Pattern BOUNDS = Pattern.compile("(-?[0-9]+) to ([0-9]+)");

    private static Map<String, Object> given(String name, Object value) {
        Map<String, Object> given = new HashMap<>();
        given.put("bootstrap.servers", "localhost:9092");
        given.put(name, value);
        return given;
    }

    static Stream<Arguments> options() {
        return Stream.of(ProducerConfig.TABLE, ConsumerConfig.TABLE)
                .flatMap(table -> table.options().stream().map(option -> Arguments.of(table, option)));
    }

    @ParameterizedTest
    @MethodSource("options")
    void errorNamesInvalidOption(OptionTable table, ConfigKey<?> option) {
        for (Object bad : bad(option)) {
            ConfigException rejected =
                    assertThrows(ConfigException.class, () -> table.read(given(option.name(), bad)), "value " + bad);
            assertTrue(String.valueOf(rejected.getMessage()).contains(option.name()), rejected.getMessage());
        }
    }

    private static List<Object> bad(ConfigKey<?> option) {
        Matcher range = BOUNDS.matcher(option.range());
        if (range.matches()) {
            return List.of(
                    Long.parseLong(range.group(1)) - 1,
                    new BigInteger(range.group(2)).add(BigInteger.ONE),
                    "x",
                    "1.5",
                    "");
        }
        return switch (option.range()) {
            case "any string" -> List.of();
            case "a non-empty string" -> List.of(" ");
            case "a comma-separated list" -> List.of("", " , ");
            case "true or false" -> List.of("yes", "1", "");
            case "https, or empty" -> List.of("neither");
            case "a class name, class or instance" -> List.of("no.such.Class", "java.lang.String", 7);
            default -> List.of("neither", "");
        };
    }

    @ParameterizedTest
    @MethodSource("options")
    void acceptsBoundaryValues(OptionTable table, ConfigKey<?> option) {
        Matcher range = BOUNDS.matcher(option.range());
        if (range.matches()) {
            assertDoesNotThrow(() -> table.read(given(option.name(), Long.valueOf(range.group(1)))));
            assertDoesNotThrow(() -> table.read(given(option.name(), range.group(2))));
        }
        assertTrue(option.doc().length() > 10, option.name());
    }

    @Test
    void appliesDefaults() {
        OptionValues values = ProducerConfig.TABLE.read(given("acks", " ALL "));
        assertEquals("all", values.text("acks"));
        assertTrue(values.isSet("acks"));
        assertEquals(Integer.MAX_VALUE, values.intValue("retries"));
        assertEquals(33_554_432, values.longValue("buffer.memory"));
        assertEquals(false, values.isSet("retries"));
        assertEquals(List.of(), values.warnings());
    }

    @Test
    void missingAndNullAreErrors() {
        assertThrows(ConfigException.class, () -> ProducerConfig.TABLE.read(Map.of()));
        Map<String, Object> withNull = given("acks", "all");
        withNull.put("retries", null);
        assertThrows(ConfigException.class, () -> ProducerConfig.TABLE.read(withNull));
    }

    @Test
    void unknownKeysAreWarnedAboutWithASuggestion() {
        Properties properties = new Properties();
        properties.setProperty("bootstrap.servers", "a:1, b:2,,a:1");
        properties.setProperty("linger.msec", "5");
        properties.setProperty("batch", "5");
        properties.setProperty("something.else.entirely", "1");
        OptionValues values = ProducerConfig.TABLE.read(properties);
        assertEquals(List.of("a:1", "b:2"), values.list("bootstrap.servers"));
        assertEquals(4, values.warnings().size());
        assertTrue(values.warnings().stream().anyMatch(w -> w.contains("a:1 twice")));
        assertTrue(values.warnings().stream().anyMatch(w -> w.contains("did you mean batch.size?")));
        assertTrue(values.warnings().stream()
                .anyMatch(w -> w.contains("linger.msec") && w.contains("did you mean linger.ms?")));
        assertTrue(values.warnings().stream()
                .anyMatch(w -> w.contains("something.else.entirely") && !w.contains("did you mean")));
    }

    @Test
    void mapsKafkaClassNames() {
        OptionValues values = ProducerConfig.TABLE.read(
                given("key.serializer", "org.apache.kafka.common.serialization.StringSerializer"));
        assertEquals(
                "dev.balsa.client.serialization.StringSerializer",
                values.instance("key.serializer", Object.class)
                        .orElseThrow()
                        .getClass()
                        .getName());
    }
}
