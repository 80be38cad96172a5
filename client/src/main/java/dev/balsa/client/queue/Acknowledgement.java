package dev.balsa.client.queue;

import dev.balsa.proto.v1.AcknowledgeType;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CodingErrorAction;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** Ends or renews the lock of a {@link Delivery#receipt}. A dead letter carries the first 1,024 bytes of a reason. */
public final class Acknowledgement {
    private static final int MAX_REASON_BYTES = 1024;
    private static final Duration MAX_DELAY = Duration.ofDays(7);

    private final dev.balsa.proto.v1.Acknowledgement message;

    private Acknowledgement(String receipt, AcknowledgeType type, String reason, @Nullable Duration delay) {
        var builder = dev.balsa.proto.v1.Acknowledgement.newBuilder()
                .setReceipt(receipt)
                .setType(type)
                .setReason(truncate(reason));
        if (delay != null) {
            builder.setDelayMs(delay.toMillis());
        }
        this.message = builder.build();
    }

    /** Finishes the record. */
    public static Acknowledgement accept(String receipt) {
        return new Acknowledgement(receipt, AcknowledgeType.ACKNOWLEDGE_TYPE_ACCEPT, "", null);
    }

    /** Has the record delivered again after the group's backoff, or dead-lettered at the group's delivery limit. */
    public static Acknowledgement release(String receipt, String reason) {
        return new Acknowledgement(receipt, AcknowledgeType.ACKNOWLEDGE_TYPE_RELEASE, reason, null);
    }

    /** Releases the record with a delay of 0 to 7 days instead of the group's backoff. */
    public static Acknowledgement release(String receipt, String reason, Duration delay) {
        return new Acknowledgement(receipt, AcknowledgeType.ACKNOWLEDGE_TYPE_RELEASE, reason, checkDelay(delay));
    }

    /** Dead-letters the record, or drops it if the group has no dead-letter topic. */
    public static Acknowledgement reject(String receipt, String reason) {
        return new Acknowledgement(receipt, AcknowledgeType.ACKNOWLEDGE_TYPE_REJECT, reason, null);
    }

    /** Returns a record that was not processed. It is available at once, and this delivery does not count. */
    public static Acknowledgement giveBack(String receipt) {
        return new Acknowledgement(receipt, AcknowledgeType.ACKNOWLEDGE_TYPE_RETURN, "", null);
    }

    /** Starts the lock again. */
    public static Acknowledgement renew(String receipt) {
        return new Acknowledgement(receipt, AcknowledgeType.ACKNOWLEDGE_TYPE_RENEW, "", null);
    }

    static Acknowledgement start(String receipt) {
        return new Acknowledgement(receipt, AcknowledgeType.ACKNOWLEDGE_TYPE_START, "", null);
    }

    private static String truncate(String reason) {
        if (reason.length() <= MAX_REASON_BYTES / 3) {
            return reason;
        }
        // The encoder stops before the first character that does not fit.
        CharBuffer characters = CharBuffer.wrap(reason);
        StandardCharsets.UTF_8
                .newEncoder()
                .onMalformedInput(CodingErrorAction.REPLACE)
                .encode(characters, ByteBuffer.allocate(MAX_REASON_BYTES), true);
        return reason.substring(0, characters.position());
    }

    static Duration checkDelay(Duration delay) {
        if (delay.isNegative() || delay.compareTo(MAX_DELAY) > 0) {
            throw new IllegalArgumentException("the delay is " + delay + "; use 0 to 7 days");
        }
        return delay;
    }

    boolean isRenewal() {
        return message.getType() == AcknowledgeType.ACKNOWLEDGE_TYPE_RENEW
                || message.getType() == AcknowledgeType.ACKNOWLEDGE_TYPE_START;
    }

    dev.balsa.proto.v1.Acknowledgement message() {
        return message;
    }
}
