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
            queue.awaitPermit(() -> started.add(partition));
        }
        assertEquals(List.of("a", "b"), started);

        queue.releasePermit();
        queue.awaitPermit(() -> started.add("a"));
        queue.releasePermit();
        queue.releasePermit();
        assertEquals(List.of("a", "b", "c", "d", "a"), started);
    }
}
