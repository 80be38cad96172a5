package dev.balsa.broker.queue.api;

import dev.balsa.broker.error.FailureException;
import dev.balsa.common.error.ErrorReason;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.zip.CRC32C;

/**
 * Encodes the receipts of one group. The checksum covers the group and the cluster, since a restored cluster has the
 * same queue ids. It detects mistakes and grants nothing: every acknowledgement is authorized. Thread-safe.
 */
final class Receipts {
    private static final byte VERSION = 1;
    private static final int BODY_BYTES = 1 + 3 * Long.BYTES + Integer.BYTES;
    private static final int BYTES = BODY_BYTES + Integer.BYTES;

    record Receipt(long queueId, int partition, long offset, long acquisitionId) {}

    private final byte[] scope;

    Receipts(String clusterId, String group) {
        scope = (clusterId + "/" + group).getBytes(StandardCharsets.UTF_8);
    }

    String encode(Receipt receipt) {
        ByteBuffer bytes = ByteBuffer.allocate(BYTES)
                .put(VERSION)
                .putLong(receipt.queueId())
                .putInt(receipt.partition())
                .putLong(receipt.offset())
                .putLong(receipt.acquisitionId());
        return Base64.getUrlEncoder()
                .encodeToString(bytes.putInt(checksum(bytes)).array());
    }

    /** @throws FailureException {@code INVALID_RECEIPT} */
    Receipt decode(String text) throws FailureException {
        ByteBuffer bytes;
        try {
            bytes = ByteBuffer.wrap(Base64.getUrlDecoder().decode(text));
        } catch (IllegalArgumentException e) {
            throw malformed();
        }
        if (bytes.remaining() != BYTES || bytes.get() != VERSION || bytes.getInt(BODY_BYTES) != checksum(bytes)) {
            throw malformed();
        }
        Receipt receipt = new Receipt(bytes.getLong(), bytes.getInt(), bytes.getLong(), bytes.getLong());
        if (receipt.partition() < 0
                || receipt.offset() < 0
                || receipt.offset() == Long.MAX_VALUE
                || receipt.acquisitionId() <= 0) {
            throw malformed();
        }
        return receipt;
    }

    private int checksum(ByteBuffer bytes) {
        CRC32C crc = new CRC32C();
        crc.update(scope);
        crc.update(bytes.slice(0, BODY_BYTES));
        return (int) crc.getValue();
    }

    static FailureException malformed() {
        return new FailureException(
                ErrorReason.INVALID_RECEIPT,
                "the receipt is malformed, or belongs to another group or cluster; send it unchanged, with the group that received it");
    }
}
