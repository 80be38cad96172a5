package dev.balsa.broker.queue.api;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.api.Result;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.limit.HeapAccount;
import dev.balsa.broker.limit.LimitUsage;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.queue.api.ShareFetchApi.Partition;
import dev.balsa.broker.queue.api.ShareSessions.Connection;
import dev.balsa.broker.queue.leader.QueueAck;
import dev.balsa.broker.security.access.Principal;
import dev.balsa.common.error.ErrorReason;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ShareSessionsTest {
    private static final Principal OWNER = Principal.user("owner");
    private static final UUID TOPIC = new UUID(1, 1);
    private static final Partition FIRST = new Partition(TOPIC, 0);
    private static final ShareFetchApi.Bounds BOUNDS = new ShareFetchApi.Bounds(1, 1, /* maxWaitMs= */ 500, false);

    private final ShareSessions sessions = new ShareSessions(HeapAccount.fixed(2 << 20), true);
    private final Connection connection = new Connection();

    private static ShareFetchApi.Request request(String member, int epoch, int partitions) {
        List<Partition> added = IntStream.range(0, partitions)
                .mapToObj(index -> new Partition(TOPIC, index))
                .toList();
        return new ShareFetchApi.Request("g", member, epoch, added, List.of(), Map.of(), BOUNDS);
    }

    private void assertRejected(Connection from, ShareFetchApi.Request request) {
        var thrown = assertThrows(FailureException.class, () -> sessions.begin(from, OWNER, request));
        assertEquals(ErrorReason.LIMIT_EXCEEDED, thrown.failure().reason());
    }

    @Test
    void aFullBudgetRejectsNewSessionsAndBoundsEstablishedOnes() throws FailureException {
        sessions.begin(connection, OWNER, request("wide", 0, 5_000));
        assertEquals(LimitUsage.Level.EXHAUSTED, sessions.usage().level());
        assertRejected(new Connection(), request("new", 0, 1));
        sessions.begin(connection, OWNER, request("wide", 1, 6_000));
        assertRejected(connection, request("wide", 2, 9_000));
        assertEquals(2, sessions.usage().rejections());

        sessions.begin(connection, OWNER, request("wide", ShareFetchApi.CLOSE, 0));
        assertEquals(0, sessions.usage().used());
        assertEquals(List.of(), sessions.close(connection));
    }

    @Test
    void aConnectionHasFewSessionsWhichEndWithIt() throws FailureException {
        for (int i = 0; i < ShareSessions.MAX_PER_CONNECTION; i++) {
            sessions.begin(connection, OWNER, request("m" + i, 0, 1));
        }
        assertRejected(connection, request("more", 0, 1));
        assertEquals(
                ShareSessions.MAX_PER_CONNECTION, sessions.close(connection).size());
        assertEquals(0, sessions.usage().used());
    }

    @Test
    void aReconnectedMemberKeepsItsRecordsWhenTheOldConnectionCloses() throws FailureException {
        ShareSession.Iteration old = sessions.begin(connection, OWNER, request("m", 0, 1));
        assertTrue(old.session().deliver(old, FIRST, 1, 30_000, 0));
        Connection next = new Connection();
        ShareSession.Iteration current = sessions.begin(next, OWNER, request("m", 0, 0));

        assertEquals(List.of(), sessions.close(connection));
        assertFalse(old.session().deliver(old, FIRST, 1, 30_000, 0));
        assertTrue(current.isCurrent());
        assertEquals(List.of(FIRST), sessions.close(next).getFirst().deliveredFrom());
    }

    @Test
    void principalLeavesRoomForTheSessionsOfOthers() throws FailureException {
        assertThrows(FailureException.class, () -> {
            for (int member = 0; member < 2_000; member++) {
                sessions.begin(new Connection(), OWNER, request("m" + member, 0, 1));
            }
        });
        sessions.begin(connection, Principal.user("other"), request("m", 0, 1));
    }

    @Test
    void anotherPrincipalReachesNeitherTheSessionNorItsRecords() throws FailureException {
        ShareSession.Iteration own = sessions.begin(connection, OWNER, request("m", 0, 1));
        Principal other = Principal.user("other");
        for (int epoch : List.of(1, ShareFetchApi.CLOSE)) {
            var thrown = assertThrows(
                    FailureException.class, () -> sessions.begin(connection, other, request("m", epoch, 0)));
            assertEquals(ErrorReason.FETCH_SESSION_NOT_FOUND, thrown.failure().reason());
        }
        ShareSession.Iteration foreign = sessions.begin(new Connection(), other, request("m", 0, 1));
        assertNotEquals(own.session().holder(), foreign.session().holder());
        assertTrue(own.isCurrent());

        // With key order, the locks outlast the session. A new password or token must not lose them.
        sessions.close(connection);
        ShareSession.Iteration again =
                sessions.begin(new Connection(), new Principal(OWNER.name(), 7), request("m", 0, 1));
        assertEquals(own.session().holder(), again.session().holder());
    }

    @Test
    void aFetchWaitsBrieflyWhileAcknowledgementsAreDue() throws FailureException {
        ShareSession.Iteration iteration = sessions.begin(connection, OWNER, request("m", 0, 1));
        assertEquals(500, waitMs(iteration, 0));
        iteration.session().deliver(iteration, FIRST, 2, 30_000, 0);
        assertEquals(
                List.of(5L, 40L, 500L), List.of(waitMs(iteration, 0), waitMs(iteration, 40), waitMs(iteration, 9_000)));

        Result<List<QueueAck>> acks = new Result.Ok<>(List.of(QueueAck.byHolder(0, 1, QueueAck.Type.ACCEPT)));
        var accept = new ShareFetchApi.Request("g", "m", 1, List.of(), List.of(), Map.of(FIRST, acks), BOUNDS);
        assertEquals(500, waitMs(sessions.begin(connection, OWNER, accept), 0));
    }

    private static long waitMs(ShareSession.Iteration iteration, long nowMs) {
        return TimeUnit.NANOSECONDS.toMillis(
                ShareWait.nanos(iteration, BOUNDS, MetadataImage.EMPTY, TimeUnit.MILLISECONDS.toNanos(nowMs)));
    }
}
