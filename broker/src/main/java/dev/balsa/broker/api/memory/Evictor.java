package dev.balsa.broker.api.memory;

import dev.balsa.broker.error.Failure;
import dev.balsa.broker.limit.Holder;
import dev.balsa.broker.limit.Limit;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.raft.runtime.MonotonicClock;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.ObjLongConsumer;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;

/** Ends calls of the largest holder of a memory budget when a holder under its fair share needs room. Thread-safe. */
public final class Evictor {
    /** Ends one call. Must not block. */
    public interface Eviction {
        /** @param isRepeated the call has kept its memory since an earlier eviction, so the client must be cut off */
        void evict(Failure reason, boolean isRepeated);
    }

    private static final long INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(50);
    /** Memory that is held for less is left alone, since a holder over its share cannot replace what it releases. */
    private static final long MIN_AGE_NANOS = TimeUnit.SECONDS.toNanos(1);
    /** Two clients on slow links would otherwise end each other's large messages for ever. */
    private static final long MIN_LARGE_AGE_NANOS = TimeUnit.SECONDS.toNanos(60);
    /** The time for an evicted call to release its memory. */
    private static final long GRACE_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    private static final long RETRY_MS = 1_000;

    /** One open call. */
    private static final class Call {
        final MemoryAccount account;
        final long number;
        final long startNanos;
        volatile Eviction eviction;
        volatile boolean isEvicted;
        volatile long evictedNanos;

        Call(MemoryAccount account, long number, long startNanos, Eviction eviction) {
            this.account = account;
            this.number = number;
            this.startNanos = startNanos;
            this.eviction = eviction;
        }
    }

    /** A snapshot, since the order of a sort must not change while it runs. */
    private record Use(Call call, String holder, long bytes) {}

    private final ByteBudget requests;
    private final ByteBudget responses;
    private final Map<MemoryAccount, Call> calls = new ConcurrentHashMap<>();
    private final AtomicLong opened = new AtomicLong();
    private final AtomicBoolean isScheduled = new AtomicBoolean();
    private volatile MonotonicClock clock = () -> 0;
    private volatile long lastRunNanos;

    Evictor(ByteBudget requests, ByteBudget responses) {
        this.requests = requests;
        this.responses = responses;
    }

    /** @param timer runs tasks one at a time, after a delay in nanoseconds */
    public void start(MonotonicClock time, ObjLongConsumer<Runnable> timer) {
        clock = time;
        lastRunNanos = time.nanos() - INTERVAL_NANOS;
        Runnable schedule = () -> {
            if (!isScheduled.get() && isScheduled.compareAndSet(false, true)) {
                timer.accept(this::run, Math.max(0, lastRunNanos + INTERVAL_NANOS - time.nanos()));
            }
        };
        requests.onDemand(schedule);
        responses.onDemand(schedule);
    }

    void track(MemoryAccount account, Eviction eviction) {
        calls.computeIfAbsent(account, _ -> new Call(account, opened.incrementAndGet(), clock.nanos(), eviction))
                .eviction = eviction;
    }

    long nanos() {
        return clock.nanos();
    }

    void forget(MemoryAccount account) {
        calls.remove(account);
    }

    void evict(MemoryAccount account, Failure reason) {
        Call call = calls.get(account);
        if (call != null) {
            evict(call, reason);
        }
    }

    /** Ends the calls of some holders, and returns their number. */
    public int evictAll(Predicate<Holder> isSelected, Failure reason) {
        List<Call> selected = calls.values().stream()
                .filter(call -> isSelected.test(call.account.holder()))
                .sorted(Comparator.comparingLong(call -> call.number))
                .toList();
        selected.forEach(call -> evict(call, reason));
        return selected.size();
    }

    /** Returns the error for a call that makes room for another holder. */
    public static Failure displaced(Limit limit, String holder) {
        return limit.failure(
                        ErrorReason.THROTTLED,
                        "this broker has ended the call to make room for other clients, because " + holder
                                + " holds more than its fair share")
                .withRetryAfterMs(RETRY_MS);
    }

    private void evict(Call call, Failure reason) {
        boolean isRepeated = call.isEvicted;
        call.evictedNanos = clock.nanos();
        call.isEvicted = true;
        call.eviction.evict(reason, isRepeated);
    }

