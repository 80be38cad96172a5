package dev.balsa.broker.replication.leadership;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.raft.RaftGroupId;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class ElectionLogTest {
    private final LeadershipTable table = new LeadershipTable(1, 10_000);
    private final ElectionHistory history = new ElectionHistory(table, () -> Instant.EPOCH, 10_000);
    private long nowNanos;
    private final ElectionLog log = new ElectionLog(history, () -> MetadataImage.EMPTY, () -> nowNanos);
    private final List<String> lines = new ArrayList<>();

    @BeforeEach
    void listen() {
        table.addListener(history::onChange);
    }

    private void run(int seconds) {
        for (int i = 0; i < seconds; i++) {
            log.nextSummary().ifPresent(lines::add);
            nowNanos += TimeUnit.SECONDS.toNanos(1);
        }
    }

    @Test
    void countsALargeBurstAndNamesASmallOne() {
        for (int id = 0; id < 900; id++) {
            table.observe(new RaftGroupId(id), 1, 3);
            table.observe(new RaftGroupId(id), 2, 1 + id % 2);
            run(id % 300 == 299 ? 1 : 0);
        }
        run(60);
        table.observe(RaftGroupId.METADATA, 3, 2);
        run(60);
        assertEquals(
                List.of(
                        "900 elections in 2000 ms, until 2000 ms ago: 900 partitions; causes UNKNOWN (900);"
                                + " from broker 3 (900); to broker 1 (450), broker 2 (450)",
                        "1 election in 0 ms, until 2000 ms ago: the controller from broker 1 to broker 2 in term 3 (UNKNOWN)"),
                lines);
    }

    @Test
    void endlessElectionsAreLoggedPeriodically() {
        for (int term = 1; term < 100; term++) {
            table.observe(RaftGroupId.METADATA, term, 2);
            run(1);
        }
        assertEquals(3, lines.size());
    }
}
