package dev.balsa.broker.coordinator.group.host;

import static dev.balsa.broker.coordinator.group.host.CoordinatorFixture.commit;
import static dev.balsa.broker.coordinator.group.host.CoordinatorFixture.heartbeat;
import static dev.balsa.broker.coordinator.group.host.CoordinatorFixture.reason;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.coordinator.group.decide.GroupRequest;
import dev.balsa.broker.coordinator.group.state.Group;
import dev.balsa.broker.coordinator.group.state.GroupEvent.Cause;
import dev.balsa.broker.coordinator.group.state.GroupsState;
import dev.balsa.broker.coordinator.group.state.Member;
import dev.balsa.broker.coordinator.group.state.MetadataVersion;
import dev.balsa.broker.coordinator.group.state.PartitionKey;
import dev.balsa.broker.coordinator.group.state.Subscription;
import dev.balsa.broker.metadata.ImageBuilder;
import dev.balsa.broker.metadata.MetadataDelta;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataRecords;
import dev.balsa.broker.testing.TestState;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.core.RejectReason;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.SnapshotChunk;
import dev.balsa.raft.log.SnapshotMetadata;
import dev.balsa.raft.membership.Configuration;
import dev.balsa.raft.runtime.GroupSnapshots;
import dev.balsa.raft.runtime.SnapshotReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class GroupCoordinatorTest {
    private static final int SESSION_MS = 45_000;

    private final CoordinatorFixture fixture = new CoordinatorFixture();

    @Test
    void respondsOnlyAfterCommit() {
        fixture.raft.leadReady(1);
        CompletableFuture<CoordinatorReply> joining = fixture.join("a");
        assertFalse(joining.isDone());
        fixture.raft.commitAll();
        assertEquals(
                4, Objects.requireNonNull(joining.join().member()).assigned().size());
    }

    @Test
    void newLeaderRespondsOnlyAfterApplyingEarlierTerms() {
        fixture.raft.lead(1);
        CompletableFuture<CoordinatorReply> joining = fixture.join("a");
        assertEquals(1, fixture.raft.entries().size(), "nothing is proposed yet");
        fixture.raft.commitAll();
        fixture.raft.commitAll();
        assertNotNull(joining.join().member());
    }

    @Test
    void batchesRequestsWhileProposalsAreInFlight() {
        fixture.raft.leadReady(1);
        List<CompletableFuture<CoordinatorReply>> replies = new ArrayList<>();
        for (int i = 0; i < 500; i++) {
            replies.add(fixture.submit(commit(i % 4, i), 0));
        }
        assertEquals(2, fixture.raft.proposals());
        fixture.raft.commitAll();
        fixture.raft.commitAll();
        assertEquals(3, fixture.raft.proposals());
        replies.forEach(reply -> assertNull(reply.join().partFailures().getFirst()));
        assertEquals(499, offset(fixture.read().state(), 3));
    }

    @Test
    void heartbeatsThatRewriteALargeSubscriptionDoNotShareAnEntry() {
        fixture.raft.leadReady(1);
        List<String> names =
                IntStream.range(0, 6_000).mapToObj(i -> "t".repeat(200) + i).toList();
        var _ = fixture.submit(heartbeat("a", 0, null).withSubscription(Subscription.ofTopics(names)), 0);
        fixture.raft.commitAll();
        long epoch = member("a").epoch();
        long before = fixture.raft.proposals();
        List<CompletableFuture<CoordinatorReply>> replies = new ArrayList<>();
        for (int timeoutMs = 1; timeoutMs <= 6; timeoutMs++) {
            var changed = new GroupRequest.Heartbeat(
                    CoordinatorFixture.GROUP, "a", epoch, "", null, null, 0, 0, 0, timeoutMs, "", "", "", false);
            replies.add(fixture.submit(changed, 0));
        }
        replies.forEach(_ -> fixture.raft.commitAll());
        replies.forEach(reply -> assertEquals("done", reason(reply)));
        assertEquals(before + replies.size(), fixture.raft.proposals());
    }

    @Test
    void heartbeatLongPollsUntilAssignmentChanges() {
        fixture.raft.leadReady(1);
        fixture.joinAndCommit("a");
        long epoch = member("a").epoch();
        CompletableFuture<CoordinatorReply> older = fixture.submit(heartbeat("a", epoch, null), 30_000);
        CompletableFuture<CoordinatorReply> longPoll = fixture.submit(heartbeat("a", epoch, null), 30_000);
        assertTrue(older.isDone(), "one long poll per member");
        fixture.tick(1_000);
        assertFalse(longPoll.isDone());
        fixture.joinAndCommit("b");
        assertEquals(
                2, Objects.requireNonNull(longPoll.join().member()).assigned().size());

        long updated = member("a").epoch();
        CompletableFuture<CoordinatorReply> quiet = fixture.submit(heartbeat("a", updated, null), 2_000);
        fixture.tick(1_900);
        assertFalse(quiet.isDone());
        fixture.tick(200);
        assertTrue(quiet.isDone());
        assertEquals(updated, Objects.requireNonNull(quiet.join().member()).epoch());

        CompletableFuture<CoordinatorReply> capped = fixture.submit(heartbeat("a", updated, null), 10 * SESSION_MS);
        fixture.tick(SESSION_MS / 2);
        assertTrue(capped.isDone(), "a long poll must end before the session expires");
    }

    @Test
    void removesMemberAfterSessionTimeout() {
        fixture.raft.leadReady(1);
        fixture.joinAndCommit("a");
        fixture.joinAndCommit("b");
        fixture.tick(SESSION_MS - 1_000);
        sendHeartbeat("a");
        fixture.tick(1_500);
        fixture.raft.commitAll();
        Group group = group();
        assertNull(group.member("b"));
        assertEquals(4, member("a").target().size());
        assertEquals(
                Cause.SESSION_EXPIRED,
                group.history().getFirst().events().getFirst().cause());
    }

    /** The heartbeats are queued after requests that cannot commit. */
    @Test
    void queuedHeartbeatsKeepSessionAlive() {
        fixture.raft.leadReady(1);
        fixture.joinAndCommit("a");
        fixture.joinAndCommit("b");
        long epoch = member("a").epoch();
        fixture.submit(CoordinatorFixture.commit(0, 1), 0);
        fixture.submit(CoordinatorFixture.commit(1, 1), 0);
        for (int ms = 0; ms < SESSION_MS + 4_000; ms += 2_000) {
            fixture.submit(heartbeat("a", epoch, null), 0);
            fixture.tick(2_000);
        }
        for (int i = 0; i < 5; i++) {
            fixture.raft.commitAll();
        }
        assertNotNull(group().member("a"));
        assertNull(group().member("b"), "member b sent no heartbeat");
    }

    @Test
    void removesMemberAfterRebalanceTimeout() {
        fixture.raft.leadReady(1);
        fixture.joinAndCommit("a");
        fixture.joinAndCommit("b");
        for (int i = 0; i < 31; i++) {
            sendHeartbeat("a");
            sendHeartbeat("b");
            fixture.tick(10_000);
            fixture.raft.commitAll();
        }
        assertNull(group().member("a"));
        assertEquals(4, member("b").assigned().size());
    }

    /** Other members keep joining and leaving, which changes this member's assignment each time. */
    @Test
    void assignmentChangesDoNotExtendRebalanceTimeout() {
        fixture.raft.leadReady(1);
        fixture.joinAndCommit("a");
        fixture.joinAndCommit("b");
        for (int i = 0; i < 31; i++) {
            sendHeartbeat("a");
            sendHeartbeat("b");
            List<String> others = List.of("c" + i, "d" + i, "e" + i);
            others.forEach(fixture::joinAndCommit);
            fixture.tick(10_000);
            fixture.raft.commitAll();
            for (String other : others) {
                fixture.submit(new GroupRequest.Leave(CoordinatorFixture.GROUP, other, 0, false, ""), 0);
                fixture.raft.commitAll();
            }
        }
        assertNull(group().member("a"));
    }

    @Test
    void sleepsOnlyWithoutMembers() {
        fixture.raft.leadReady(1);
        fixture.tick(2_000);
        assertTrue(fixture.raft.nextTick(fixture.clock).delayNanos() > 0);

        fixture.joinAndCommit("a");
        fixture.tick(2_000);
        assertEquals(0, fixture.raft.nextTick(fixture.clock).delayNanos());
    }

    @Test
    void processPauseExpiresNoMembers() {
        fixture.raft.leadReady(1);
        fixture.joinAndCommit("a");
        fixture.clock.advanceMs(10 * SESSION_MS);
        fixture.raft.tick(fixture.clock);
        fixture.tick(1_000);
        fixture.raft.commitAll();
        assertNotNull(group().member("a"));
    }

    @Test
    void leaderWithoutQuorumExpiresNoMembers() {
        fixture.raft.leadReady(1);
        fixture.joinAndCommit("a");
        fixture.raft.mayServeReads(false);
        fixture.raft.confirmsReads(false);
        fixture.tick(2 * SESSION_MS);
        assertNotNull(group().member("a"));
        CompletableFuture<CoordinatorReply> unconfirmed =
                fixture.submit(heartbeat("a", member("a").epoch(), null), 0);
        assertEquals("open", reason(unconfirmed), "a possibly deposed leader must not confirm membership");
        fixture.raft.mayServeReads(true);
        fixture.tick(50);
        fixture.raft.acknowledgeHeartbeat();
        assertTrue(unconfirmed.isDone());
    }

    @Test
    void newLeaderKeepsStateAndResetsSessionTimers() {
        fixture.raft.leadReady(1);
        fixture.joinAndCommit("a");
        fixture.tick(SESSION_MS - 1_000);
        GroupsState before = state();
        fixture.raft.follow(2, 2);
        fixture.raft.leadReady(3);
        int entries = fixture.raft.entries().size();
        fixture.tick(SESSION_MS - 1_000);
        assertEquals(entries, fixture.raft.entries().size(), "a change of leader writes nothing");
        assertEquals(TestState.content(before), TestState.content(state()));
        fixture.tick(2_000);
        fixture.raft.commitAll();
        assertNull(group().member("a"));
    }

    @Test
    void leadershipLossDiscardsUncommittedState() {
        fixture.raft.leadReady(1);
        fixture.joinAndCommit("a");
        CompletableFuture<CoordinatorReply> appended = fixture.join("b");
        CompletableFuture<CoordinatorReply> longPoll =
                fixture.submit(heartbeat("a", member("a").epoch(), null), 0);
        fixture.raft.truncateFrom(fixture.raft.entries().size());
        fixture.raft.follow(2, 2);
        assertEquals("LEADERSHIP_LOST", reason(appended));
        assertEquals("LEADERSHIP_LOST", reason(longPoll), "the heartbeat depended on uncommitted state");
        assertEquals("NOT_COORDINATOR", reason(fixture.join("c")));
        fixture.raft.leadReady(3);
        assertNull(group().member("b"));
        fixture.joinAndCommit("c");
        assertEquals(2, group().members().size());
    }

    @Test
    void appliedStateSurvivesRestart() {
        fixture.raft.leadReady(1);
        fixture.joinAndCommit("a");
        fixture.submit(commit(2, 17), 0);
        fixture.raft.commitAll();
        GroupsState before = state();
        fixture.start();
        assertEquals(TestState.content(before), TestState.content(savedState()));
    }

    /** The event loop also runs heartbeats and elections of other groups, so it must never block on the store. */
    @Test
    void stalledStoreDoesNotBlockRequests() throws IOException {
        fixture.raft.leadReady(1);
        fixture.joinAndCommit("a");
        GroupsState before = savedState();
        fixture.stallStore();
        for (int i = 0; i < 20; i++) {
            CompletableFuture<CoordinatorReply> commit = fixture.submit(commit(0, i), 0);
            fixture.raft.commitAll();
            assertTrue(commit.isDone(), "completes without a store write");
        }
        assertEquals(TestState.content(before), TestState.content(savedState()));
        assertEquals(19, offset(fixture.read().state(), 0));
        int writes = fixture.memory.writes();
        fixture.resumeStore();
        assertEquals(19, offset(savedState(), 0));
        assertEquals(writes + 1, fixture.memory.writes(), "the writes are coalesced");
    }

    /** A snapshot captures the in-memory state even if the store lags, and the peer persists it. */
    @Test
    void snapshotContainsInMemoryState() throws IOException {
        fixture.raft.leadReady(1);
        fixture.joinAndCommit("a");
        fixture.stallStore();
        fixture.submit(commit(0, 7), 0);
        fixture.raft.commitAll();
        SnapshotMetadata snapshot = logPrefix();
        SnapshotReader reader = fixture.coordinator.listener().snapshots().open(snapshot);
        fixture.submit(commit(0, 8), 0);
        fixture.raft.commitAll();

        CoordinatorFixture peer = new CoordinatorFixture();
        peer.stallStore();
        peer.raft.leadReady(1);
        peer.submit(commit(0, 1), 0);
        peer.raft.commitAll();
        peer.raft.tick(peer.clock);
        send(reader, snapshot, peer.coordinator.listener().snapshots());
        peer.coordinator.listener().snapshots().install(snapshot);
        peer.coordinator.listener().onSnapshotInstalled(snapshot);
        peer.resumeStore();
        GroupsState installed = new StoredGroups(
                        peer.memory, TestState.snapshots(), CoordinatorFixture.ID, TestState.CACHE_BYTES)
                .load();
        assertEquals(7, offset(installed, 0), "an earlier pending write must not overwrite the snapshot");
        assertNotNull(Objects.requireNonNull(installed.group(CoordinatorFixture.GROUP))
                .member("a"));
        assertEquals(7, offset(peer.read().state(), 0));
    }

    private SnapshotMetadata logPrefix() {
        Entry last = fixture.raft.entries().getLast();
        return new SnapshotMetadata(
                last.id(), 0, Configuration.EMPTY, fixture.raft.factory().snapshotContext(last));
    }

    private static void send(SnapshotReader reader, SnapshotMetadata snapshot, GroupSnapshots to) throws IOException {
        long position = 0;
        do {
            byte[] bytes = reader.read(100);
            to.stage(new SnapshotChunk(snapshot, position, bytes, reader.isAtEnd()));
            position += bytes.length;
        } while (!reader.isAtEnd());
        reader.close();
    }

    /** Covers requests that are queued, proposed, or dependent on a proposal. */
    @Test
    void pendingRequestsAreBoundedAndExpire() {
        fixture.raft.leadReady(1);
        CompletableFuture<CoordinatorReply> joining = fixture.join("a");
        List<CompletableFuture<CoordinatorReply>> beats = new ArrayList<>();
        for (int i = 0; i < 40; i++) {
            beats.add(fixture.submit(heartbeat("a", 1, null), 1 << 20, 0));
        }
        assertEquals("open", reason(beats.getFirst()));
        assertEquals("THROTTLED", reason(beats.getLast()));
        fixture.tick(11_000);
        assertEquals("COMMIT_TIMEOUT", reason(beats.getFirst()));
        assertEquals("open", reason(fixture.submit(heartbeat("a", 1, null), 1 << 20, 0)), "the memory was released");
        fixture.raft.commitAll();
        assertEquals("COMMIT_TIMEOUT", reason(joining));
    }

    @Test
    void wallClockJumpExpiresNoOffsets() {
        fixture.raft.leadReady(1);
        fixture.submit(commit(0, 7), 0);
        fixture.raft.commitAll();
        fixture.clock.jumpAheadMs(30L * 24 * 60 * 60 * 1_000);
        fixture.submit(commit(1, 8), 0);
        fixture.raft.commitAll();
        fixture.tick(65_000);
        fixture.raft.commitAll();
        assertEquals(7, offset(fixture.read().state(), 0));
    }

    @Test
    void offsetsCommittedAfterAClockIsCorrectedGetThePresentTime() {
        fixture.raft.leadReady(1);
        long nowMs = fixture.clock.millis();
        fixture.clock.setWallMs(nowMs + 30L * 24 * 60 * 60 * 1_000);
        fixture.submit(commit(0, 7), 0);
        fixture.raft.commitAll();
        fixture.clock.setWallMs(nowMs);
        fixture.submit(commit(1, 8), 0);
        fixture.raft.commitAll();
        assertEquals(nowMs, fixture.read().state().lastTimeMs());
    }

    @Test
    void aReadWaitsForAMajority() {
        fixture.raft.confirmsReads(false);
        fixture.raft.leadReady(1);
        fixture.joinAndCommit("a");
        CompletableFuture<GroupCoordinator.ReadResult> read = fixture.coordinator.read("g", fixture.clock.inMs(10_000));
        fixture.raft.run();
        assertFalse(read.isDone());
        fixture.tick(50);
        fixture.raft.acknowledgeHeartbeat();
        assertNotNull(read.join().state().group("g"));
        CompletableFuture<GroupCoordinator.ReadResult> lost = fixture.coordinator.read("g", fixture.clock.inMs(10_000));
        fixture.raft.run();
        fixture.raft.follow(2, 2);
        assertEquals("NOT_COORDINATOR", reason(lost));
    }

    @Test
    void assignsNewPartitionsWithoutRevocation() {
        fixture.raft.leadReady(1);
        fixture.joinAndCommit("a");
        long epoch = member("a").epoch();
        CompletableFuture<CoordinatorReply> longPoll = fixture.submit(heartbeat("a", epoch, null), 30_000);
        fixture.topics.onMetadataChange(
                MetadataDelta.ofLoaded(CoordinatorFixture.image(6).withVersion(9)));
        fixture.raft.run();
        fixture.raft.commitAll();
        Member updated = Objects.requireNonNull(longPoll.join().member());
        assertEquals(6, updated.assigned().size());
        assertEquals(9, state().metadataVersion().index());
    }

    @Test
    void leaderWithStaleMetadataWaitsToCatchUp() {
        fixture.raft.leadReady(1);
        fixture.topics.onMetadataChange(
                MetadataDelta.ofLoaded(CoordinatorFixture.image(6).withVersion(9)));
        fixture.joinAndCommit("a");
        fixture.topics.onMetadataChange(
                MetadataDelta.ofLoaded(CoordinatorFixture.image(4).withVersion(8)));
        fixture.raft.follow(2, 2);
        fixture.raft.leadReady(3);
        CompletableFuture<CoordinatorReply> joining = fixture.join("b");
        fixture.raft.commitAll();
        assertEquals("open", reason(joining));
        assertFalse(fixture.coordinator.isServing());
        assertEquals(6, member("a").assigned().size());
        fixture.topics.onMetadataChange(
                MetadataDelta.ofLoaded(CoordinatorFixture.image(6).withVersion(9)));
        fixture.tick(50);
        fixture.raft.commitAll();
        assertTrue(joining.isDone());
        assertTrue(fixture.coordinator.isServing());
        assertEquals(3, member("b").target().size());
    }

    @Test
    void recoveredMetadataIsNewerThanTheLostEntries() {
        fixture.raft.leadReady(1);
        fixture.topics.onMetadataChange(
                MetadataDelta.ofLoaded(CoordinatorFixture.image(6).withVersion(100)));
        fixture.joinAndCommit("a");
        MetadataImage survivor = CoordinatorFixture.image(4).withVersion(8);
        fixture.raft.follow(2, 2);
        fixture.topics.onMetadataChange(MetadataDelta.ofLoaded(survivor));
        fixture.raft.leadReady(3);
        assertFalse(fixture.coordinator.isServing());

        fixture.topics.onMetadataChange(new ImageBuilder(survivor)
                .version(9)
                .apply(MetadataRecords.directoriesFenced(List.of(new ReplicaId(7, new UUID(0, 7)))))
                .delta());
        fixture.tick(50);
        fixture.raft.commitAll();
        assertTrue(fixture.coordinator.isServing());
        assertEquals(new MetadataVersion(1, 9), state().metadataVersion());
        assertTrue(group().members().isEmpty(), "members join again after a recovery");
        fixture.joinAndCommit("a");
        assertEquals(4, member("a").target().size());
    }

    private void sendHeartbeat(String member) {
        Member known = group().member(member);
        if (known != null) {
            fixture.submit(heartbeat(member, known.epoch(), null), 0);
            fixture.raft.commitAll();
        }
    }

    private GroupsState state() {
        return savedState();
    }

    /** The checkpointed state, which equals the applied state. */
    private GroupsState savedState() {
        fixture.raft.tick(fixture.clock);
        try {
            return new StoredGroups(fixture.memory, TestState.snapshots(), CoordinatorFixture.ID, TestState.CACHE_BYTES)
                    .load();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private Group group() {
        return Objects.requireNonNull(state().group(CoordinatorFixture.GROUP));
    }

    private Member member(String id) {
        return Objects.requireNonNull(group().member(id), id);
    }

    private static long offset(GroupsState state, int partition) {
        Group group = Objects.requireNonNull(state.group("simple"));
        return Objects.requireNonNull(group.offsets().get(new PartitionKey(CoordinatorFixture.TOPIC, partition)))
                .offset();
    }

    /** Proposals are rejected, as during a leadership transfer that fails. */
    @Test
    void retriesAssignmentAfterRejectedProposal() {
        fixture.raft.leadReady(1);
        fixture.joinAndCommit("a");
        fixture.raft.rejectProposals(RejectReason.TRANSFERRING);
        fixture.topics.onMetadataChange(
                MetadataDelta.ofLoaded(CoordinatorFixture.image(6).withVersion(9)));
        fixture.raft.run();
        fixture.raft.rejectProposals(null);
        fixture.tick(100);
        fixture.raft.commitAll();
        assertEquals(6, member("a").target().size());
    }

    @Test
    void aDeposedLeaderWithAValidLeaseConfirmsNothing() {
        fixture.raft.leadReady(1);
        fixture.joinAndCommit("a");
        long epoch = member("a").epoch();
        fixture.submit(commit(0, 7), 0);
        fixture.raft.confirmsReads(false);
        List<CompletableFuture<?>> replies = List.of(
                fixture.coordinator.read("g", fixture.clock.inMs(10_000)),
                fixture.submit(heartbeat("a", epoch, null), 0),
                fixture.submit(heartbeat("a", epoch + 1, null), 0),
                fixture.submit(heartbeat("unknown", epoch, null), 0));

        // The followers acknowledged the offset commit before they elected another leader.
        fixture.raft.commitAll();
        fixture.tick(200);
        assertTrue(fixture.raft.mayServeReads(fixture.clock.nanos()));
        replies.forEach(reply -> assertEquals("open", reason(reply)));

        fixture.raft.follow(2, 2);
        replies.forEach(reply -> assertEquals("NOT_COORDINATOR", reason(reply)));
    }
}
