package dev.balsa.raft.core;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.raft.liveness.LivenessTimeouts;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RaftSettingsTest {
    @ParameterizedTest
    @ValueSource(
            strings = {
                "heartbeat=0",
                "heartbeat=10",
                "election-max=9",
                "reconnect-min=-1",
                "reconnect-min=7",
                "first-election=-1",
                "append=0",
                "in-flight=0",
                "uncommitted=0",
                "cache=-1"
            })
    void rejectsInvalidValue(String change) {
        var e = assertThrows(IllegalArgumentException.class, () -> TestSettings.with(TestSettings.SMALL, change));
        assertTrue(e.getMessage().contains(" must "), e::getMessage);
    }

    @Test
    void onlyTheFirstTimeoutIsReplaced() {
        RaftSettings changed = RaftSettings.DEFAULT.withFirstElectionTicks(3);
        assertEquals(3, changed.firstElectionTicks());
        assertEquals(RaftSettings.DEFAULT, changed.withFirstElectionTicks(0));
    }

    @Test
    void acceptsTheSmallestValues() {
        RaftSettings smallest = TestSettings.of(
                "heartbeat=1 election-min=2 election-max=2 reconnect-min=0 reconnect-max=0 append=1 in-flight=1 uncommitted=1");
        assertEquals(new LivenessTimeouts(1, 2, 2), smallest.livenessTimeouts());
    }
}
