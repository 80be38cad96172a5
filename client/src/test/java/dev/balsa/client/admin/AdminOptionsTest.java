package dev.balsa.client.admin;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.Map;
import org.junit.jupiter.api.Test;

class AdminOptionsTest {
    @Test
    void dropsProducerOnlyOptions() {
        assertEquals(
                Map.of("bootstrap.servers", "a:1", "client.id", "me"),
                AdminOptions.selectFrom(Map.of("bootstrap.servers", "a:1", "client.id", "me", "linger.ms", "5")));
    }
}
