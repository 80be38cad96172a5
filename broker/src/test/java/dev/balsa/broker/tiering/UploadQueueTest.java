package dev.balsa.broker.tiering;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.balsa.broker.testing.TestRetention;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class UploadQueueTest {
    @Test
    void aBacklogWaitsBehindTheOtherPartitions() {
        UploadQueue queue = TestRetention.noUploads();
        List<String> started = new ArrayList<>();
        for (String partition : List.of("a", "b", "c", "d")) {
            queue.awaitTurn(() -> started.add(partition));
        }
        assertEquals(List.of("a", "b"), started);

        queue.endTurn();
        queue.awaitTurn(() -> started.add("a"));
        queue.endTurn();
        queue.endTurn();
        assertEquals(List.of("a", "b", "c", "d", "a"), started);
    }
}
