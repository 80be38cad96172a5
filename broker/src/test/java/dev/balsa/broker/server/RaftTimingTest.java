package dev.balsa.broker.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.config.ConfigReader;
import dev.balsa.raft.core.RaftSettings;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Raft timing derived from the election timeout. */
class RaftTimingTest {
    private static BrokerSettings settings(int electionTimeoutMs) throws Exception {
        return BrokerSettings.of(new ConfigReader(BrokerSettings.OPTIONS)
                .overrides(
                        Map.of("node.id", "1", "log.dir", "never-made", "election.timeout.ms", "" + electionTimeoutMs))
                .read());
    }

    @ParameterizedTest
    @ValueSource(ints = {200, 500, 1_000, 60_000})
    void severalHeartbeatsFitInElectionTimeout(int electionTimeoutMs) throws Exception {
        RaftSettings partitions = settings(electionTimeoutMs).raft();
        assertEquals(electionTimeoutMs / 50, partitions.electionTicksMin());
        assertTrue(4 * partitions.heartbeatTicks() <= partitions.electionTicksMin(), partitions.toString());
        assertTrue(partitions.heartbeatTicks() <= 4, "heartbeats also carry the commit index: " + partitions);
    }

    @Test
    void metadataGroupHasShorterHeartbeatInterval() throws Exception {
        BrokerSettings settings = settings(1_000);
        assertEquals(4, settings.raft().heartbeatTicks());
        assertEquals(2, settings.metadataRaft(0).heartbeatTicks());
        assertEquals(2, settings.metadataRaft(-1).heartbeatTicks());
    }
}
