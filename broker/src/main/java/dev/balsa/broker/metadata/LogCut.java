package dev.balsa.broker.metadata;

import dev.balsa.proto.internal.v1.StoredLogCut;

/**
 * The point at which a forced recovery continued a partition. Later offsets may have been used for lost records.
 *
 * @param term identifies the recovery; all leaders after it have at least this term
 * @param endOffset the offset after the last record that survived
 */
public record LogCut(int term, long endOffset) {
    static LogCut of(StoredLogCut message) {
        return new LogCut(message.getTerm(), message.getEndOffset());
    }

    StoredLogCut toMessage() {
        return StoredLogCut.newBuilder().setTerm(term).setEndOffset(endOffset).build();
    }
}
