package dev.balsa.chaos.workload;

import dev.balsa.chaos.coverage.Coverage;
import dev.balsa.chaos.history.AckLevel;
import dev.balsa.proto.v1.PartitionWriteResult;
import dev.balsa.proto.v1.ProduceServiceGrpc;
import java.util.List;

/** A client that consumes one queue, and reports its deliveries to that queue's ledger. */
abstract class RawQueueConsumer extends RawClient {
    final QueueLoad load;
    final QueueLedger ledger;
    final QueueSpec queue;

    RawQueueConsumer(ClientProcess process, QueueLoad load, QueueLedger ledger) {
        super(process, load.jobs);
        this.load = load;
        this.ledger = ledger;
        this.queue = ledger.queue();
    }

    /** Writes one result for these records, if the workload has results. Calls back unless that fails. */
    final void writeResult(List<QueueAttempt> attempts, Runnable then) {
        WorkloadContext results = load.results;
        if (results == null || attempts.isEmpty()) {
            then.run();
            return;
        }
        call(
                ProduceServiceGrpc.getProduceMethod(),
                RawProduce.request(results.partition(0), AckLevel.ALL, new long[] {0}),
                response -> {
                    PartitionWriteResult result = response.getResults(0);
                    if (!result.hasError()) {
                        attempts.forEach(attempt ->
                                attempt.onResultWritten(result.getAppended().getBaseOffset()));
                        then.run();
                    }
                },
                _ -> {});
    }

    /** Checks the records of one response, and returns whether one of them fails them all. */
    final boolean isPoisoned(List<QueueAttempt> response) {
        for (QueueAttempt attempt : response) {
            if (attempt.count() >= QueueLoad.DELIVERY_LIMIT && response.size() > 1) {
                report("last delivery: " + attempt + " comes with " + (response.size() - 1) + " other records");
            }
        }
        boolean isPoisoned = response.stream().anyMatch(load::isPoison);
        load.coverage.count(Coverage.Event.POISONED_RESPONSES, isPoisoned ? 1 : 0);
        return isPoisoned;
    }

    final void report(String violation) {
        load.reportObserved(queue, violation);
    }
}
