package dev.balsa.kafka.admin;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class TopicHandlersTest {
    @Test
    void aRequestForManyTopicsFitsIntoTheQueueOfTheController() {
        List<Integer> topics = IntStream.range(0, 2_500).boxed().toList();
        List<Integer> started = new ArrayList<>();
        var committed = new CompletableFuture<Boolean>();

        var results = TopicHandlers.oncePerTopic(topics, topic -> topic, (topic, _) -> {
            started.add(topic);
            return committed.thenApply(_ -> topic);
        });

        assertEquals(1_000, started.size());
        committed.complete(true);
        assertEquals(topics, results.join());
    }
}