    private void run() {
        lastRunNanos = clock.nanos();
        isScheduled.set(false);
        trimCallsWithoutLogin();
        reclaim(requests, Limit.REQUEST_MEMORY);
        reclaim(responses, Limit.FETCH_MEMORY);
    }

    /** Takes from the largest address, and there old calls and large connections first, to spare a new client. */
    private void trimCallsWithoutLogin() {
        long excessBytes = requests.excessWithoutLogin();
        if (excessBytes <= 0) {
            return;
        }
        List<Use> uses = uses(
                account -> account.holder().kind() == Holder.Kind.NO_LOGIN ? account.heldBytes(requests, false) : 0);
        Map<ClientMemory.Shares, Long> byConnection = new HashMap<>();
        uses.forEach(use -> byConnection.merge(use.call.account.shares(), use.bytes, Long::sum));
        long nowNanos = clock.nanos();
        Comparator<Use> order = Comparator.<Use, Boolean>comparing(
                        use -> nowNanos - use.call.startNanos < MIN_AGE_NANOS)
                .thenComparingLong(use -> -byConnection.getOrDefault(use.call.account.shares(), 0L))
                .thenComparingLong(use -> use.call.number);
        take(uses, order, new ByteBudget.Demand(excessBytes, 0), _ -> true, requests, Limit.REQUEST_MEMORY);
    }

    private void reclaim(ByteBudget budget, Limit limit) {
        Comparator<Use> largestThenNewest =
                Comparator.<Use>comparingLong(use -> -use.bytes).thenComparingLong(use -> -use.call.number);
        for (boolean isLarge : new boolean[] {false, true}) {
            ByteBudget.Demand demand = budget.pollDemand(isLarge);
            if (demand != null) {
                List<Use> uses = uses(account -> switch (account.holder().kind()) {
                    case APPLICATION, ADMINISTRATOR -> account.heldBytes(budget, isLarge);
                    case BROKER, NO_LOGIN -> 0;
                });
                long latestNanos = clock.nanos() - (isLarge ? MIN_LARGE_AGE_NANOS : MIN_AGE_NANOS);
                Predicate<Call> isOld =
                        call -> call.account.heldSinceNanos(budget, isLarge, call.startNanos) - latestNanos <= 0;
                take(uses, largestThenNewest, demand, isOld, budget, limit);
            }
        }
    }

    private List<Use> uses(ToLongFunction<MemoryAccount> measure) {
        List<Use> uses = new ArrayList<>();
        for (Call call : calls.values()) {
            long bytes = measure.applyAsLong(call.account);
            if (bytes > 0) {
                uses.add(new Use(call, call.account.holder().name(), bytes));
            }
        }
        return uses;
    }

    /** Always takes the next call from the holder that is then the largest. */
    private void take(
            List<Use> uses,
            Comparator<Use> order,
            ByteBudget.Demand demand,
            Predicate<Call> isOld,
            ByteBudget budget,
            Limit limit) {
        record Ranked(Use use, long holderBytes) {}
        long nowNanos = clock.nanos();
        long missingBytes = demand.bytes();
        Map<String, Long> heldBytes = new HashMap<>();
        List<Use> candidates = new ArrayList<>();
        for (Use use : uses) {
            if (use.call.isEvicted && nowNanos - use.call.evictedNanos < GRACE_NANOS) {
                missingBytes -= use.bytes;
            } else {
                heldBytes.merge(use.holder, use.bytes, Long::sum);
                if (isOld.test(use.call)) {
                    candidates.add(use);
                }
            }
        }
        candidates.sort(order);
        List<Ranked> ranked = new ArrayList<>();
        for (Use use : candidates) {
            long holderBytes = heldBytes.merge(use.holder, -use.bytes, Long::sum) + use.bytes;
            if (holderBytes > demand.fairShareBytes()) {
                ranked.add(new Ranked(use, holderBytes));
            }
        }
        ranked.sort(Comparator.comparingLong(next -> -next.holderBytes));
        for (int i = 0; i < ranked.size() && missingBytes > 0; i++) {
            Use victim = ranked.get(i).use;
            missingBytes -= victim.bytes;
            budget.countEviction();
            evict(victim.call, displaced(limit, victim.holder));
        }
    }
}
