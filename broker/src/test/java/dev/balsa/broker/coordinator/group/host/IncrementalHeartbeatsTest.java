package dev.balsa.broker.coordinator.group.host;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.coordinator.group.decide.GroupRequest;
import dev.balsa.broker.coordinator.group.state.Member;
import dev.balsa.broker.coordinator.group.state.PartitionKey;
import dev.balsa.broker.coordinator.group.state.Subscription;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A member whose client reports only changes. It gets all four partitions, and loses two when another member joins. */
class IncrementalHeartbeatsTest {
    private static final SortedSet<PartitionKey> NONE = new TreeSet<>();

    private final CoordinatorFixture fixture = new CoordinatorFixture();
    private long emptyEpoch;

    @BeforeEach
    void receiveAllPartitions() {
        fixture.raft.leadReady(1);
        emptyEpoch = send(0, Subscription.NONE, NONE).epoch();
        send(emptyEpoch, Subscription.ofTopics(List.of("t")), null);
        assertEquals(4, member().assigned().size());
    }

    @Test
    void lateHeartbeatsReleaseNothing() {
        Member owner = member();
        send(owner.epoch(), null, owner.target());
        fixture.joinAndCommit("b");
        Member revoking = send(owner.epoch(), null, null);

        send(emptyEpoch, null, null);
        send(emptyEpoch, Subscription.NONE, NONE);
        send(owner.epoch(), null, NONE);
        send(revoking.epoch(), null, null);
        assertEquals(revoking, member());

        send(0, Subscription.ofTopics(List.of("t")), NONE);
        assertEquals(revoking, member());
        assertTrue(send(revoking.epoch(), null, revoking.target()).isReconciled());
    }

    @Test
    void lateHeartbeatReleasesNothingThatTheClientHasYetToReport() {
        long ownerEpoch = member().epoch();
        fixture.joinAndCommit("b");
        send(emptyEpoch, null, NONE);
        long revokedEpoch = send(ownerEpoch, null, null).epoch();

        assertEquals(2, send(revokedEpoch, null, null).revoking().size());
    }

    @Test
    void partitionsThatTheClientSkippedAreReleased() {
        fixture.joinAndCommit("b");
        long revokedEpoch = send(emptyEpoch, null, null).epoch();

        assertTrue(send(revokedEpoch, null, null).isReconciled());
    }

    @Test
    void reportCountsAlthoughTheEpochHasMovedOn() {
        long ownerEpoch = member().epoch();
        fixture.joinAndCommit("b");
        Member revoking = send(ownerEpoch, null, null);
        send(revoking.epoch(), Subscription.NONE, null);

        assertEquals(
                revoking.target(),
                send(revoking.epoch(), null, revoking.target()).revoking().keySet());
    }

    @Test
    void newLeaderAsksAClientThatWasBehindForItsPartitions() {
        fixture.joinAndCommit("b");
        fixture.raft.follow(2, 2);
        fixture.raft.leadReady(3);
        Member revoking = send(emptyEpoch, null, null);

        assertEquals("THROTTLED", CoordinatorFixture.reason(submit(revoking.epoch(), null, null)));
        assertEquals(2, member().revoking().size());
        assertTrue(send(revoking.epoch(), null, revoking.target()).isReconciled());
    }

    private Member member() {
        return fixture.read().state().group(CoordinatorFixture.GROUP).member("a");
    }

    private Member send(long epoch, Subscription subscription, SortedSet<PartitionKey> owned) {
        return submit(epoch, subscription, owned).resultNow().member();
    }

    private CompletableFuture<CoordinatorReply> submit(
            long epoch, Subscription subscription, SortedSet<PartitionKey> owned) {
        GroupRequest.Owned report = owned == null ? null : GroupRequest.Owned.of(owned);
        CompletableFuture<CoordinatorReply> reply = fixture.submit(
                new GroupRequest.Heartbeat(
                        CoordinatorFixture.GROUP, "a", epoch, "", subscription, report, 0, 0, 0, 0, "", "", "", true),
                0);
        fixture.raft.commitAll();
        fixture.tick(50);
        fixture.raft.acknowledgeHeartbeat();
        return reply;
    }
}
