package dev.balsa.broker.api.fetch;

import dev.balsa.broker.api.access.Quotas;
import dev.balsa.broker.limit.FairShares;
import dev.balsa.broker.limit.HeapAccount;
import dev.balsa.broker.limit.Limit;
import dev.balsa.broker.limit.LimitUsage;
import dev.balsa.raft.runtime.MonotonicClock;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.SequencedMap;
import java.util.SequencedSet;
import java.util.concurrent.TimeUnit;
import java.util.function.IntSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the fetch sessions of a broker within a memory budget. A session that is in use is never evicted for another:
 * the new one is declined, and its client continues with full requests. Thread-safe.
 */
public final class FetchSessions {
    /** As in Kafka. It exceeds the longest request. */
    private static final long IDLE_NANOS = TimeUnit.MINUTES.toNanos(2);
    /** Some clients ask for a session with every request, and never use one. */
    private static final int MAX_UNUSED = 256;

    private record Cached(FetchSession session, long sizeBytes, long usedNanos) {}

    private final HeapAccount account;
    private final FairShares principals = new FairShares();
    private final IntSupplier random;
    private final MonotonicClock clock;
    private final Quotas.Timer timer;
    /** By id, least recently used first. */
    private final SequencedMap<Integer, Cached> sessions = new LinkedHashMap<>();
    /** The sessions that have had no incremental request, oldest first. */
    private final SequencedSet<Integer> unused = new LinkedHashSet<>();

    private long rejections;
    private boolean isExpiryScheduled;

    /**
     * @param random yields ids, which must not repeat those from before a restart
     */
    public FetchSessions(HeapAccount account, IntSupplier random, MonotonicClock clock, Quotas.Timer timer) {
        this.account = account;
        this.random = random;
        this.clock = clock;
        this.timer = timer;
    }

    public synchronized LimitUsage usage() {
        return new LimitUsage(Limit.FETCH_SESSIONS, account.usedBytes(), account.limitBytes(), rejections)
                .heldBy(principals.largest(account.freeBytes()));
    }

    /** Returns the id of the session, or 0 if it is declined. */
    int add(FetchSession session) {
        long sizeBytes = session.sizeBytes();
        int id = random.getAsInt() & Integer.MAX_VALUE;
        synchronized (this) {
            if (id == 0 || sessions.containsKey(id) || !store(id, session, sizeBytes)) {
                return 0;
            }
            unused.add(id);
            if (unused.size() > MAX_UNUSED) {
                remove(unused.getFirst());
            }
            scheduleExpiry();
            return id;
        }
    }

    synchronized @Nullable FetchSession find(int id, Predicate<FetchSession.Owner> isOwner) {
        Cached cached = sessions.get(id);
        return cached != null && isOwner.test(cached.session().owner) ? cached.session() : null;
    }

    /** Charges a session's size after an incremental request. Returns false if the session must be closed. */
    boolean renew(int id, FetchSession session) {
        long sizeBytes = session.sizeBytes();
        synchronized (this) {
            return remove(id) && store(id, session, sizeBytes);
        }
    }

    void close(int id, FetchSession session) {
        remove(id);
        session.partitions.clear();
    }

    private boolean store(int id, FetchSession session, long sizeBytes) {
        // An unused session watches no partition, so it needs no closing.
        while (sizeBytes > account.freeBytes() && sizeBytes <= account.limitBytes() && !unused.isEmpty()) {
            remove(unused.getFirst());
        }
        String principal = session.owner.principal();
        if (!principals.admits(principal, sizeBytes, account.freeBytes()) || !account.tryAdd(sizeBytes)) {
            rejections++;
            return false;
        }
        principals.add(principal, sizeBytes);
        sessions.put(id, new Cached(session, sizeBytes, clock.nanos()));
        return true;
    }

    private synchronized boolean remove(int id) {
        Cached removed = sessions.remove(id);
        unused.remove(id);
        if (removed != null) {
            account.add(-removed.sizeBytes());
            principals.add(removed.session().owner.principal(), -removed.sizeBytes());
        }
        return removed != null;
    }

    private void scheduleExpiry() {
        if (!isExpiryScheduled && !sessions.isEmpty()) {
            isExpiryScheduled = true;
            timer.schedule(this::expire, IDLE_NANOS / 4);
        }
    }

    /** The watches of these sessions have already timed out. */
    private synchronized void expire() {
        while (!sessions.isEmpty()
                && clock.nanos() - sessions.firstEntry().getValue().usedNanos() >= IDLE_NANOS) {
            remove(sessions.firstEntry().getKey());
        }
        isExpiryScheduled = false;
        scheduleExpiry();
    }
}
