package dev.balsa.broker.metadata;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.error.FailureException;
import dev.balsa.common.error.ErrorReason;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Topic name validation, and the escaping of invalid names in error messages. */
class TopicNameTest {
    @ParameterizedTest
    @ValueSource(strings = {"a", "orders", "Orders.v1_2-x", "...", "0", "__groups"})
    void legalNamesPass(String name) {
        assertDoesNotThrow(() -> TopicName.check(name));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                ".",
                "..",
                "../x",
                "a/b",
                "a\\b",
                "a b",
                "caf\u00e9",
                "a\u0000b",
                "\u001b[31mred",
                "line\nbreak",
                "\u202egnirts",
                "a:b",
                "%2e%2e"
            })
    void rejectsAndEscapesMaliciousNames(String name) {
        FailureException error = assertThrows(FailureException.class, () -> TopicName.check(name));
        assertEquals(ErrorReason.INVALID_NAME, error.failure().reason());
        assertTrue(error.failure().message().chars().allMatch(c -> c >= ' ' && c <= '~'), error.getMessage());
    }

    @Test
    void limitsNameAndErrorLength() {
        assertDoesNotThrow(() -> TopicName.check("x".repeat(249)));
        FailureException error = assertThrows(FailureException.class, () -> TopicName.check("x".repeat(300)));
        assertTrue(error.failure().message().length() < 250, error.getMessage());
    }

    @Test
    void internalNamesAreNotForUsers() {
        assertThrows(FailureException.class, () -> TopicName.checkForUsers("__groups"));
        assertDoesNotThrow(() -> TopicName.checkForUsers("_offsets"));
    }

    @Test
    void dotsAndUnderscoresCollide() {
        assertTrue(TopicName.collides("a.b", "a_b"));
        assertFalse(TopicName.collides("a.b", "a-b"));
    }

    @Test
    void quotesAreEscaped() {
        assertEquals("\"a\\\"b\\\\\\u000a\"", TopicName.quoted("a\"b\\\n"));
    }
}
