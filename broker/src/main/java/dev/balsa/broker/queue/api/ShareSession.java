package dev.balsa.broker.queue.api;

import dev.balsa.broker.queue.api.ShareFetchApi.Partition;
import dev.balsa.broker.queue.leader.QueueAck;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.SequencedMap;
import java.util.UUID;
import java.util.concurrent.TimeUnit;

/** The partitions from which one member fetches at this broker, and what its earlier requests found. Thread-safe. */
final class ShareSession {
    /** The expected availability of a partition's records. */
    enum Supply {
        NONE,
        SOME,
        /** Enough to fill a response. */
        BACKLOG
    }

    /**
     * One request of a session.
     *
     * @param partitions least recently served first
     */
    record Iteration(ShareSession session, long number, Map<Partition, Supply> partitions) {
        /** False once the session is closed or a later request has superseded this one. */
        boolean isCurrent() {
            return session.isCurrent(number);
        }
    }

    private final ShareMember member;
    private final String holder;
    private final ReservationSchedule reservationSchedule = new ReservationSchedule();
    private final SequencedMap<Partition, Supply> fetched = new LinkedHashMap<>();

    /** The estimated unacknowledged records of each partition that has delivered any. */
    private final Map<Partition, Long> held = new LinkedHashMap<>();

    /** The delivered records of each partition that have had no acknowledgement of any type, not even a renewal. */
    private final Map<Partition, Long> unpolled = new HashMap<>();

    private long lastLockEndNanos;
    private long iterations;
    private OptionalLong lastDeliveryNanos = OptionalLong.empty();

    ShareSession(ShareMember member) {
        this.member = member;
        // Locks store a weak hash of the holder, for which a client could otherwise choose a colliding member id.
        this.holder = UUID.nameUUIDFromBytes((member.id().length() + " " + member.id() + member.principal())
                        .getBytes(StandardCharsets.UTF_8))
                .toString();
    }

    ShareMember member() {
        return member;
    }

    ReservationSchedule reservationSchedule() {
        return reservationSchedule;
    }

    String group() {
        return member.group();
    }

    /** Holds the session's records. It differs between principals that present the same member id. */
    String holder() {
        return holder;
    }

    synchronized Iteration begin(ShareFetchApi.Request request) {
        if (request.epoch() == ShareFetchApi.OPEN) {
            fetched.clear();
            unpolled.clear();
        }
        request.added().forEach(partition -> fetched.putIfAbsent(partition, Supply.SOME));
        request.forgotten().forEach(fetched::remove);
        request.forgotten().forEach(unpolled::remove);
        held.entrySet().removeIf(entry -> entry.getValue() == 0 && !fetched.containsKey(entry.getKey()));
        request.acks().forEach((partition, acks) -> acks.match(valid -> subtract(partition, valid), _ -> {}));
        return new Iteration(
                this, ++iterations, request.bounds().maxRecords() == 0 ? Map.of() : new LinkedHashMap<>(fetched));
    }

    private void subtract(Partition partition, List<QueueAck> acks) {
        for (QueueAck ack : acks) {
            long records = ack.lastOffset() - ack.firstOffset() + 1;
            unpolled.computeIfPresent(partition, (_, count) -> count > records ? count - records : null);
            if (ack.type() != QueueAck.Type.RENEW) {
                held.computeIfPresent(partition, (_, count) -> Math.max(0, count - records));
            }
        }
    }

    synchronized Iteration close() {
        return new Iteration(this, ++iterations, Map.of());
    }

    private synchronized boolean isCurrent(long iteration) {
        return iteration == iterations;
    }

    /** The number of partitions to remember if these are added. */
    synchronized int sizeWith(List<Partition> added) {
        int size = fetched.size();
        for (Partition partition : held.keySet()) {
            size += fetched.containsKey(partition) ? 0 : 1;
        }
        for (Partition partition : added) {
            size += fetched.containsKey(partition) || held.containsKey(partition) ? 0 : 1;
        }
        return size;
    }

    synchronized void expect(Partition partition, Supply supply) {
        fetched.replace(partition, supply);
    }

    /** Returns false if the iteration has ended, in which case the records must not be sent. */
    synchronized boolean deliver(Iteration iteration, Partition partition, long records, int lockMs, long nowNanos) {
        if (!iteration.isCurrent()) {
            return false;
        }
        fetched.putLast(partition, Objects.requireNonNull(fetched.get(partition)));
        held.merge(partition, records, Long::sum);
        if (!mayHaveUnpolledRecords(nowNanos)) {
            unpolled.clear();
        }
        unpolled.merge(partition, records, Long::sum);
        lastLockEndNanos = nowNanos + TimeUnit.MILLISECONDS.toNanos(lockMs);
        lastDeliveryNanos = OptionalLong.of(nowNanos);
        return true;
    }

    /** Whether the client may still merge records of this session with those of a later response. */
    synchronized boolean mayHaveUnpolledRecords(long nowNanos) {
        return !unpolled.isEmpty() && nowNanos - lastLockEndNanos < 0;
    }

    /** The partitions in which the member may hold records. */
    synchronized List<Partition> deliveredFrom() {
        return List.copyOf(held.keySet());
    }

    synchronized boolean awaitsAcknowledgements() {
        return held.values().stream().anyMatch(count -> count > 0);
    }

    synchronized long nanosSinceDelivery(long nowNanos) {
        return lastDeliveryNanos.isPresent() ? nowNanos - lastDeliveryNanos.getAsLong() : Long.MAX_VALUE;
    }
}
