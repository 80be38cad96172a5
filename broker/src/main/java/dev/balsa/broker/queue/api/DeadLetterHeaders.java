package dev.balsa.broker.queue.api;

import com.google.protobuf.ByteString;
import dev.balsa.broker.queue.leader.DeadLetter;
import dev.balsa.common.record.BatchRecord;
import dev.balsa.common.record.DeadLetterOrigin;
import dev.balsa.proto.v1.Record;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;

/** The headers that tell where a dead letter came from (KIP-1191), and its origin. Their values are UTF-8 text. */
final class DeadLetterHeaders {
    private static final String PREFIX = "__dlq.errors.";
    static final String PARTITION = PREFIX + "partition";
    static final String GROUP = PREFIX + "group";

    private DeadLetterHeaders() {}

    static List<BatchRecord.Header> of(DeadLetter deadLetter) {
        return List.of(
                header(PREFIX + "topic", deadLetter.source().topic()),
                header(PARTITION, deadLetter.source().partition()),
                header(PREFIX + "offset", deadLetter.offset()),
                header(GROUP, deadLetter.group()),
                header(PREFIX + "delivery.count", deadLetter.deliveryCount()),
                header(PREFIX + "message", deadLetter.cause()),
                new DeadLetterOrigin(deadLetter.source().topic(), deadLetter.originId()).toHeader());
    }

    private static BatchRecord.Header header(String key, Object value) {
        return new BatchRecord.Header(key, StandardCharsets.UTF_8.encode(value.toString()));
    }

    static boolean isReserved(String key) {
        return key.startsWith(PREFIX);
    }

    /** Empty unless a broker has written the record, or a mirror that may write to the origin's topic. */
    static Optional<DeadLetterOrigin> origin(Record deadLetter) {
        return DeadLetterOrigin.parse(last(deadLetter, DeadLetterOrigin.HEADER).asReadOnlyByteBuffer());
    }

    /** Returns the last value of a header, or an empty string. */
    static String value(Record deadLetter, String key) {
        return last(deadLetter, key).toStringUtf8();
    }

    private static ByteString last(Record deadLetter, String key) {
        return deadLetter.getHeadersList().reversed().stream()
                .filter(header -> header.getKey().equals(key))
                .map(header -> header.getValue())
                .findFirst()
                .orElse(ByteString.EMPTY);
    }
}
