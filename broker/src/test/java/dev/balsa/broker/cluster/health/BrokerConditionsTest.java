package dev.balsa.broker.cluster.health;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.balsa.broker.limit.Limit;
import dev.balsa.broker.limit.LimitUsage;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.LongUnaryOperator;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class BrokerConditionsTest {
    private static final long HOUR_MS = 3_600_000;

    private static List<String> kinds(BrokerConditions conditions) {
        return conditions.problems(1).stream().map(Problem::kind).toList();
    }

    private static List<String> kinds(Limit limit, long used) {
        return kinds(new BrokerConditions(
                List.of(new LimitUsage(limit, used, 100, 0)), OptionalLong.empty(), OptionalLong.empty()));
    }

    @Test
    void limitIsAWarningBeforeItRejects() {
        assertEquals(List.of(), kinds(Limit.PRODUCERS, 79));
        assertEquals(List.of("LIMIT_NEAR"), kinds(Limit.PRODUCERS, 80));
        assertEquals(List.of("LIMIT_REACHED"), kinds(Limit.PRODUCERS, 100));
        assertEquals(List.of("LIMIT_NEAR"), kinds(Limit.PARTITIONS, 100));
        assertEquals(List.of(), kinds(Limit.FETCH_MEMORY, 100));
    }

    @Test
    void onlyAReachedLimitIsAnError() {
        var near = new LimitUsage(Limit.PRODUCERS, 80, 100, 0);
        var reached = new LimitUsage(Limit.PRODUCERS, 100, 100, 0);
        assertEquals(
                List.of("LIMIT_REACHED"),
                new BrokerConditions(List.of(near, reached), OptionalLong.of(1), OptionalLong.empty())
                        .problems(1).stream()
                                .filter(problem -> !problem.isWarning())
                                .map(Problem::kind)
                                .toList());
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
        assertEquals(List.of("DISK_FILLING"), kinds(new BrokerConditions(List.of(), fullInMs, OptionalLong.empty())));
    }

    @Test
    void retentionAndAFinishedBurstPredictNothing() {
        assertEquals(OptionalLong.empty(), forecast(second -> 1_000 - second % 300));
        assertEquals(OptionalLong.empty(), forecast(second -> second < 2_000 ? 1_000 : 100));
    }
}
