package dev.balsa.broker.cluster.health;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import dev.balsa.broker.limit.Limit;
import dev.balsa.broker.limit.LimitUsage;
import dev.balsa.testing.Copy;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.LongUnaryOperator;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BrokerConditionsTest {
    private static final long HOUR_MS = 3_600_000;

    private static List<String> kinds(BrokerConditions conditions) {
        return Stream.concat(conditions.problems(1).stream(), conditions.warnings(1).stream())
                .map(problem -> problem.kind().name())
                .toList();
    }

    private static List<String> kinds(Limit limit, long used) {
        return kinds(Copy.of(BrokerConditions.NONE)
                .with(BrokerConditions::limits, List.of(new LimitUsage(limit, used, 100, 0)))
                .build());
    }

    @Test
    void limitIsAWarningBeforeItRejects() {
        assertEquals(List.of(), kinds(Limit.PRODUCERS, 79));
        assertEquals(List.of("LIMIT_NEAR"), kinds(Limit.PRODUCERS, 80));
        assertEquals(List.of("LIMIT_REACHED"), kinds(Limit.PRODUCERS, 100));
        assertEquals(List.of("LIMIT_NEAR"), kinds(Limit.PARTITIONS, 100));
        assertEquals(List.of(), kinds(Limit.FETCH_MEMORY, 100));
    }

    @ParameterizedTest
    @CsvSource({"169, ''", "167, CERTIFICATE_EXPIRING", "-1, CERTIFICATE_EXPIRED"})
    void certificateIsReportedAWeekAhead(long hours, String kind) {
        assertEquals(
                kind,
                String.join(
                        "",
                        kinds(new BrokerConditions(
                                List.of(), OptionalLong.empty(), OptionalLong.of(hours * HOUR_MS), "", List.of()))));
    }

    private static OptionalLong forecast(LongUnaryOperator availableAtSecond) {
        DiskForecast forecast = new DiskForecast();
        LongStream.range(0, 3_600)
                .forEach(second -> forecast.add(1_000 * second, availableAtSecond.applyAsLong(second)));
        return forecast.fullInMs();
    }

    @Test
    void steadyGrowthPredictsAFullDisk() {
        OptionalLong fullInMs = forecast(second -> 1_000 * (7_200 - second));
        assertEquals(HOUR_MS, fullInMs.orElseThrow(), 0.02 * HOUR_MS);
        assertEquals(
                List.of("DISK_FILLING"),
                kinds(new BrokerConditions(List.of(), fullInMs, OptionalLong.empty(), "", List.of())));
    }

    @Test
    void retentionAndAFinishedBurstPredictNothing() {
        assertEquals(OptionalLong.empty(), forecast(second -> 1_000 - second % 300));
        assertEquals(OptionalLong.empty(), forecast(second -> second < 2_000 ? 1_000 : 100));
    }

    @Test
    void onlyRepeatedStallsMakeABrokerSlow() {
        SlownessDetector detector = new SlownessDetector();
        detector.onProbe(60_000, 60_000);
        assertEquals("", detector.update(60_000, false));
        LongStream.rangeClosed(1, 25).forEach(stall -> detector.onProbe(100_000 + 600 * stall, 500));
        assertNotEquals("", detector.update(115_000, false));
        assertEquals("", detector.update(150_000, false));
    }

    @Test
    void intermittentSlownessStopsFlapping() {
        SlownessDetector detector = new SlownessDetector();
        int changes = 0;
        boolean wasSlow = false;
        for (long second = 0; second < 3_600; second++) {
            boolean isSlow = !detector.update(1_000 * second, second % 60 == 0).isEmpty();
            changes += isSlow == wasSlow ? 0 : 1;
            wasSlow = isSlow;
        }
        assertEquals(7, changes, "the verdict holds for 10, 20, 40 and then 80 s");
    }
}
