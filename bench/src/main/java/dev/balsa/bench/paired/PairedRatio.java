package dev.balsa.bench.paired;

import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.ToDoubleFunction;

/**
 * The ratio of a statistic between two arms, with its 95 % interval by the percentile bootstrap (Efron, 1979). Both
 * arms are resampled by the same cycles, so that a drift of the machine cancels.
 */
record PairedRatio(double ratio, double low, double high) {
    private static final int RESAMPLES = 400;

    /** @param baseline one sample per cycle, like {@code subject} */
    static <T> PairedRatio of(List<T> baseline, List<T> subject, ToDoubleFunction<List<T>> statistic) {
        SplittableRandom random = new SplittableRandom(1);
        double[] ratios = new double[RESAMPLES];
        for (int i = 0; i < RESAMPLES; i++) {
            int[] cycles = random.ints(baseline.size(), 0, baseline.size()).toArray();
            ratios[i] = statistic.applyAsDouble(select(subject, cycles))
                    / statistic.applyAsDouble(select(baseline, cycles));
        }
        Arrays.sort(ratios);
        return new PairedRatio(
                statistic.applyAsDouble(subject) / statistic.applyAsDouble(baseline),
                ratios[RESAMPLES / 40],
                ratios[RESAMPLES - 1 - RESAMPLES / 40]);
    }

    private static <T> List<T> select(List<T> samples, int[] cycles) {
        return Arrays.stream(cycles).mapToObj(samples::get).toList();
    }

    /** Half the width of the interval, relative to the ratio. */
    double marginPercent() {
        return 50 * (high - low) / ratio;
    }
}
