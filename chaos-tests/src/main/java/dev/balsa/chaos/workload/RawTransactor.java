package dev.balsa.chaos.workload;

import dev.balsa.chaos.history.Request;
import dev.balsa.chaos.history.Response;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.proto.v1.InitTransactionsRequest;
import dev.balsa.proto.v1.TransactionServiceGrpc;
import dev.balsa.proto.v1.TransactionalProducer;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A transactional producer that runs one transaction per iteration. Besides committing and aborting, it outlasts the
 * timeout, continues as a zombie after it was fenced, takes over the ids of other producers, and abandons transactions.
 */
final class RawTransactor extends RawClient {
    private static final double ABANDON_CHANCE = 0.005;
    private static final double HIJACK_CHANCE = 0.02;
    private static final double ZOMBIE_CHANCE = 0.04;
    private static final double STALL_CHANCE = 0.005;
    private static final double ABORT_CHANCE = 0.2;

    private final String id;
    private final List<String> victims;
    private final UnreliableCalls calls = new UnreliableCalls(this);
    /** The identity of the next transaction, or null if the producer must initialize its id. */
    private @Nullable TransactionalProducer next;

    /** @param victims the transactional ids to take over now and then */
    RawTransactor(ClientProcess process, WorkloadContext context, String id, List<String> victims) {
        super(process, context);
        this.id = id;
        this.victims = victims;
    }

    @Override
    public void act() {
        TransactionalProducer producer = next;
        if (producer == null) {
            init(id, this::run, this::endIteration);
        } else if (random.chance(ABANDON_CHANCE)) {
            abandon();
        } else if (random.chance(HIJACK_CHANCE)) {
            init(random.pick(victims), this::run, this::endIteration);
        } else {
            run(producer);
        }
    }

    private void init(String transactionalId, Consumer<TransactionalProducer> done, Runnable failed) {
        InitTransactionsRequest request = InitTransactionsRequest.newBuilder()
                .setTransactionalId(transactionalId)
                .setTransactionTimeoutMs(TransactionLoad.TIMEOUT_MS)
                .setInstanceId(new UUID(random.nextLong(), random.nextLong()).toString())
                .build();
        PendingOperation operation = invoke(new Request.InitTransactions(transactionalId));
        calls.call(
                TransactionServiceGrpc.getInitTransactionsMethod(),
                request,
                response -> {
                    operation.succeeded(new Response.Done());
                    done.accept(TransactionalProducer.newBuilder()
                            .setTransactionalId(transactionalId)
                            .setProducerId(response.getProducerId())
                            .setProducerEpoch(response.getProducerEpoch())
                            .build());
                },
                failure -> {
                    operation.failed(failure);
                    failed.run();
                });
    }

    /** Uses a single-use transactional id, so that only the timeout ends the transaction. */
    private void abandon() {
        init(
                id + "-" + context.values().getAndIncrement(),
                producer -> {
                    RawTransaction transaction = new RawTransaction(this, calls, producer);
                    transaction.write(() -> transaction.sendOffsets(id, this::endIteration));
                },
                this::endIteration);
    }

    private void run(TransactionalProducer producer) {
        String transactionalId = producer.getTransactionalId();
        if (transactionalId.equals(id)) {
            next = null;
        }
        RawTransaction transaction = new RawTransaction(this, calls, producer);
        List<Consumer<Runnable>> steps = new ArrayList<>();
        for (int i = random.between(1, 2); i > 0; i--) {
            steps.add(transaction::write);
        }
        if (random.chance(0.6)) {
            steps.add(then -> transaction.sendOffsets(transactionalId, then));
        }
        if (random.chance(0.3)) {
            steps.add(transaction::readBack);
        }
        if (random.chance(ZOMBIE_CHANCE)) {
            steps.add(then -> init(transactionalId, newer -> then.run(), then));
        }
        if (random.chance(STALL_CHANCE)) {
            // The next request races with the timeout.
            steps.add(then -> process.schedule(TransactionLoad.TIMEOUT_MS + random.between(-20, 200), then));
        }
        random.shuffle(steps);
        runSteps(steps, transaction, () -> end(transaction, transactionalId));
    }

    private void runSteps(List<Consumer<Runnable>> steps, RawTransaction transaction, Runnable then) {
        calls.deliverDelayed();
        if (steps.isEmpty() || transaction.hasFailed()) {
            then.run();
        } else {
            steps.removeLast().accept(() -> runSteps(steps, transaction, then));
        }
    }

    private void end(RawTransaction transaction, String transactionalId) {
        boolean commit = !transaction.hasFailed() && !random.chance(ABORT_CHANCE);
        if (!commit && random.chance(0.5)) {
            transaction.writeLate();
        }
        Consumer<TransactionalProducer> ended = following -> {
            if (transactionalId.equals(id)) {
                next = following;
            }
            if (random.chance(0.3)) {
                new RawOffsets(this, transactionalId).fetchStable(isStable -> endIteration());
            } else {
                endIteration();
            }
        };
        transaction.end(commit, ended, failure -> {
            if (commit && failure.is(ErrorReason.TRANSACTION_ABORTED)) {
                transaction.end(false, ended, again -> endIteration());
            } else {
                endIteration();
            }
        });
    }
}
