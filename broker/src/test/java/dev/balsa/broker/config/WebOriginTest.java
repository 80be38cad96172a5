package dev.balsa.broker.config;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class WebOriginTest {
    @ParameterizedTest
    @CsvSource({
        "HTTPS://App.Example:443,https://app.example",
        "http://a:80,http://a",
        "https://[::1]:80,https://[::1]:80"
    })
    void originIsSpelledAsBrowsersSendIt(String configured, String sent) {
        assertEquals(sent, WebOrigin.normalize(configured));
    }

    @ParameterizedTest
    @ValueSource(strings = {"*", "https://*.example", "null", "app.example", "https://app.example/", ""})
    void whatIsNotOneOriginIsRejected(String configured) {
        assertThrows(IllegalArgumentException.class, () -> WebOrigin.normalize(configured));
    }
}
