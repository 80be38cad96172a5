package dev.balsa.client.producer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.client.fake.ScriptedNetwork;
import dev.balsa.client.net.ClientNetwork;
import dev.balsa.client.net.Inbox;
import dev.balsa.client.net.MetadataCache;
import dev.balsa.proto.v1.AckLevel;
import dev.balsa.proto.v1.GetMetadataRequest;
import dev.balsa.proto.v1.GetMetadataResponse;
import dev.balsa.proto.v1.InitProducerRequest;
import dev.balsa.proto.v1.InitProducerResponse;
import dev.balsa.proto.v1.ProduceStreamRequest;
import dev.balsa.proto.v1.ProduceStreamResponse;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.slf4j.helpers.NOPLogger;

/** Steps the sender on a scripted network, on which broker {@code a:1} leads. */
class ProducerNetworkTest {
    private final ScriptedNetwork wire = new ScriptedNetwork();
    private final ProducerMetrics metrics = new ProducerMetrics();
    private final MemoryBudget budget = new MemoryBudget(32 << 20, () -> {});
    private final BatchAccumulator accumulator =
            new BatchAccumulator(new BatchSize(1, 1 << 20), wire, budget, metrics, () -> {});
    private Sender sender = sender(wire.connect(false, "a:1", "b:1"), false);

    @Test
    void returnsToTheLeaderOnlyAfterTheForwardedWritesHaveEnded() {
        wire.silence("a:1");
        DeliveryFuture first = append(1);
        run(4_000);
        assertEquals("b:1", stream().endpoint());
        ProduceStreamRequest forwarded = (ProduceStreamRequest) stream().sent();
        assertTrue(forwarded.getForward());

        wire.silence();
        run(3_000);
        DeliveryFuture second = append(1);
        run(1_000);
        assertEquals(forwarded, stream().sent());
        acknowledge(forwarded.getCorrelationId());
        assertTrue(first.isDone());
        assertFalse(second.isDone());
        assertEquals("a:1", stream().endpoint());
        assertFalse(((ProduceStreamRequest) stream().sent()).getForward());
    }

    @Test
    void requestDoesNotTimeOutBehindEarlierOnes() {
        List<DeliveryFuture> deliveries = List.of(append(1), append(1), append(1));
        for (int i = 0; i < deliveries.size(); i++) {
            run(25_000);
            acknowledge(i);
            assertTrue(deliveries.get(i).isDone());
        }
    }

    @Test
    void largeBatchGetsMoreTime() {
        DeliveryFuture delivery = append(1_000_000);
        run(55_000);
        acknowledge(0);
        assertTrue(delivery.isDone());
    }

    @Test
    void stuckStreamBehindAProxyIsReplaced() {
        sender = sender(wire.connect(true, "b:1"), true);
        DeliveryFuture delivery = append(1);
        run(1_000);
        var stuck = stream();
        run(2_000);
        assertNotEquals(stuck, stream());
        acknowledge(((ProduceStreamRequest) stream().sent()).getCorrelationId());
        assertTrue(delivery.isDone());
    }

    @Test
    void slowBrokerBehindAProxyGetsMoreTime() {
        sender = sender(wire.connect(true, "b:1"), true);
        append(1);
        run(28_000);
        var slow = stream();
        run(5_000);
        assertEquals(slow, stream());
    }

    @Test
    void writeWithoutIdempotenceIsNeverStuck() {
        sender = sender(wire.connect(true, "b:1"), false);
        append(1);
        run(1_000);
        var first = stream();
        run(25_000);
        assertEquals(first, stream());
    }

    private Sender sender(ClientNetwork network, boolean idempotent) {
        return new Sender(
                ProducerSettings.of(
                        ProducerConfig.TABLE.read(Map.of(
                                "bootstrap.servers",
                                String.join(",", network.brokers()),
                                "enable.idempotence",
                                idempotent)),
                        NOPLogger.NOP_LOGGER),
                wire,
                new Random(1),
                new Inbox(),
                network.newChannels(),
                network.newChannels(),
                new MetadataCache(),
                accumulator,
                budget,
                metrics,
                "test");
    }

    private DeliveryFuture append(int bytes) {
        return accumulator.append("t", 0, new OutgoingRecord(0, null, new byte[bytes], List.of(), null));
    }

    private ScriptedNetwork.Call<?, ?> stream() {
        var streams = wire.calls(ProduceStreamRequest.class);
        assertEquals(1, streams.size());
        return streams.get(0);
    }

    private void acknowledge(long correlationId) {
        var response = ProduceStreamResponse.newBuilder().setCorrelationId(correlationId);
        response.addResultsBuilder().getResultBuilder().getAppendedBuilder().setReached(AckLevel.ACK_LEVEL_QUORUM);
        stream().emit(response.build());
        run(100);
    }

    private void run(long durationMs) {
        var metadata = GetMetadataResponse.newBuilder();
        metadata.addTopicsBuilder()
                .setName("t")
                .addPartitionsBuilder()
                .getLeaderBuilder()
                .setEndpoint("a:1");
        for (long elapsedMs = 0; elapsedMs < durationMs; elapsedMs += 100) {
            sender.runOnce();
            wire.calls(GetMetadataRequest.class).stream()
                    .filter(call -> call.endpoint().equals("b:1"))
                    .forEach(call -> call.respond(metadata.build()));
            wire.calls(InitProducerRequest.class)
                    .forEach(call -> call.respond(
                            InitProducerResponse.newBuilder().setProducerId(1).build()));
            wire.run(100);
        }
    }
}
