package dev.balsa.log;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.balsa.log.store.StoreInspection;
import dev.balsa.raft.RaftGroupId;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests offline inspection of a data directory. */
class StoreInspectionTest {
    private final StoreFixture fixture = new StoreFixture(StoreFixture.SMALL);

    StoreInspectionTest() throws IOException {}

    @Test
    void listsRecreatedReplica() throws IOException {
        for (long group = 1; group <= 3; group++) {
            fixture.create(group);
        }
        fixture.store().drop(new RaftGroupId(1));
        fixture.store().drop(new RaftGroupId(2));
        fixture.create(2);
        fixture.store().close();
        try (StoreInspection inspection = StoreInspection.open(fixture.disk, StoreFixture.DIRECTORY)) {
            assertEquals(
                    List.of("t-2", "t-3"),
                    inspection.replicas().stream()
                            .map(StoreInspection.Replica::name)
                            .toList());
        }
    }
}
