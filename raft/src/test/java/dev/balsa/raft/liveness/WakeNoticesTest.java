package dev.balsa.raft.liveness;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.message.RaftMessage;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class WakeNoticesTest {
    private record Sent(RaftGroupId group, long id) {}

    private final List<Sent> sent = new ArrayList<>();
    private final PeerLiveness loop = new PeerLiveness(
            /* endpoint= */ 1,
            /* maxPermits= */ 1,
            (route, message) -> sent.add(new Sent(route.group(), ((RaftMessage.Wake) message).id())));
    private final WakeNotices notices = new WakeNotices(loop);

    @BeforeEach
    void addNotices() {
        ReplicaId self = new ReplicaId(1, new UUID(1, 1));
        ReplicaId peer = new ReplicaId(2, new UUID(2, 2));
        for (long group = 1; group <= 300; group++) {
            Route route = new Route(new RaftGroupId(group), self, peer);
            notices.add(route, /* term= */ 1, /* round= */ 0, /* blocksRenewal= */ false, /* sendNow= */ false);
        }
    }

    @Test
    void repetitionsBackOffWhileNothingIsAcknowledged() {
        List<Long> ticks = new ArrayList<>();
        for (; loop.tick() < 80; loop.advance()) {
            sent.clear();
            notices.resend();
            if (!sent.isEmpty()) {
                ticks.add(loop.tick());
            }
        }

        assertEquals(List.of(0L, 2L, 6L, 14L, 30L, 50L, 70L), ticks);
    }

    @Test
    void nextNoticesFollowAsSoonAsThePreviousAreAcknowledged() {
        notices.resend();
        notices.resend();
        assertEquals(256, sent.size());

        sent.forEach(notice -> notices.onAcknowledged(notice.group(), notice.id()));
        notices.resend();

        assertEquals(300, sent.size());
    }
}
