package dev.balsa.bench.paired;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class PairedRatioTest {
    private static final int CYCLES = 120;

    /** The machine's speed varies threefold between cycles, and each slice by a further 8 %. */
    private static PairedRatio measure(long seed, double trueRatio) {
        Random random = new Random(seed);
        List<Double> baseline = new ArrayList<>();
        List<Double> subject = new ArrayList<>();
        for (int cycle = 0; cycle < CYCLES; cycle++) {
            double machine = random.nextDouble(1, 3);
            baseline.add(machine * random.nextGaussian(1, 0.08));
            subject.add(machine * random.nextGaussian(1, 0.08) * trueRatio);
        }
        return PairedRatio.of(
                baseline,
                subject,
                costs -> costs.stream().mapToDouble(cost -> cost).sum());
    }

    @Test
    void resolvesFivePercentOnAMachineWhoseSpeedDrifts() {
        PairedRatio faster = measure(1, 0.95);
        assertEquals(0.95, faster.ratio(), 0.025);
        assertTrue(faster.high() < 1 && faster.marginPercent() < 2.5, faster::toString);
    }

    @Test
    void theIntervalOfAControlRarelyExcludesOne() {
        int misses = 0;
        for (long seed = 1; seed <= 100; seed++) {
            PairedRatio control = measure(seed, 1);
            misses += control.low() > 1 || control.high() < 1 ? 1 : 0;
        }
        assertTrue(misses >= 1 && misses <= 12, misses + " of the seeds 1 to 100 exclude the true ratio");
    }
}
