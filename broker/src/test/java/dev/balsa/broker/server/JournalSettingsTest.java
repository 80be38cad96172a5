package dev.balsa.broker.server;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.balsa.broker.config.ConfigReader;
import dev.balsa.log.JournalCount;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class JournalSettingsTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            # journal.count | log.dirs | cores | heap in MiB | journals
            0 | a     |  2 | 1024 | 1
            0 | a     | 16 | 1024 | 8
            0 | a     | 64 | 8192 | 8
            0 | a,b,c | 16 | 4096 | 3
            0 | a     | 16 |   96 | 1
            3 | a,b   |  2 |   96 | 3
            """)
    void countFollowsTheLoopsUnlessItIsSet(int configured, String directories, int cores, long heapMib, int journals)
            throws Exception {
        BrokerSettings settings = BrokerSettings.of(new ConfigReader(BrokerSettings.OPTIONS)
                .overrides(Map.of("node.id", "1", "log.dirs", directories, "journal.count", "" + configured))
                .read());

        assertEquals(
                new JournalCount(journals, configured == 0, cores / 2), settings.journalCount(cores, heapMib << 20));
    }
}
