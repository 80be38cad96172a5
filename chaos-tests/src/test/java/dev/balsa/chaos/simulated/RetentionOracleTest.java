package dev.balsa.chaos.simulated;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.balsa.chaos.coverage.Coverage;
import dev.balsa.chaos.workload.CompactionLoad;
import dev.balsa.chaos.workload.Rollbacks;
import dev.balsa.simulation.engine.InvariantViolation;
import java.util.Map;
import org.junit.jupiter.api.Test;

class RetentionOracleTest {
    private long nowMs;
    private long clockErrorMs;
    private final RetentionOracle oracle =
            new RetentionOracle("topic", () -> nowMs, () -> clockErrorMs, new Rollbacks(), new Coverage());

    @Test
    void recordExpiresOnlyWithinTheClockTolerance() {
        acknowledge(invoke(false, 10_000, -1));
        long offset = write("a");
        nowMs += 10_000 - CompactionLoad.CLOCK_TOLERANCE_MS - 1;
        assertMustStay(offset);
        nowMs++;
        assertMayGo(offset);
    }

    @Test
    void wrongMajorityExcusesOnlyItsError() {
        acknowledge(invoke(false, 10_000, -1));
        long offset = write("a");
        clockErrorMs = 5_000;
        nowMs += 10_000 - CompactionLoad.CLOCK_TOLERANCE_MS - clockErrorMs - 1;
        assertMustStay(offset);
        nowMs++;
        assertMayGo(offset);
    }

    @Test
    void acknowledgedChangeProtectsOnlyWhatWasNotDeletableYet() {
        acknowledge(invoke(false, 10_000, -1));
        long old = write("a");
        nowMs += 10_000;
        long young = write("a");
        acknowledge(invoke(false, -1, -1));
        nowMs += 60_000;
        assertMayGo(old);
        assertMustStay(young);
    }

    @Test
    void changeWithUnknownOutcomeAllowsEitherOptions() {
        acknowledge(invoke(true, -1, -1));
        oracle.onChangeCommitted(invoke(false, 10_000, -1));
        long superseded = write("a");
        long latest = write("a");
        assertMayGo(superseded);
        assertMustStay(latest);
        nowMs += 10_000;
        assertMayGo(latest);
    }

    @Test
    void delayedChangeOutlastsALaterOne() {
        int delayed = invoke(false, 0, -1);
        nowMs++;
        acknowledge(invoke(false, -1, -1));
        nowMs++;
        long offset = write("a");
        assertMustStay(offset);
        oracle.onChangeCommitted(delayed);
        assertMayGo(offset);
    }

    @Test
    void sizeLimitNeedsEnoughLaterRecords() {
        acknowledge(invoke(false, -1, 10_000));
        long first = write("a");
        write("a");
        assertMustStay(first);
        for (int i = 0; i < 50; i++) {
            write("a");
        }
        assertMayGo(first);
    }

    private int invoke(boolean compacts, long retentionMs, long retentionBytes) {
        int version = oracle.nextVersion();
        oracle.onChangeInvoked(new RetentionOptions(version, !compacts, compacts, retentionMs, retentionBytes, 0));
        return version;
    }

    private void acknowledge(int version) {
        oracle.onChangeAcknowledged(version);
    }

    private long write(String key) {
        long offset = oracle.endOffset();
        oracle.onWriteAcknowledged(oracle.onWriteInvoked(key, new long[] {offset}), offset);
        return offset;
    }

    private void assertMayGo(long offset) {
        assertDoesNotThrow(() -> oracle.onRead(offset, offset + 1, Map.of()));
    }

    private void assertMustStay(long offset) {
        assertThrows(InvariantViolation.class, () -> oracle.onRead(offset, offset + 1, Map.of()));
    }
}
