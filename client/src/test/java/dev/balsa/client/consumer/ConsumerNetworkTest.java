package dev.balsa.client.consumer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.client.TopicPartition;
import dev.balsa.client.fake.ScriptedNetwork;
import dev.balsa.client.serialization.StringDeserializer;
import dev.balsa.proto.v1.FetchRequest;
import dev.balsa.proto.v1.GetMetadataRequest;
import dev.balsa.proto.v1.GetMetadataResponse;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Polls on a scripted network. */
class ConsumerNetworkTest {
    private static final TopicPartition PARTITION = new TopicPartition("t", 0);

    private final ScriptedNetwork wire = new ScriptedNetwork();

    @Test
    void fetchSizeFollowsTheLink() {
        try (var consumer = consumer()) {
            assertEquals(128 << 10, transfer(consumer, 10));
            assertEquals(512 << 10, transfer(consumer, 8_000));
            assertEquals(64 << 10, transfer(consumer, 1_000));
        }
    }

    @Test
    void throttledFetchIsRepeatedAfterABackoff() {
        try (var consumer = consumer()) {
            int fetches = 0;
            for (int elapsedMs = 0; elapsedMs < 10_000; elapsedMs += 10) {
                consumer.poll(Duration.ZERO);
                for (var fetch : wire.calls(FetchRequest.class)) {
                    fetch.evict();
                    fetches++;
                }
                wire.pause(10);
            }
            assertTrue(fetches >= 10 && fetches <= 20, fetches + " fetches");
        }
    }

    private BalsaConsumer<String, String> consumer() {
        var options = ConsumerConfig.TABLE.read(
                Map.of("bootstrap.servers", "proxy:1", "single.address", true, "request.timeout.ms", 3_600_000));
        var strings = new StringDeserializer();
        var consumer = new BalsaConsumer<>(options, strings, strings, wire, wire, new Random(1));
        consumer.assign(List.of(PARTITION));
        consumer.seek(PARTITION, 0);
        consumer.poll(Duration.ZERO);
        var metadata = GetMetadataResponse.newBuilder();
        var topic = metadata.addTopicsBuilder().setName("t").setTopicId("id");
        topic.addPartitionsBuilder().getLeaderBuilder().setEndpoint("a:1");
        wire.calls(GetMetadataRequest.class).get(0).respond(metadata.build());

        return consumer;
    }

    /** Returns the size limit of the next fetch, whose response takes this long to arrive. */
    private int transfer(BalsaConsumer<?, ?> consumer, long durationMs) {
        consumer.poll(Duration.ZERO);
        var call = wire.calls(FetchRequest.class).get(0);
        assertEquals("proxy:1", call.endpoint());
        int maxBytes = ((FetchRequest) call.sent()).getMaxBytes();
        call.deliver(maxBytes);
        wire.pause(durationMs);
        call.respond(new FetchResult(List.of(), 0));
        return maxBytes;
    }
}
