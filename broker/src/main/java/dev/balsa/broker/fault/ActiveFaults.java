package dev.balsa.broker.fault;

import dev.balsa.raft.runtime.MonotonicClock;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The currently injected faults. Each heals when its lease expires, even if the injecting client is gone. Thread-safe;
 * fault checks are lock-free.
 */
public final class ActiveFaults implements AutoCloseable {
    public static final long MAX_LEASE_MS = 3_600_000;

    private static final int MAX_ACTIVE = 100;
    /** Allows the response to be sent before the process exits. */
    private static final long KILL_DELAY_MS = 100;

    private static final Logger LOG = LoggerFactory.getLogger(ActiveFaults.class);

    private final MonotonicClock clock;
    private final RandomGenerator random;
    private final Runnable halt;
    private final List<Lease> leases = new CopyOnWriteArrayList<>();
    private final List<Runnable> healListeners = new CopyOnWriteArrayList<>();
    private final ScheduledExecutorService scheduler;
    private long injected;

    /**
     * @param random selects messages to drop; must be thread-safe
     * @param halt terminates the process immediately
     */
    public ActiveFaults(MonotonicClock clock, RandomGenerator random, Runnable halt) {
        this.clock = clock;
        this.random = random;
        this.halt = halt;
        this.scheduler = Executors.newSingleThreadScheduledExecutor(
                Thread.ofPlatform().name("balsa-faults").daemon().factory());
    }

    /**
     * @param leaseMs 1 to {@link #MAX_LEASE_MS}
     * @throws IllegalArgumentException if the lease is out of range
     * @throws IllegalStateException if there are too many faults already
     */
    public synchronized Lease inject(Fault fault, long leaseMs) {
        if (leaseMs < 1 || leaseMs > MAX_LEASE_MS) {
            throw new IllegalArgumentException("lease_ms is " + leaseMs + "; allowed: 1 to " + MAX_LEASE_MS);
        }
        if (leases.size() >= MAX_ACTIVE) {
            throw new IllegalStateException(leases.size() + " faults are active; heal some first");
        }
        Lease lease = new Lease(++injected, fault, clock.nanos() + TimeUnit.MILLISECONDS.toNanos(leaseMs), clock);
        LOG.warn("FAULT {} INJECTED for {} ms: {}", lease.id(), leaseMs, fault);
        if (fault instanceof Fault.KillSelf) {
            var _ = scheduler.schedule(halt, KILL_DELAY_MS, TimeUnit.MILLISECONDS);
            return lease;
        }
        leases.add(lease);
        var _ = scheduler.schedule(() -> heal(lease, "lease expired"), leaseMs, TimeUnit.MILLISECONDS);
        return lease;
    }

    /** Heals and returns the active faults with these ids, or all faults if the set is empty. */
    public List<Lease> heal(Set<Long> ids) {
        List<Lease> healed = new ArrayList<>();
        for (Lease lease : leases) {
            if ((ids.isEmpty() || ids.contains(lease.id())) && heal(lease, "by request")) {
                healed.add(lease);
            }
        }
        return healed;
    }

    private boolean heal(Lease lease, String reason) {
        if (!leases.remove(lease)) {
            return false;
        }
        LOG.warn("FAULT {} HEALED, {}, after {} hits: {}", lease.id(), reason, lease.hits(), lease.fault());
        lease.heal();
        healListeners.forEach(Runnable::run);
        return true;
    }

    /** Returns the active faults, ordered by id. */
    public List<Lease> active() {
        return List.copyOf(leases);
    }

    /** Returns the number of faults injected since startup. */
    public synchronized long injectedTotal() {
        return injected;
    }

    public long remainingMs(Lease lease) {
        return Math.max(0, TimeUnit.NANOSECONDS.toMillis(lease.endNanos() - clock.nanos()));
    }

    /** Reads the clock that leases use. */
    long nowNanos() {
        return clock.nanos();
    }

    /** The listener runs after each fault heals, on the healing thread. */
    public void addHealListener(Runnable listener) {
        healListeners.add(listener);
    }

    public boolean isPaused() {
        return trigger(Fault.Pause.class) != null;
    }

    /** Decides randomly whether a matching fault drops the message. */
    boolean drops(int peer, Fault.Direction direction) {
        for (Lease lease : leases) {
            if (lease.fault() instanceof Fault.DropMessages drop
                    && drop.appliesTo(peer, direction)
                    && random.nextInt(100) < drop.percent()) {
                lease.recordHit();
                return true;
            }
        }
        return false;
    }

    /** Returns the sum of all delays that apply to the peer. */
    long messageDelayNanos(int peer) {
        long delayMs = 0;
        for (Lease lease : leases) {
            if (lease.fault() instanceof Fault.DelayMessages delay && delay.appliesTo(peer)) {
                lease.recordHit();
                delayMs += delay.delayMs();
            }
        }
        return TimeUnit.MILLISECONDS.toNanos(delayMs);
    }

    /** Blocks for any injected fsync delay, then returns whether the fsync must fail. */
    boolean failsSync() {
        for (Lease lease : leases) {
            if (lease.fault() instanceof Fault.DelaySyncs slow) {
                lease.recordHit();
                lease.awaitHealed(TimeUnit.MILLISECONDS.toNanos(slow.delayMs()));
            } else if (lease.fault() instanceof Fault.Pause) {
                lease.recordHit();
                lease.awaitHealed(TimeUnit.MILLISECONDS.toNanos(MAX_LEASE_MS));
            }
        }
        return trigger(Fault.FailSyncs.class) != null;
    }

    boolean isDiskFull() {
        return trigger(Fault.FillDisk.class) != null;
    }

    long clockOffsetMs() {
        long offsetMs = 0;
        for (Lease lease : leases) {
            if (lease.fault() instanceof Fault.OffsetClock clockFault) {
                lease.recordHit();
                offsetMs += clockFault.offsetMs();
            }
        }
        return offsetMs;
    }

    private @Nullable Lease trigger(Class<? extends Fault> kind) {
        for (Lease lease : leases) {
            if (kind.isInstance(lease.fault())) {
                lease.recordHit();
                return lease;
            }
        }
        return null;
    }

    /** Wraps a wall clock to apply injected skew. */
    public InstantSource clock(InstantSource systemClock) {
        return () -> systemClock.instant().plusMillis(clockOffsetMs());
    }

    /** Wraps a periodic task to be skipped while the broker is paused. */
    public Runnable unlessPaused(Runnable work) {
        return () -> {
            if (!isPaused()) {
                work.run();
            }
        };
    }

    void schedule(Runnable task, long delayNanos) {
        var _ = scheduler.schedule(task, delayNanos, TimeUnit.NANOSECONDS);
    }

    boolean isClosed() {
        return scheduler.isShutdown();
    }

    /** Heals all faults, releasing any blocked threads. */
    @Override
    public void close() {
        heal(Set.of());
        scheduler.shutdownNow();
    }
}
