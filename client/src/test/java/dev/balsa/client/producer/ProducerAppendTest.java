package dev.balsa.client.producer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.balsa.client.BalsaException;
import dev.balsa.client.fake.FakeCluster;
import dev.balsa.client.fake.ScriptedAppends;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.common.record.RecordBatch;
import dev.balsa.proto.v1.PartitionWrite;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests {@code append} against a leader with scripted results. */
class ProducerAppendTest {
    private final FakeCluster cluster = ProducerFixture.cluster(1, 1);
    private final ScriptedAppends leader = cluster.appends();
    private final BalsaProducer<String, String> producer = ProducerFixture.producer(cluster, Map.of());

    @AfterEach
    void close() {
        producer.close();
        cluster.close();
    }

    @Test
    void retryRepeatsTheRequestAndTheNextAppendFencesIt() throws Exception {
        leader.fail(ErrorReason.LEADERSHIP_LOST, Map.of());
        assertEquals(6, append(5));
        assertEquals(7, append(6));
        List<PartitionWrite> writes = leader.received();
        assertEquals(writes.get(0), writes.get(1));
        RecordBatch first =
                RecordBatch.of(ByteBuffer.wrap(writes.get(0).getEncodedBatch().toByteArray()));
        RecordBatch next =
                RecordBatch.of(ByteBuffer.wrap(writes.get(2).getEncodedBatch().toByteArray()));
        assertEquals(first.producerId(), next.producerId());
        assertEquals(first.producerEpoch() + 1, next.producerEpoch());
    }

    @Test
    void mismatchSettlesAnUnknownAttemptOnlyIfTheExpectedOffsetIsTaken() {
        for (int i = 0; i < 2; i++) {
            leader.fail(ErrorReason.COMMIT_TIMEOUT, Map.of());
            leader.fail(ErrorReason.END_OFFSET_MISMATCH, Map.of("end_offset", "8"));
        }
        assertEquals(
                8,
                assertThrows(EndOffsetMismatchException.class, () -> append(5)).endOffset());
        assertFalse(assertThrows(BalsaException.class, () -> append(9)).definitelyNotWritten());
    }

    private long append(long expectedOffset) {
        String topic = ProducerFixture.TOPIC;
        return producer.append(topic, 0, List.of(new ProducerRecord<>(topic, "event")), expectedOffset);
    }
}
