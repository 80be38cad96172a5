package dev.balsa.broker.http.metrics;

import dev.balsa.broker.cluster.health.BrokerConditions;
import dev.balsa.broker.limit.Holding;
import dev.balsa.broker.limit.LimitUsage;
import dev.balsa.broker.metric.Metric;
import dev.balsa.broker.metric.MetricSource;
import dev.balsa.broker.metric.Samples;
import java.util.OptionalLong;
import java.util.function.Supplier;

/** Reports what this broker is running out of. */
public record ConditionMetrics(Supplier<BrokerConditions> conditions) implements MetricSource {
    @Override
    public void collect(Samples samples) {
        BrokerConditions current = conditions.get();
        for (LimitUsage usage : current.limits()) {
            String limit = usage.limit().id();
            samples.add(Metric.LIMIT_USED, (double) usage.used(), limit);
            samples.add(Metric.LIMIT_MAX, (double) usage.max(), limit);
            samples.add(Metric.LIMIT_LEVEL, level(usage.level()), limit);
            samples.add(Metric.LIMIT_REJECTIONS, (double) usage.rejections(), limit);
            samples.add(Metric.LIMIT_EVICTIONS, (double) usage.evictions(), limit);
            Holding largest = usage.largest();
            // Among small holders the largest changes all the time, and each would become a time series.
            if (largest.isNearShare() || (largest.used() > 0 && largest.used() >= usage.max() / 10)) {
                samples.add(Metric.LIMIT_LARGEST_HOLDER_USED, (double) largest.used(), limit, largest.holder());
            }
        }
        samples.add(Metric.CERTIFICATE_REMAINING_SECONDS, seconds(current.certificateRemainingMs()));
        samples.add(Metric.DISK_FULL_IN_SECONDS, seconds(current.diskFullInMs()));
    }

    private static int level(LimitUsage.Level level) {
        return switch (level) {
            case OK -> 0;
            case WARNING -> 1;
            case EXHAUSTED -> 2;
        };
    }

    private static double seconds(OptionalLong ms) {
        return ms.isPresent() ? ms.getAsLong() / 1e3 : Double.POSITIVE_INFINITY;
    }
}
