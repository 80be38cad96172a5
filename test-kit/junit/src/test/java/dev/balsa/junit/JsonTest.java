package dev.balsa.junit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class JsonTest {
    @Test
    void writesNestedValuesAndOmitsNull() {
        Json json = Json.of("a", List.of("x", Json.of("b", 1))).with("c", null).with("d", Map.of("e", true));
        assertEquals("{\"a\":[\"x\",{\"b\":1}],\"d\":{\"e\":true}}", json.toString());
    }

    @Test
    void anyTextSurvivesARoundTrip() {
        String text = "\"quoted\" \\ / \n\t\0 é " + Character.toString(0x1F600);
        assertEquals(text, Json.parse(Json.of("text", text).toString()).text("text"));
    }

    @Test
    void readsEveryKindOfValue() {
        Json json = Json.parse("""
                { "big": 9007199254740993, "real": -1.5e2, "yes": true, "none": null, "list": [ {}, {"a": "\\n\\/"} ] }
                """);
        assertEquals(9_007_199_254_740_993L, json.number("big"));
        assertEquals(-150, json.integer("real"));
        assertTrue(json.flag("yes"));
        assertNull(json.textOrNull("none"));
        assertEquals("\n/", json.list("list", Json.class).get(1).text("a"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "<html>", "{", "{\"a\":}", "{\"a\":\"b", "{\"a\":\"\\x\"}", "{\"a\":1,}", "{} {}"})
    void rejectsMalformedText(String text) {
        assertThrows(IllegalArgumentException.class, () -> Json.parse(text));
    }
}
