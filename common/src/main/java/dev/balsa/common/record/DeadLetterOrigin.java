package dev.balsa.common.record;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The topic from which a broker has moved a dead letter. It is stored in a header that clients cannot write.
 *
 * @param originId the id with which the topic was first created, which its restored and mirrored copies share
 */
public record DeadLetterOrigin(String topic, UUID originId) {
    /** The name of the header. If a record has several, the last one counts. */
    public static final String HEADER = "__dlq.errors.origin.broker";

    /** The name under which a client's {@link #HEADER} is stored. It has the same length. */
    public static final String CLIENT_HEADER = "__dlq.errors.origin.client";

    /** The read-only topic option in which the Kafka listener reports the origin id to {@link #MIRROR_CLIENT_ID}. */
    public static final String ID_OPTION = "balsa.origin.id";

    /** The client id of a mirror's admin client. */
    public static final String MIRROR_CLIENT_ID = "balsa-mirror";

    private static final int MAX_VALUE_BYTES = 512;
    private static final Pattern VALUE =
            Pattern.compile("([\\w.-]{1,249}) (\\p{XDigit}{8}(?:-\\p{XDigit}{4}){3}-\\p{XDigit}{12})");

    /** Reads the value of a header; empty if it is null or malformed. */
    public static Optional<DeadLetterOrigin> parse(@Nullable ByteBuffer value) {
        if (value == null || value.remaining() > MAX_VALUE_BYTES) {
            return Optional.empty();
        }
        Matcher parts = VALUE.matcher(StandardCharsets.US_ASCII.decode(value.duplicate()));
        return parts.matches()
                ? Optional.of(new DeadLetterOrigin(parts.group(1), UUID.fromString(parts.group(2))))
                : Optional.empty();
    }

    public BatchRecord.Header toHeader() {
        return new BatchRecord.Header(HEADER, StandardCharsets.US_ASCII.encode(topic + " " + originId));
    }
}
