package dev.balsa.broker.queue.api;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.api.Result;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.limit.HeapAccount;
import dev.balsa.broker.queue.api.LastDeliveries.Reservation;
import dev.balsa.broker.queue.api.ShareFetchApi.Partition;
import dev.balsa.broker.queue.leader.QueueAck;
import dev.balsa.broker.security.access.Principal;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Three brokers and one member on a simulated clock, with a network that reorders requests. */
class LastDeliveriesTest {
    private static final Principal OWNER = Principal.user("owner");
    private static final ShareMember MEMBER = new ShareMember("g", OWNER.name(), "m");
    private static final Partition PARTITION = new Partition(new UUID(1, 1), 0);
    private static final int LOCK_MS = 30_000;

    private final TreeMap<Long, List<Runnable>> tasks = new TreeMap<>();
    private final Random random = new Random(1);
    private final List<Broker> brokers =
            IntStream.range(0, 3).mapToObj(Broker::new).toList();
    private long nowMs;

    private final class Broker {
        final int id;
        final HeapAccount account = HeapAccount.fixed(1 << 20);
        final ShareSessions sessions = new ShareSessions(account, true);
        final ShareSessions.Connection connection = new ShareSessions.Connection();
        final LastDeliveries deliveries;
        int epoch;
        boolean isCutOff;

        Broker(int id) {
            this.id = id;
            deliveries = new LastDeliveries(
                    id,
                    sessions,
                    this::send,
                    () -> TimeUnit.MILLISECONDS.toNanos(nowMs),
                    (task, delayNanos) -> after(TimeUnit.NANOSECONDS.toMillis(delayNanos), task));
        }

        private CompletableFuture<Boolean> send(int to, MemberPause request) {
            Broker peer = brokers.get(to);
            if (isCutOff || peer.isCutOff) {
                return CompletableFuture.failedFuture(new IOException("unreachable"));
            }
            var response = new CompletableFuture<Boolean>();
            after(random.nextInt(20), () -> {
                boolean isReady =
                        Futures.of(() -> peer.deliveries.onPause(request)).join();
                after(random.nextInt(20), () -> response.complete(isReady));
            });
            return response;
        }

        ShareSession.Iteration request(QueueAck... acks) {
            var request = new ShareFetchApi.Request(
                    "g",
                    "m",
                    epoch++,
                    List.of(PARTITION),
                    List.of(),
                    Map.of(PARTITION, new Result.Ok<>(List.of(acks))),
                    new ShareFetchApi.Bounds(1, 1, 0, false));
            var iteration =
                    Futures.of(() -> sessions.begin(connection, OWNER, request)).join();
            deliveries.onRequest(MEMBER);
            return iteration;
        }

        void acknowledge(QueueAck.Type type) {
            request(QueueAck.byHolder(0, 0, type));
        }

        CompletableFuture<Reservation> reserve() {
            Set<Integer> others = new TreeSet<>(Set.of(0, 1, 2));
            others.remove(id);
            return deliveries.reserve(request().session(), others, LOCK_MS);
        }

        boolean deliver(Reservation reservation) {
            var iteration = request();
            return deliveries.deliver(
                    MEMBER,
                    reservation,
                    () -> iteration
                            .session()
                            .deliver(iteration, PARTITION, 1, LOCK_MS, TimeUnit.MILLISECONDS.toNanos(nowMs)));
        }
    }

    private void after(long delayMs, Runnable task) {
        tasks.computeIfAbsent(nowMs + delayMs, _ -> new ArrayList<>()).add(task);
    }

    private void run(long durationMs) {
        long endMs = nowMs + durationMs;
        while (!tasks.isEmpty() && tasks.firstKey() <= endMs) {
            nowMs = tasks.firstKey();
            tasks.pollFirstEntry().getValue().forEach(Runnable::run);
        }
        nowMs = endMs;
    }

    private Reservation reserve(int broker) {
        var reservation = brokers.get(broker).reserve();
        run(50);
        return reservation.resultNow();
    }

    /** Broker 0 always has ordinary records. The others have last deliveries, and ordinary records after them. */
    @Test
    void eachLastDeliveryIsAloneInItsPoll() {
        List<Broker> buffered = new ArrayList<>();
        List<Broker> last = new ArrayList<>();
        int[] remaining = {0, 300, 300};
        Set<Broker> fetching = new HashSet<>();
        while (remaining[1] + remaining[2] > 0) {
            assertTrue(nowMs < TimeUnit.HOURS.toMillis(1), "the last deliveries are starved");
            Broker broker = brokers.get(random.nextInt(3));
            if (random.nextInt(4) == 0) {
                assertTrue(last.isEmpty() || buffered.size() == 1, "a poll mixes records at " + nowMs + " ms");
                // A slow application outlasts a lease.
                run(random.nextInt(50) == 0 ? 5_000 : 0);
                buffered.forEach(from -> from.acknowledge(QueueAck.Type.RELEASE));
                buffered.clear();
                last.clear();
            } else if (remaining[broker.id] == 0 || random.nextInt(10) == 0) {
                if (!fetching.contains(broker) && broker.deliver(null)) {
                    buffered.add(broker);
                    broker.deliveries.abandon(MEMBER);
                }
            } else if (fetching.add(broker)) {
                var _ = broker.reserve()
                        .thenAccept(reservation -> after(random.nextInt(20), () -> {
                            fetching.remove(broker);
                            if (reservation != null && broker.deliver(reservation)) {
                                remaining[broker.id]--;
                                buffered.add(broker);
                                last.add(broker);
                            }
                        }));
            }
            run(random.nextInt(10));
        }
    }

    @Test
    void reservationWaitsForARenewalButNotForALongJob() {
        assertTrue(brokers.get(1).deliver(null));
        assertNull(reserve(0));
        run(LOCK_MS / 2);
        assertFalse(brokers.get(1).deliver(null));

        brokers.get(1).acknowledge(QueueAck.Type.RENEW);
        assertTrue(brokers.get(0).deliver(reserve(0)));
        brokers.get(0).acknowledge(QueueAck.Type.RENEW);
        run(50);
        assertTrue(brokers.get(1).deliver(null));
    }

    @Test
    void pauseEndsWhenItsBrokerFails() {
        assertTrue(brokers.get(0).deliver(reserve(0)));
        run(LOCK_MS / 2);
        brokers.get(0).isCutOff = true;
        assertTrue(brokers.get(2).deliveries.isPaused(MEMBER));

        run(MemberPause.LEASE.toMillis() + 50);
        assertTrue(brokers.get(1).deliver(null));
        run(MemberPause.LEASE.toMillis());
        assertEquals(0, brokers.get(2).account.usedBytes());
    }

    @Test
    void seriesOfLastDeliveriesLeavesTimeForTheOtherBrokers() {
        assertTrue(brokers.get(0).deliver(reserve(0)));
        run(1_000);
        brokers.get(0).acknowledge(QueueAck.Type.RELEASE);
        assertNull(reserve(0));
        assertFalse(brokers.get(1).deliveries.isPaused(MEMBER));

        run(200);
        assertNotNull(reserve(0));
    }

    @Test
    void reservationEndsIfTheMemberNeverAcknowledges() {
        assertTrue(brokers.get(0).deliver(reserve(0)));
        run(LOCK_MS + 1_000);
        assertTrue(brokers.get(0).deliver(null));
        assertTrue(brokers.get(1).deliver(null));
    }

    @Test
    void unreachableBrokerDelaysALastDeliveryOnlyBriefly() {
        brokers.get(2).isCutOff = true;
        assertNull(reserve(0));
        run(5_000);
        assertNotNull(reserve(0));
    }
}
