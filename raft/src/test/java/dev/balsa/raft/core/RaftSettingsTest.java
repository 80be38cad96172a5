package dev.balsa.raft.core;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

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
}
