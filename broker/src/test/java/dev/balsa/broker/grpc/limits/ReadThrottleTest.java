package dev.balsa.broker.grpc.limits;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.api.memory.ClientMemory;
import dev.balsa.broker.api.memory.ConnectionBudget;
import dev.balsa.broker.api.memory.SocketMemory;
import dev.balsa.broker.limit.HeapAccount;
import dev.balsa.broker.limit.Holder;
import io.grpc.Status;
import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import io.grpc.netty.shaded.io.netty.channel.embedded.EmbeddedChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

/** Inbound backpressure and the eviction of stalled connections. */
class ReadThrottleTest {
    private static final int LIMIT = 10 << 20;
    private static final int RESPONSE_LIMIT = 4 << 20;
    private static final int PART = 1 << 20;

    private final AtomicLong nanos = new AtomicLong(1);
    private final ClientConnections connections =
            new ClientConnections(nanos::get, ClientMemory.of(LIMIT, RESPONSE_LIMIT, LIMIT), LIMIT);

    /** A connection, and one call on it whose message comes in parts. */
    private final class Client {
        private final ReadThrottle throttle = new ReadThrottle(connections, "client");
        private final EmbeddedChannel channel =
                new EmbeddedChannel(connections.progressOf(throttle.connection()), throttle);
        private final CallTracer call = new CallTracer(connections);

        Client() {
            connections.opened(throttle.connection());
            call.attachTo(throttle.connection());
        }

        void sends(int bytes) {
            call.inboundWireSize(bytes);
            channel.writeInbound(Unpooled.wrappedBuffer(new byte[bytes]));
            channel.releaseInbound();
        }

        void beginsAnother(int bytes) {
            CallTracer another = new CallTracer(connections);
            another.attachTo(throttle.connection());
            another.inboundWireSize(bytes);
            channel.writeInbound(Unpooled.EMPTY_BUFFER);
        }

        boolean isUnfinished() {
            return throttle.connection().inboundBytes() > 0;
        }

        void finishes() {
            call.inboundMessageRead(0, 0, 0);
            channel.writeInbound(Unpooled.EMPTY_BUFFER);
        }

        boolean isRead() {
            channel.runPendingTasks();
            return channel.config().isAutoRead();
        }
    }

