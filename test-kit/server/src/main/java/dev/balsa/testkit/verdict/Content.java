package dev.balsa.testkit.verdict;

import dev.balsa.common.record.BatchRecord;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Identifies a record by hashes of its key and value. Headers and timestamps are left out, since an application that
 * sends a record again may renew them.
 */
record Content(long key, long value) {
    private static final long ABSENT = 0;
    private static final int PREVIEW_BYTES = 32;

    static Content of(BatchRecord record) {
        return new Content(hash(record.key()), hash(record.value()));
    }

    boolean hasKey() {
        return key != ABSENT;
    }

    /** The hash of a key or value with this text in UTF-8. */
    static long hash(String text) {
        return hash(ByteBuffer.wrap(text.getBytes(StandardCharsets.UTF_8)));
    }

    private static long hash(@Nullable ByteBuffer bytes) {
        if (bytes == null) {
            return ABSENT;
        }
        try {
            MessageDigest digest = MessageDigest.getInstance("SHA-256");
            digest.update(bytes.duplicate());
            return ByteBuffer.wrap(digest.digest()).getLong();
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every Java platform has SHA-256", e);
        }
    }

    /** Returns the start of the value for messages, as {@code key=value} if there is a key that differs from it. */
    static String preview(BatchRecord record) {
        return (record.key() == null || Objects.equals(record.key(), record.value()) ? "" : preview(record.key()) + "=")
                + preview(record.value());
    }

    private static String preview(@Nullable ByteBuffer shown) {
        if (shown == null) {
            return "null";
        }
        int length = Math.min(shown.remaining(), PREVIEW_BYTES);
        String text = StandardCharsets.UTF_8
                .decode(shown.slice(shown.position(), length))
                .toString();
        return length < shown.remaining() ? text + "..." : text;
    }
}
