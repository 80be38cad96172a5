package dev.balsa.log.journal;

/**
 * Write counters of a journal since it was opened.
 *
 * @param frames frames written, one fsync each
 * @param bodyBytes bytes of frame bodies
 * @param writtenBytes bytes written, including block headers and padding
 */
public record JournalCounters(long frames, long bodyBytes, long writtenBytes) {
    static final JournalCounters NONE = new JournalCounters(0, 0, 0);

    JournalCounters plusFrame(long body, long written) {
        return new JournalCounters(frames + 1, bodyBytes + body, writtenBytes + written);
    }
}
