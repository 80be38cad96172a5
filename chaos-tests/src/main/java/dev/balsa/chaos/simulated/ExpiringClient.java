package dev.balsa.chaos.simulated;

import dev.balsa.chaos.workload.ClientProcess;
import dev.balsa.chaos.workload.FailedCall;
import dev.balsa.chaos.workload.ScriptedClient;
import dev.balsa.chaos.workload.WorkloadContext;
import dev.balsa.proto.v1.Appended;
import dev.balsa.proto.v1.PartitionWriteResult;
import dev.balsa.proto.v1.ProduceRequest;
import dev.balsa.proto.v1.ProduceServiceGrpc;
import java.util.function.Consumer;

/**
 * A client of the {@link ShortExpiryWorkload}. It works in rounds, and at times pauses for about as long as its state
 * lasts. In the end it waits until the brokers have forgotten it.
 */
abstract class ExpiringClient extends ScriptedClient {
    private static final long POLL_MS = 250;
    private static final double IDLE_CHANCE = 0.15;

    final ExpiryOracle expiry;
    final dev.balsa.proto.v1.TopicPartition target;
    private boolean isFinishing;
    private boolean isIdle;
    private boolean hasExpired;

    ExpiringClient(ClientProcess process, WorkloadContext context, ExpiryOracle expiry) {
        super(process, context);
        this.expiry = expiry;
        this.target = dev.balsa.proto.v1.TopicPartition.newBuilder()
                .setTopic(context.topic())
                .build();
        pause(1, this::round);
    }

    /** Runs a round, which ends with {@link #nextRound}. */
    abstract void round();

    /** Polls until the client's state has expired, checks what a request then gets, and calls {@link #onExpired}. */
    abstract void awaitExpiry();

    /** Starts no more rounds. */
    final void finish() {
        isFinishing = true;
    }

    final boolean isFinishing() {
        return isFinishing;
    }

    /** Whether the last round is over. */
    final boolean isIdle() {
        return isIdle;
    }

    final boolean hasExpired() {
        return hasExpired;
    }

    final void onExpired() {
        hasExpired = true;
        rest();
    }

    /** Some pauses last about as long as the state, so that the next request races with its expiry. */
    final void nextRound(long expiryMs) {
        long pauseMs = random.chance(IDLE_CHANCE) ? random.between(expiryMs / 2, 2 * expiryMs) : 0;
        pauseUntil(process.nowMs() + pauseMs, () -> {
            isIdle = isFinishing;
            if (isIdle) {
                awaitExpiry();
            } else {
                round();
            }
        });
    }

    /** Ends early once the client is told to finish. */
    final void pauseUntil(long timeMs, Runnable then) {
        if (isFinishing || process.nowMs() >= timeMs) {
            then.run();
        } else {
            pause(POLL_MS, () -> pauseUntil(timeMs, then));
        }
    }

    /** Makes the batch the next step. Repeats it after any error for which {@code failed} sets no other. */
    final void produce(ProduceRequest request, Consumer<Appended> done, Consumer<FailedCall> failed) {
        ask(
                ProduceServiceGrpc.getProduceMethod(),
                request,
                response -> {
                    PartitionWriteResult result = response.getResults(0);
                    if (result.hasAppended()) {
                        done.accept(result.getAppended());
                    } else {
                        failed.accept(FailedCall.of(result.getError()));
                    }
                },
                failed);
    }
}
