package dev.balsa.simulation.cluster;

import dev.balsa.raft.core.Effects;
import dev.balsa.raft.core.RaftCore;
import dev.balsa.raft.deferral.BatchTrigger;
import dev.balsa.raft.deferral.DeferredAppends;
import java.util.function.Consumer;
import java.util.function.Function;

/** The deferred appends of one process, and their timer. */
final class SimOutbox {
    private static final long NEVER = Long.MAX_VALUE;

    private final SimContext context;
    private final SimNode node;
    private final int process;
    private final DeferredAppends<Effects.Send> deferred;
    private long timerNanos = NEVER;

    SimOutbox(SimContext context, SimNode node, Consumer<Effects.Send> network) {
        this.context = context;
        this.node = node;
        this.process = node.process();
        this.deferred = new DeferredAppends<>(context.deferralLimits(), network, this::onBatchSent);
    }

    void send(Effects.Send send) {
        deferred.send(send.to(), send.message(), send, nowNanos());
    }

    void submit(RaftCore core, Effects effects) {
        deferred.poll(nowNanos());
        context.observers().forEach(observer -> observer.onSubmit(node, effects.sends()));
        deferred.submit(core, effects, Function.identity(), nowNanos());
        context.observers().forEach(observer -> observer.onSubmitted(node, effects.sends()));
        setTimer();
    }

    void poll() {
        if (node.process() == process && node.state() == SimNode.State.RUNNING) {
            deferred.poll(nowNanos());
            setTimer();
        }
    }

    private void setTimer() {
        long dueNanos = deferred.dueNanos(NEVER);
        if (dueNanos != timerNanos && dueNanos != NEVER) {
            context.queue().in(Math.max(0, Math.ceilDiv(dueNanos - nowNanos(), 1_000)), () -> {
                if (timerNanos == dueNanos) {
                    timerNanos = NEVER;
                    poll();
                }
            });
        }
        timerNanos = dueNanos;
    }

    private void onBatchSent(BatchTrigger trigger, int appends) {
        if (appends > 1) {
            context.reached(RareState.SEVERAL_APPENDS_DEFERRED);
        }
        if (trigger == BatchTrigger.LATE_COMMIT) {
            context.reached(RareState.DEFERRAL_ENDED_BY_LATE_COMMIT);
        } else if (trigger == BatchTrigger.URGENT) {
            context.reached(RareState.DEFERRAL_ENDED_BY_MESSAGE);
        }
    }

    private long nowNanos() {
        return context.queue().nowUs() * 1_000;
    }
}
