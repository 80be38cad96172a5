package dev.balsa.chaos.sample;

import dev.balsa.chaos.history.History;
import dev.balsa.chaos.history.HistoryHeader;
import dev.balsa.chaos.plan.FaultKind;
import dev.balsa.chaos.plan.Plan;
import dev.balsa.chaos.plan.PlanGenerator;
import dev.balsa.chaos.plan.PlanOptions;
import dev.balsa.chaos.plan.PlanText;
import java.io.IOException;
import java.util.EnumSet;
import java.util.List;
import java.util.stream.IntStream;

/**
 * A synthetic history of a correct three-broker cluster with producers, consumers, a group and a register, under leader
 * kills. Generated lazily and deterministically.
 */
public final class SampleHistory implements History {
    static final int PARTITIONS = 4;
    static final int BROKERS = 3;
    /** Each record is sent, consumed, and read again in the final read. */
    private static final long OPERATIONS_PER_RECORD = 3;

    private final long records;
    private final Plan plan;
    private final HistoryHeader header;

    /** @param operations approximate number of records sent plus records returned */
    public SampleHistory(long seed, long operations) {
        this.records = Math.max(PARTITIONS, operations / OPERATIONS_PER_RECORD);
        long durationMs = Math.max(30_000, records / SampleRun.RECORDS_PER_MS);
        this.plan = PlanGenerator.generate(
                seed, PlanOptions.of(durationMs, EnumSet.of(FaultKind.KILL), partitions(), List.of()));
        this.header = new HistoryHeader(
                "sample",
                seed,
                BROKERS,
                PlanText.lines(plan),
                "balsa chaos sample FILE --seed " + seed + " --operations " + operations,
                "2026-01-01T00:00:00Z",
                true,
                new HistoryHeader.MinimumActivity(records, plan.faults().size()),
                HistoryHeader.Limits.DEFAULT);
    }

    static List<String> partitions() {
        return IntStream.range(0, PARTITIONS)
                .mapToObj(number -> "orders-" + number)
                .toList();
    }

    @Override
    public HistoryHeader header() {
        return header;
    }

    @Override
    public void forEach(Sink sink) throws IOException {
        new SampleRun(plan, records, sink).run();
    }
}
