package dev.balsa.broker.metadata;

import dev.balsa.proto.internal.v1.StoredLogTruncation;

/**
 * The point at which a forced recovery continued a partition. Later offsets may have been used for lost records.
 *
 * @param term identifies the recovery; all leaders after it have at least this term
 * @param endOffset the offset after the last record that survived
 */
public record LogTruncation(int term, long endOffset) {
    static LogTruncation of(StoredLogTruncation message) {
        return new LogTruncation(message.getTerm(), message.getEndOffset());
    }

    StoredLogTruncation toMessage() {
        return StoredLogTruncation.newBuilder()
                .setTerm(term)
                .setEndOffset(endOffset)
                .build();
    }
}
