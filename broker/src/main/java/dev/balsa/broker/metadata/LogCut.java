package dev.balsa.broker.metadata;

/**
 * The point at which a forced recovery continued a partition. Later offsets may have been used for lost records.
 *
 * @param term identifies the recovery; all leaders after it have at least this term
 * @param endOffset the offset after the last record that survived
 */
public record LogCut(int term, long endOffset) {}
