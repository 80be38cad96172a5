package dev.balsa.bench.paired;

import dev.balsa.bench.runner.Await;
import dev.balsa.cli.perf.RecordSource;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.TimeoutException;

/** Fills the topic once. A slice reads all of it with a new consumer. */
final class WholeReads implements SlicedLoad {
    private final LoadTarget target;
    private final int records;
    private long consumed;

    WholeReads(LoadTarget target, int records) throws Exception {
        this.target = target;
        this.records = records;
        try (BulkWrites fill = new BulkWrites(target, records)) {
            var _ = fill.runSlice();
        }
    }

    @Override
    public Slice.Work runSlice() throws TimeoutException {
        try (RecordSource source = target.source(false)) {
            long startNanos = System.nanoTime();
            for (consumed = 0; consumed < records; ) {
                source.poll(Duration.ofSeconds(1), (_, _) -> consumed++);
                if (System.nanoTime() - startNanos > Await.TIMEOUT.toNanos()) {
                    throw new TimeoutException("only " + consumed + " of " + records + " records were consumed");
                }
            }
            return new Slice.Work(records, Await.secondsSince(startNanos), Map.of());
        }
    }

    @Override
    public void close() {}
}
