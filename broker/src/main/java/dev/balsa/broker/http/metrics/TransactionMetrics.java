package dev.balsa.broker.http.metrics;

import dev.balsa.broker.coordinator.transaction.TransactionCoordinator;
import dev.balsa.broker.coordinator.transaction.TransactionCoordinators;
import dev.balsa.broker.coordinator.transaction.TransactionalId;
import dev.balsa.broker.metric.Metric;
import dev.balsa.broker.metric.MetricSource;
import dev.balsa.broker.metric.Samples;
import java.time.InstantSource;

/** Reports the transactions that this broker coordinates. */
public record TransactionMetrics(TransactionCoordinators coordinators, InstantSource wallClock)
        implements MetricSource {
    @Override
    public void collect(Samples samples) {
        long nowMs = wallClock.millis();
        long oldestMs = nowMs;
        int open = 0;
        int completing = 0;
        for (TransactionCoordinator coordinator : coordinators.all()) {
            if (!coordinator.view().leads()) {
                continue;
            }
            for (TransactionalId id : coordinator.state().ids().resident()) {
                TransactionalId.Open transaction = id.open();
                if (transaction != null) {
                    open++;
                    oldestMs = Math.min(oldestMs, transaction.startedAtMs());
                }
                completing += id.markers().size();
            }
        }
        samples.add(Metric.TRANSACTIONS_OPEN, open);
        samples.add(Metric.TRANSACTIONS_COMPLETING, completing);
        samples.add(Metric.TRANSACTION_OLDEST_OPEN_SECONDS, (nowMs - oldestMs) / 1e3);
        for (TransactionalId.Outcome outcome : TransactionalId.Outcome.values()) {
            samples.add(Metric.TRANSACTIONS_ENDED, (double) coordinators.ended(outcome), Samples.label(outcome));
        }
    }
}