    private List<Client> clients(int count, int bytesOfEach) {
        List<Client> clients = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            Client client = new Client();
            client.sends(bytesOfEach);
            clients.add(client);
        }
        return clients;
    }

    private void advanceSeconds(int seconds) {
        nanos.addAndGet(TimeUnit.SECONDS.toNanos(seconds));
        connections.evictSlowClients();
    }

    @Test
    void noConnectionIsPausedWithinTheLimit() {
        assertTrue(clients(10, PART).stream().allMatch(Client::isRead));
    }

    @Test
    void largeConnectionsArePausedBeyondTheLimit() {
        clients(10, PART);
        Client late = new Client();
        late.sends(1_000);
        assertTrue(late.isRead());
        late.sends(PART);
        assertFalse(late.isRead());
    }

    @Test
    void stalledMessagesOfOnePrincipalDoNotPauseAnother() {
        ConnectionBudget.Listener listener = new ConnectionBudget(
                        () -> 100, HeapAccount.fixed(1 << 30), SocketMemory.DEFAULT, nanos::get)
                .forListener("GRPC", Integer.MAX_VALUE, true);
        Function<String, Client> sendPart = principal -> {
            Client client = new Client();
            client.throttle.connection().setPlace(Objects.requireNonNull(listener.tryAccept("10.0.0.1", _ -> {})));
            assertNull(client.throttle.connection().onRequest(Holder.of(principal, "10.0.0.1")));
            client.sends(PART);
            return client;
        };
        for (int i = 0; i < 12; i++) {
            var _ = sendPart.apply("User:stalled");
        }

        assertFalse(sendPart.apply("User:stalled").isRead());
        assertTrue(sendPart.apply("User:quiet").isRead());
    }

    @Test
    void pausedConnectionResumesWhenOthersFinish() {
        List<Client> first = clients(10, PART);
        List<Client> waiting = clients(2, PART);
        assertTrue(waiting.stream().noneMatch(Client::isRead));
        first.subList(0, 3).forEach(Client::finishes);
        assertTrue(waiting.get(0).isRead());
        first.subList(3, 6).forEach(Client::finishes);
        assertTrue(waiting.get(1).isRead());
    }

    @Test
    void closedConnectionReleasesItsMemory() {
        List<Client> all = clients(12, PART);
        all.forEach(client -> {
            client.call.streamClosed(Status.CANCELLED);
            client.channel.close();
        });
        assertEquals(0, connections.inbound().heldBytes());
        assertTrue(new Client().isRead());
    }

    @Test
    void connectionOverItsLimitIsEvictedUnderPressure() {
        clients(9, PART);
        Client greedy = new Client();
        greedy.sends(4 * PART);
        assertTrue(greedy.channel.isOpen(), "one message may be larger");
        greedy.finishes();
        greedy = new Client();
        greedy.call.inboundWireSize(4 * PART);
        greedy.beginsAnother(3 * PART);
        assertFalse(greedy.channel.isOpen());
        assertTrue(new Client().isRead());
    }

    @Test
    void largeMessageThatWaitsForAThreadIsNoReasonForEviction() {
        clients(9, PART);
        Client client = new Client();
        client.call.parseLater();
        client.call.inboundWireSize(4 * PART);
        client.finishes();
        assertTrue(client.channel.isOpen());
    }

    @Test
    void stalledSenderIsEvictedUnderPressure() {
        List<Client> stuck = clients(11, PART);
        advanceSeconds(4);
        stuck.forEach(Client::isRead);
        assertTrue(stuck.getFirst().channel.isOpen());
        advanceSeconds(2);
        stuck.forEach(Client::isRead);
        assertTrue(stuck.stream().filter(each -> !each.channel.isOpen()).count() >= 4);
    }

    /** Each message is below the exemption, but their sum is not. */
    @Test
    void senderStalledInManySmallMessagesIsEvicted() {
        List<Client> stuck = clients(11, 0);
        for (int part = 0; part < 70; part++) {
            stuck.forEach(client -> client.beginsAnother(15 << 10));
        }
        advanceSeconds(6);
        stuck.forEach(Client::isRead);
        assertTrue(stuck.stream().anyMatch(each -> !each.channel.isOpen()));
    }

    @Test
    void tricklingSenderIsEvictedAfterTheMessageTimeout() {
        List<Client> slow = clients(11, PART);
        for (int second = 0; second < 31; second++) {
            slow.forEach(client -> client.sends(16 << 10));
            advanceSeconds(1);
        }
        slow.forEach(Client::isRead);
        assertTrue(slow.stream().anyMatch(each -> !each.channel.isOpen()));
    }

    @Test
    void farBeyondTheLimitOneIsReadAtATime() {
        List<Client> all = clients(10, 2 * PART);
        all.forEach(client -> client.sends(10));
        assertEquals(1, all.stream().filter(Client::isRead).count());
        for (int finished = 0; finished < all.size(); finished++) {
            Client next = all.stream()
                    .filter(Client::isRead)
                    .filter(Client::isUnfinished)
                    .findFirst()
                    .orElseThrow(() -> new AssertionError("no client can make progress"));
            next.finishes();
        }
        assertEquals(0, connections.inbound().heldBytes());
    }

    @Test
    void messagesThatWaitForAThreadCountUntilTheyAreParsed() {
        Client client = new Client();
        client.call.parseLater();
        client.sends(PART);
        client.finishes();
        assertEquals(PART, connections.inbound().heldBytes());
        client.call.parsed();
        client.sends(10);
        assertEquals(10, connections.inbound().heldBytes());
        client.finishes();
        client.call.streamClosed(Status.OK);
        client.sends(0);
        assertEquals(0, connections.inbound().heldBytes());
    }

    @Test
    void slowSenderThatProgressesIsKept() {
        List<Client> slow = clients(11, PART);
        for (int second = 0; second < 29; second++) {
            advanceSeconds(1);
            slow.forEach(client -> client.sends(16 << 10));
        }
        slow.forEach(Client::isRead);
        assertTrue(slow.getFirst().channel.isOpen());
    }

    @Test
    void stalledSenderIsKeptWithoutPressure() {
        List<Client> stuck = clients(5, PART);
        advanceSeconds(60);
        stuck.forEach(Client::isRead);
        assertTrue(stuck.stream().allMatch(each -> each.channel.isOpen()));
    }

    @Test
    void stalledReaderIsEvictedWhenResponseMemoryRunsOut() {
        Client reader = new Client();
        Client sleeper = new Client();
        assertTrue(sleeper.call.memory().reserveResponse(RESPONSE_LIMIT));
        sleeper.call.setStalled(true);
        advanceSeconds(11);
        assertTrue(sleeper.channel.isOpen(), "no reservation has failed yet");
        assertFalse(reader.call.memory().reserveResponse(1));
        advanceSeconds(1);
        sleeper.isRead();
        reader.isRead();
        assertFalse(sleeper.channel.isOpen());
        assertTrue(reader.channel.isOpen());
    }

    @Test
    void smallConnectionIsNeverEvicted() {
        Client slow = new Client();
        Client greedy = new Client();
        assertTrue(slow.call.memory().reserveResponse(10_000));
        slow.call.setStalled(true);
        assertTrue(greedy.call.memory().reserveResponse(RESPONSE_LIMIT / 2 - 10_000));
        greedy.call.setStalled(true);
        advanceSeconds(11);
        assertFalse(new Client().call.memory().reserveResponse(RESPONSE_LIMIT));
        advanceSeconds(1);
        slow.isRead();
        greedy.isRead();
        assertTrue(slow.channel.isOpen());
        assertFalse(greedy.channel.isOpen());
    }

    @Test
    void resumingRestartsTheStallTimeout() {
        List<Client> all = clients(11, PART);
        Client waiting = all.getLast();
        assertFalse(waiting.isRead());
        advanceSeconds(4);
        all.getFirst().finishes();
        all.get(1).finishes();
        assertTrue(waiting.isRead());
        clients(4, PART);
        advanceSeconds(4);
        assertTrue(waiting.channel.isOpen(), "time spent paused does not count as a stall");
    }

    @Test
    void closedCallReleasesItsReservations() {
        Client client = new Client();
        assertTrue(client.call.memory().reserve(1_000));
        assertTrue(client.call.memory().reserveResponse(1_000));
        client.call.streamClosed(Status.OK);
        assertEquals(0, connections.budgets().requests().usedBytes());
        assertEquals(0, connections.budgets().responses().usedBytes());
        assertFalse(client.call.memory().reserveResponse(1), "a closed call cannot reserve memory");
    }

    @Test
    void senderOnASlowLinkMayTakeAnyTimeForAMessage() {
        Client slow = clients(1, 11 * PART).getFirst();
        for (int second = 0; second < 100; second++) {
            slow.sends(32 << 10);
            advanceSeconds(1);
            slow.isRead();
            assertTrue(slow.channel.isOpen());
        }
    }

    @Test
    void readerOnASlowLinkIsKeptUntilItStopsReading() {
        Client slow = new Client();
        assertTrue(slow.call.memory().reserveResponse(RESPONSE_LIMIT));
        slow.call.setStalled(true);
        for (int second = 0; second < 74; second++) {
            assertTrue(slow.channel.isOpen());
            if (second <= 64) {
                slow.channel.writeOutbound(Unpooled.wrappedBuffer(new byte[second == 0 ? 0 : 16 << 10]));
            } else {
                slow.sends(64 << 10);
            }
            assertFalse(new Client().call.memory().reserveResponse(1));
            advanceSeconds(1);
            slow.isRead();
        }
        assertFalse(slow.channel.isOpen());
    }
}
