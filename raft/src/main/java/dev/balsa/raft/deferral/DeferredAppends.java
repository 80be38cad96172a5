package dev.balsa.raft.deferral;

import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.core.Effects;
import dev.balsa.raft.core.RaftCore;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.message.RaftMessage;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Passes the messages of one event loop on to the transport, but holds back the small appends that no commit needs.
 * A follower then stores the entries of many groups after one wake-up and with one fsync. To Raft this is a delay in
 * the network, so its safety does not depend on this class. Not thread-safe.
 *
 * <p>Times are those of a monotonic clock. The host calls {@link #poll} after stepping its groups and before
 * executing their effects, and no later than {@link #dueNanos}.
 *
 * @param <M> a message as the transport takes it
 */
public final class DeferredAppends<M> {
    /** An entry that should commit by the deadline without the deferred followers. */
    private record AwaitedCommit(RaftCore leader, long index, MajorityChoice choice, long sentNanos) {
        long deadlineNanos() {
            return sentNanos + choice.timeoutNanos();
        }
    }

    private record Append<M>(RaftCore leader, ReplicaId to, long lastIndex, M message) {}

    /** The leader's own broker has one too, for the latency of its disk. */
    private static final class Destination<M> {
        final AppendLatency latency;
        final List<Append<M>> batch = new ArrayList<>();
        long batchBytes;
        long batchStartNanos;

        Destination(DeferralLimits limits) {
            latency = new AppendLatency(limits);
        }
    }

    private final DeferralLimits limits;
    private final Consumer<M> transport;
    private final DeferralListener listener;
    private final Map<Integer, Destination<M>> byBroker = new HashMap<>();
    private final List<Destination<M>> destinations = new ArrayList<>();

    /** Oldest first. Each stays for at most the longest timeout. */
    private final ArrayDeque<AwaitedCommit> awaited = new ArrayDeque<>();

    private int deferredCount;

    /** @param transport sends a message without calling back */
    public DeferredAppends(DeferralLimits limits, Consumer<M> transport, DeferralListener listener) {
        this.limits = limits;
        this.transport = transport;
        this.listener = listener;
    }

    /** Sends or defers the {@linkplain Effects#sends messages} of one iteration of a core. */
    public void submit(RaftCore core, Effects effects, Function<Effects.Send, M> envelope, long nowNanos) {
        if (effects.isRoleChanged() || core.isTransferring()) {
            sendAll(nowNanos);
        }
        List<Effects.Send> sends = effects.sends();
        MajorityChoice choice = null;
        boolean hasChosen = false;
        long deferredIndex = 0;
        for (int i = 0; i < sends.size(); i++) {
            Effects.Send send = sends.get(i);
            M message = envelope.apply(send);
            long bytes = deferrableBytes(send.message());
            if (bytes < 0) {
                send(send.to(), send.message(), message, nowNanos);
                continue;
            }
            long lastIndex = ((RaftMessage.AppendEntries) send.message())
                    .entries()
                    .getLast()
                    .index();
            if (!hasChosen) {
                hasChosen = true;
                choice = choose(core, nowNanos);
                latency(core.self().brokerId()).onSent(core, core.self(), lastIndex, nowNanos);
            }
            Destination<M> destination = destination(send.to().brokerId());
            if (choice != null && choice.deferred().contains(send.to())) {
                deferredIndex = Math.max(deferredIndex, lastIndex);
                defer(destination, new Append<>(core, send.to(), lastIndex, message), bytes, nowNanos);
            } else {
                sendBatch(destination, BatchTrigger.URGENT, nowNanos);
                transport.accept(message);
                destination.latency.onSent(core, send.to(), lastIndex, nowNanos);
            }
        }
        if (choice != null && deferredIndex > 0 && deferredCount > 0) {
            awaited.add(new AwaitedCommit(core, deferredIndex, choice, nowNanos));
        }
    }

    /** Sends a message at once, after the appends that were deferred for its broker. */
    public void send(ReplicaId to, RaftMessage content, M message, long nowNanos) {
        if (deferredCount > 0 && !mayOvertake(content)) {
            sendBatch(destination(to.brokerId()), BatchTrigger.URGENT, nowNanos);
        }
        transport.accept(message);
    }

    /** These come from other groups or from liveness sessions, and are so frequent that no batch would form. */
    private static boolean mayOvertake(RaftMessage message) {
        return message instanceof RaftMessage.AppendAccepted
                || message instanceof RaftMessage.Ping
                || message instanceof RaftMessage.Pong;
    }

    /** Sends all deferred appends, as before a shutdown. */
    public void sendAll(long nowNanos) {
        sendAll(BatchTrigger.URGENT, nowNanos);
    }

    /** Notices acknowledgements and commits, and sends the appends that cannot wait any longer. */
    public void poll(long nowNanos) {
        for (int i = 0; i < destinations.size(); i++) {
            destinations.get(i).latency.poll(nowNanos);
        }
        while (!awaited.isEmpty()
                && awaited.getFirst().leader().commitIndex()
                        >= awaited.getFirst().index()) {
            awaited.removeFirst();
        }
        AwaitedCommit oldest = awaited.peekFirst();
        if (oldest != null && nowNanos - oldest.deadlineNanos() >= 0) {
            onLateCommit(oldest, nowNanos);
        }
        for (int i = 0; deferredCount > 0 && i < destinations.size(); i++) {
            Destination<M> destination = destinations.get(i);
            if (nowNanos - destination.batchStartNanos >= limits.earlyDelayNanos()) {
                sendBatch(destination, BatchTrigger.TIME, nowNanos);
            }
        }
    }

    /** Returns the time of the next call of {@link #poll}, or {@code latestNanos} if that is earlier. */
    public long dueNanos(long latestNanos) {
        long dueNanos = awaited.isEmpty()
                ? latestNanos
                : earlier(latestNanos, awaited.getFirst().deadlineNanos());
        for (int i = 0; deferredCount > 0 && i < destinations.size(); i++) {
            Destination<M> destination = destinations.get(i);
            if (!destination.batch.isEmpty()) {
                dueNanos = earlier(dueNanos, destination.batchStartNanos + limits.maxDelayNanos());
            }
        }
        return dueNanos;
    }

    private static long earlier(long nanos, long otherNanos) {
        return nanos - otherNanos <= 0 ? nanos : otherNanos;
    }

    /** Returns the size of an append's entries if they are few, new and from clients, and otherwise -1. */
    private static long deferrableBytes(RaftMessage message) {
        if (!(message instanceof RaftMessage.AppendEntries append)
                || append.entries().isEmpty()
                || append.prevIndex() < append.commitIndex()) {
            return -1;
        }
        long bytes = 0;
        for (int i = 0; i < append.entries().size(); i++) {
            Entry entry = append.entries().get(i);
            bytes += entry.sizeBytes();
            if (!entry.kind().isClientLoad() || bytes > DeferralLimits.MAX_APPEND_BYTES) {
                return -1;
            }
        }
        return bytes;
    }

    private @Nullable MajorityChoice choose(RaftCore core, long nowNanos) {
        MajorityChoice choice = MajorityChoice.of(core.self(), core.followers(), this::latency, limits, nowNanos);
        if (choice != null) {
            // An earlier choice may have deferred entries that these followers now have to store.
            for (ReplicaId follower : choice.immediate()) {
                sendBatch(destination(follower.brokerId()), BatchTrigger.URGENT, nowNanos);
            }
        }
        return choice;
    }

    private void defer(Destination<M> destination, Append<M> append, long bytes, long nowNanos) {
        if (destination.batch.isEmpty()) {
            destination.batchStartNanos = nowNanos;
        }
        destination.batch.add(append);
        destination.batchBytes += bytes;
        deferredCount++;
        if (destination.batch.size() >= DeferralLimits.MAX_BATCH_APPENDS
                || destination.batchBytes >= DeferralLimits.MAX_BATCH_BYTES) {
            sendBatch(destination, BatchTrigger.SIZE, nowNanos);
        }
    }

    /** Remembers who is late, so that the next entries do not wait for the same replica. */
    private void onLateCommit(AwaitedCommit late, long nowNanos) {
        RaftCore leader = late.leader();
        latency(leader.self().brokerId()).onLateCommit(leader, leader.self(), late.index(), late.sentNanos());
        for (ReplicaId follower : late.choice().immediate()) {
            latency(follower.brokerId()).onLateCommit(leader, follower, late.index(), late.sentNanos());
        }
        sendAll(BatchTrigger.LATE_COMMIT, nowNanos);
    }

    private void sendAll(BatchTrigger trigger, long nowNanos) {
        for (int i = 0; deferredCount > 0 && i < destinations.size(); i++) {
            sendBatch(destinations.get(i), trigger, nowNanos);
        }
    }

    private void sendBatch(Destination<M> destination, BatchTrigger trigger, long nowNanos) {
        List<Append<M>> batch = destination.batch;
        int size = batch.size();
        if (size == 0) {
            return;
        }
        for (int i = 0; i < size; i++) {
            transport.accept(batch.get(i).message());
        }
        Append<M> first = batch.getFirst();
        destination.latency.onSent(first.leader(), first.to(), first.lastIndex(), nowNanos);
        batch.clear();
        destination.batchBytes = 0;
        deferredCount -= size;
        if (deferredCount == 0) {
            awaited.clear();
        }
        listener.onBatchSent(trigger, size);
    }

    private AppendLatency latency(int brokerId) {
        return destination(brokerId).latency;
    }

    private Destination<M> destination(int brokerId) {
        Destination<M> destination = byBroker.get(brokerId);
        if (destination == null) {
            destination = new Destination<>(limits);
            byBroker.put(brokerId, destination);
            destinations.add(destination);
        }
        return destination;
    }
}
