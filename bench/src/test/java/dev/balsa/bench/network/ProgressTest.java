package dev.balsa.bench.network;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import org.junit.jupiter.api.Test;

class ProgressTest {
    private static final String FIRST = "record 0 0 0";
    private static final String SECOND = "record 0 1 1";

    private long nowNanos;

    @Test
    void detectsMisplacedAndFailedSends() {
        assertEquals(0, violations(Role.PRODUCER, FIRST, SECOND));
        assertEquals(1, violations(Role.PRODUCER, FIRST, "record 0 2 1"));
        assertEquals(1, violations(Role.PRODUCER, "failed TIMEOUT"));
    }

    @Test
    void aConsumerRepeatsOnlyUncommittedRecordsOfLostPartitions() {
        assertEquals(1, violations(Role.CONSUMER, SECOND));
        assertEquals(1, violations(Role.CONSUMER, FIRST, FIRST));
        assertEquals(0, violations(Role.CONSUMER, FIRST, "lost", "committed", FIRST));
        assertEquals(1, violations(Role.CONSUMER, FIRST, "committed", "lost", FIRST));
    }

    @Test
    void repeatsAndUncommittedRecordsAreNoProgress() {
        assertEquals(1, after(Role.WORKER, SECOND, SECOND).records());
        assertEquals(1, after(Role.CONSUMER, FIRST, "committed", SECOND).endOffset(0));
    }

    @Test
    void aPartitionThatNeverResumesHasTheLongestGap() {
        Progress progress = after(Role.WORKER);
        progress.resetGaps();
        nowNanos = 1_000_000_000L;
        progress.onEvent(FIRST);
        nowNanos = 3_000_000_000L;
        assertEquals(3, progress.longestGapSeconds());
    }

    private int violations(Role role, String... events) {
        return after(role, events).takeViolations().size();
    }

    private Progress after(Role role, String... events) {
        Progress progress = new Progress(role, () -> nowNanos);
        List.of(events).forEach(progress::onEvent);
        return progress;
    }
}
