package dev.balsa.client.consumer;

import static dev.balsa.client.consumer.ConsumerFixture.LONG;
import static dev.balsa.client.consumer.ConsumerFixture.P0;
import static dev.balsa.client.consumer.ConsumerFixture.SHORT;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.balsa.client.fake.FakeCluster;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** As in Kafka, only {@code poll} and {@code position} resolve a position, and only {@code poll} resets it. */
class LazyPositionTest {
    private final FakeCluster cluster = ConsumerFixture.cluster(1, 1);
    private final BalsaConsumer<String, String> consumer = ConsumerFixture.consumer(
            cluster,
            Map.of(ConsumerConfig.GROUP_ID_CONFIG, "readers", ConsumerConfig.ENABLE_AUTO_COMMIT_CONFIG, false));

    @BeforeEach
    void assign() {
        ConsumerFixture.write(cluster, P0, 0, 1);
        consumer.assign(List.of(P0));
    }

    @AfterEach
    void close() {
        consumer.close();
        cluster.close();
    }

    /** Runs the event loop for long enough to finish any request that it starts. */
    private void makeOtherCalls() {
        for (int i = 0; i < 10; i++) {
            consumer.endOffsets(List.of(P0));
            consumer.committed(Set.of(P0));
        }
    }

    @Test
    void commitsNothingForAPartitionThatWasNeverPolled() {
        makeOtherCalls();
        consumer.commitSync();
        assertEquals(Map.of(), cluster.group().committed());
    }

    @Test
    void seekToEndIsResolvedWhenThePositionIsNeeded() {
        ConsumerFixture.read(consumer, 3);
        consumer.seekToEnd(List.of(P0));
        makeOtherCalls();
        ConsumerFixture.write(cluster, P0, 3, 1);
        assertEquals(6, consumer.position(P0));
    }

    @Test
    void seekPastTheEndHoldsUntilThePoll() {
        ConsumerFixture.read(consumer, 3);
        consumer.seek(P0, 5);
        makeOtherCalls();
        ConsumerFixture.write(cluster, P0, 3, 1);
        assertEquals(List.of("5"), ConsumerFixture.values(ConsumerFixture.read(consumer, 1)));
    }

    @Test
    void nextPollChecksAgainAfterAnOffsetError() {
        Map<String, ?> options =
                Map.of(ConsumerConfig.GROUP_ID_CONFIG, "readers", ConsumerConfig.AUTO_OFFSET_RESET_CONFIG, "none");
        try (BalsaConsumer<String, String> strict = ConsumerFixture.consumer(cluster, options)) {
            strict.assign(List.of(P0));
            assertThrows(NoOffsetForPartitionException.class, () -> strict.poll(LONG));
            assertThrows(NoOffsetForPartitionException.class, () -> strict.position(P0));
            strict.commitSync(Map.of(P0, new OffsetAndMetadata(5)));
            assertThrows(OffsetOutOfRangeException.class, () -> strict.poll(LONG));
            assertThrows(OffsetOutOfRangeException.class, () -> strict.poll(LONG));
            ConsumerFixture.write(cluster, P0, 3, 1);
            assertEquals(List.of("5"), ConsumerFixture.values(ConsumerFixture.read(strict, 1)));
        }
    }

    @Test
    void resumeDoesNotResetThePosition() {
        consumer.seek(P0, 5);
        consumer.pause(List.of(P0));
        consumer.poll(SHORT);
        consumer.resume(List.of(P0));
        makeOtherCalls();
        assertEquals(5, consumer.position(P0));
    }
}
