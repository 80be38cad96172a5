package dev.balsa.kafka.protocol;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.stream.IntStream;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataRequestData.MetadataRequestTopic;
import org.apache.kafka.common.protocol.MessageUtil;
import org.junit.jupiter.api.Test;

/** Tests the limit on the time to decode a request, with a clock that advances as an ordinary request is read. */
class BoundedReaderTest {
    private static final short VERSION = 1;
    private static final int TOPICS = 20_000;
    /** A topic is two fields, a length and a name, of this size together. */
    private static final int TOPIC_BYTES = 13;

    private final MetadataRequestData request = new MetadataRequestData()
            .setTopics(IntStream.range(0, TOPICS)
                    .mapToObj(i -> new MetadataRequestTopic().setName("topic-%05d".formatted(i)))
                    .toList());
    private final ByteBuffer bytes =
            MessageUtil.toByteBufferAccessor(request, VERSION).buffer();

    /** The request takes 0.3 s in all, which is more than a small one may. */
    @Test
    void largeRequestGetsTimeForEachField() {
        assertEquals(request, decode(Duration.ofNanos(15_000)));
    }

    @Test
    void slowRequestIsRejectedBeforeItsEnd() {
        var rejected = assertThrows(InvalidRequestException.class, () -> decode(Duration.ofMillis(1)));
        assertTrue(String.valueOf(rejected.getMessage()).contains("too long to decode"), rejected::toString);
        assertTrue(bytes.position() / TOPIC_BYTES < 500, bytes::toString);
    }

    private MetadataRequestData decode(Duration timePerTopic) {
        // The thread's earlier work does not count.
        long startNanos = Duration.ofHours(1).toNanos();
        var reader = new BoundedReader(
                bytes, null, () -> startNanos + timePerTopic.toNanos() * bytes.position() / TOPIC_BYTES);
        return new MetadataRequestData(reader, VERSION);
    }
}
