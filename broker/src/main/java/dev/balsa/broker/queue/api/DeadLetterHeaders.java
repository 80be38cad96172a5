package dev.balsa.broker.queue.api;

import dev.balsa.broker.queue.leader.DeadLetter;
import dev.balsa.common.record.BatchRecord;
import dev.balsa.proto.v1.Record;
import java.nio.charset.StandardCharsets;
import java.util.List;

/** The headers that tell where a dead letter came from (KIP-1191). Their values are UTF-8 text. */
final class DeadLetterHeaders {
    private static final String PREFIX = "__dlq.errors.";
    static final String TOPIC = PREFIX + "topic";
    static final String PARTITION = PREFIX + "partition";
    static final String GROUP = PREFIX + "group";

    private DeadLetterHeaders() {}

    static List<BatchRecord.Header> of(DeadLetter deadLetter) {
        return List.of(
                header(TOPIC, deadLetter.source().topic()),
                header(PARTITION, deadLetter.source().partition()),
                header(PREFIX + "offset", deadLetter.offset()),
                header(GROUP, deadLetter.group()),
                header(PREFIX + "delivery.count", deadLetter.deliveryCount()),
                header(PREFIX + "message", deadLetter.cause()));
    }

    private static BatchRecord.Header header(String key, Object value) {
        return new BatchRecord.Header(key, StandardCharsets.UTF_8.encode(value.toString()));
    }

    static boolean isReserved(String key) {
        return key.startsWith(PREFIX);
    }

    /** Returns the last value of a header, or an empty string. */
    static String value(Record deadLetter, String key) {
        return deadLetter.getHeadersList().reversed().stream()
                .filter(header -> header.getKey().equals(key))
                .map(header -> header.getValue().toStringUtf8())
                .findFirst()
                .orElse("");
    }
}
