package dev.balsa.broker.controller;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.controller.ControllerCommand.CreateTopic;
import dev.balsa.broker.controller.ControllerCommand.RegisterBroker;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.metadata.BrokerCapacity;
import dev.balsa.broker.metadata.BrokerRegistration;
import dev.balsa.broker.metadata.ClusterMembership;
import dev.balsa.broker.metadata.FeatureRange;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataPublisher;
import dev.balsa.broker.replication.retention.RetentionPolicy;
import dev.balsa.broker.replication.statemachine.Checkpoint;
import dev.balsa.broker.replication.statemachine.RecordEntryFactory;
import dev.balsa.broker.testing.ManualClock;
import dev.balsa.broker.testing.NoReassignment;
import dev.balsa.broker.testing.TestRetention;
import dev.balsa.broker.testing.TestState;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.common.record.ProducerStamp;
import dev.balsa.common.record.RecordBatchBuilder;
import dev.balsa.log.entry.ControlKinds;
import dev.balsa.log.entry.ControlPayload;
import dev.balsa.log.entry.EntryFrame;
import dev.balsa.raft.core.RejectReason;
import dev.balsa.raft.log.Entry;
import dev.balsa.testing.MemoryStateStore;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class MetadataGroupTest {
    private static final long SECOND = 1_000_000_000L;

    private long nowNanos;
    private Executor worker = Runnable::run;

    private final InstantSource wallClock = InstantSource.fixed(Instant.ofEpochMilli(1_000));
    private final ScriptedGroup group = new ScriptedGroup(1, new RecordEntryFactory(wallClock));
    private final MemoryStateStore memory = new MemoryStateStore();
    private final MetadataPublisher publisher = new MetadataPublisher(MetadataImage.EMPTY);
    private final List<String> fatal = new ArrayList<>();
    private final BrokerLiveness liveness =
            new BrokerLiveness(() -> nowNanos, 3 * SECOND, () -> BrokerCapacity.UNLIMITED);
    private final TestRetention retention = new TestRetention();
    private MetadataGroup controller = start();

    private MetadataGroup start() {
        MetadataDependencies dependencies = new MetadataDependencies(
                ControllerSettings.DEFAULT,
                List.of(1),
                TestState.image(memory, group.self),
                publisher,
                liveness,
                () -> new UUID(1, group.log.size()),
                wallClock,
                status -> {},
                new NoReassignment(),
                retention.dependencies(new ManualClock()),
                task -> worker.execute(task),
                fatal::add);
        MetadataGroup started = new MetadataGroup(group, dependencies);
        group.attach(started.listener());
        return started;
    }

    @BeforeEach
    void becomeLeader() {
        group.lead(1);
    }

    private CompletableFuture<CommandReply> submit(ControllerCommand command) {
        CompletableFuture<CommandReply> reply = controller.submit(command, nowNanos + 30 * SECOND);
        group.run();
        return reply;
    }

    private static ControllerCommand register() {
        return new RegisterBroker(new BrokerRegistration(1, new UUID(1, 1), "h:1", "p:1", "", false));
    }

    private static ControllerCommand topic(String name) {
        return new CreateTopic(name, 1, 1, Map.of(), false);
    }

    private void commitAll() {
        group.commit(group.log.size());
        group.run();
    }

    private static Failure failureOf(CompletableFuture<?> future) {
        ExecutionException failed = assertThrows(ExecutionException.class, () -> future.get(0, TimeUnit.SECONDS));
        return assertInstanceOf(FailureException.class, failed.getCause()).failure();
    }

    @Test
    void commandsWaitForTheTermsFirstCommitAndThenForTheirOwn() throws Exception {
        CompletableFuture<CommandReply> reply = submit(register());
        assertEquals(1, group.log.size(), "commands wait for the term's first commit");
        assertEquals(0, controller.leadingTerm());
        commitAll();
        assertEquals(1, controller.leadingTerm());
        assertEquals(2, group.log.size());
        assertFalse(reply.isDone());
        commitAll();
        assertEquals(2, reply.get().metadataVersion());
        assertTrue(publisher.image().brokers().containsKey(1));
    }

    @Test
    void newControllerContinuesWithTheGoalsOnceItKnowsWhichBrokersAreAlive() {
        commitAll();
        var _ = submit(new RegisterBroker(
                new BrokerRegistration(1, new UUID(1, 1), "h:1", "p:1", "", false, FeatureRange.SUPPORTED)));
        commitAll();
        QuorumSurvey survey = new QuorumSurvey(Set.of(1), QuorumSurvey.NONE.controllers(), List.of(), Map.of());
        var _ = submit(new ControllerCommand.ChangeMembership(
                new MembershipRequest.Rebalance(OptionalLong.of(1 << 20)), survey, false));
        commitAll();
        group.lead(2);
        commitAll();

        advanceMoves();
        assertTrue(publisher.image().membership().rebalancing(), "the grace period lasts");
        nowNanos += 4 * SECOND;
        advanceMoves();
        assertTrue(publisher.image().membership().rebalancing(), "the broker is down");
        liveness.onHeartbeat(1);
        advanceMoves();
        advanceMoves();
        assertEquals(ClusterMembership.INITIAL, publisher.image().membership());
    }

    private void advanceMoves() {
        nowNanos += SECOND;
        controller.advanceMoves(nowNanos);
        group.run();
        commitAll();
    }

    @Test
    void commandsSeeUncommittedState() throws Exception {
        commitAll();
        var _ = submit(register());
        CompletableFuture<CommandReply> first = submit(topic("a"));
        CompletableFuture<CommandReply> second = submit(topic("a"));
        CompletableFuture<CommandReply> third = submit(topic("b"));
        assertEquals(4, group.log.size());
        assertFalse(second.isDone(), "TOPIC_EXISTS waits until the creation is committed");
        commitAll();
        assertEquals(3, first.get().metadataVersion());
        assertEquals(ErrorReason.TOPIC_EXISTS, failureOf(second).reason());
        assertEquals(4, third.get().metadataVersion());
        assertEquals(3, publisher.image().nextGroupId());
    }

    @Test
    void leadershipLossIsIndefiniteOnlyForAppendedCommands() {
        commitAll();
        var _ = submit(register());
        CompletableFuture<CommandReply> appended = submit(topic("a"));
        group.follow(2, null, List.copyOf(group.log.subList(0, 1)));
        group.run();
        assertEquals(ErrorReason.LEADERSHIP_LOST, failureOf(appended).reason());
        assertFalse(failureOf(appended).definitelyNotWritten());
        CompletableFuture<CommandReply> later = submit(topic("b"));
        assertEquals(ErrorReason.NO_LEADER, failureOf(later).reason());
        assertTrue(failureOf(later).definitelyNotWritten());
    }

    @Test
    void termChangeDiscardsUncommittedState() throws Exception {
        commitAll();
        var _ = submit(register());
        commitAll();
        var _ = submit(topic("a"));
        group.follow(2, null, List.copyOf(group.log.subList(0, 2)));
        group.lead(3);
        commitAll();
        CompletableFuture<CommandReply> again = submit(topic("a"));
        commitAll();
        assertEquals(4, again.get().metadataVersion());
    }

    @Test
    void aRejectedCommandChangesNothing() throws Exception {
        commitAll();
        var _ = submit(register());
        commitAll();
        group.overloaded = true;
        CompletableFuture<CommandReply> rejected = submit(topic("a"));
        assertEquals(ErrorReason.QUORUM_LOST, failureOf(rejected).reason());
        group.overloaded = false;
        CompletableFuture<CommandReply> next = submit(topic("a"));
        commitAll();
        assertEquals(3, next.get().metadataVersion());
    }

    @Test
    void readOnlyResultsRequireReadIndex() throws Exception {
        commitAll();
        group.confirmed = false;
        CompletableFuture<CommandReply> unknownTopic = submit(new ControllerCommand.DeleteTopic("a"));
        CompletableFuture<MetadataImage> read = controller.read(nowNanos + SECOND);
        group.run();
        assertFalse(unknownTopic.isDone());
        assertFalse(read.isDone());
        group.confirmed = true;
        group.tick(nowNanos);
        assertEquals(ErrorReason.UNKNOWN_TOPIC, failureOf(unknownTopic).reason());
        assertEquals(1, read.get().version());
    }

    @Test
    void commandsTimeOut() {
        CompletableFuture<CommandReply> waiting = submit(register());
        nowNanos += 31 * SECOND;
        group.tick(nowNanos);
        assertTrue(failureOf(waiting).definitelyNotWritten());

        commitAll();
        CompletableFuture<CommandReply> appended = submit(register());
        nowNanos += 31 * SECOND;
        group.tick(nowNanos);
        assertEquals(ErrorReason.COMMIT_TIMEOUT, failureOf(appended).reason());
        commitAll();
        assertTrue(publisher.image().brokers().containsKey(1), "a timed-out command can still commit");
    }

    @Test
    void waitingCommandsAreBounded() {
        for (int i = 0; i < MetadataGroup.OPTIONS.maxPendingRequests(); i++) {
            assertFalse(submit(topic("t" + i)).isDone());
        }
        assertEquals(ErrorReason.THROTTLED, failureOf(submit(topic("more"))).reason());
    }

    @Test
    void checkpointFailureStopsBroker() {
        commitAll();
        memory.failWrites();
        var _ = submit(register());
        commitAll();
        assertEquals(1, fatal.size());
        assertTrue(fatal.getFirst().contains("cannot be saved"), fatal.getFirst());
        assertEquals(ErrorReason.NO_LEADER, failureOf(submit(topic("a"))).reason());
    }

    @Test
    void undecodableEntryStopsBroker() {
        commitAll();
        group.follow(2, null, List.copyOf(group.log));
        RecordBatchBuilder junk = new RecordBatchBuilder(100);
        junk.append(0, null, ByteBuffer.wrap(new byte[] {1, 2, 3}), List.of());
        Entry entry = EntryFrame.data(2, 2, 0, 1, 0, 0, junk.build(ProducerStamp.NONE));
        group.log.add(entry);
        commitAll();
        assertEquals(1, fatal.size());
    }

    @Test
    void restartResumesFromCheckpoint() throws Exception {
        commitAll();
        var _ = submit(register());
        commitAll();
        MetadataImage before = publisher.image();
        MetadataImage loaded = TestState.image(memory, group.self).load();
        assertEquals(before, loaded);
        controller = start();
        group.lead(2);
        commitAll();
        CompletableFuture<CommandReply> reply = submit(topic("a"));
        commitAll();
        assertEquals(4, reply.get().metadataVersion());
    }

    @Test
    void leaderAdvancesLogStartPastAppliedEntries() {
        retention.policy(new RetentionPolicy(RetentionPolicy.UNLIMITED, 1_000, 1_000, Long.MAX_VALUE));
        group.run();
        group.commit(group.log.size());
        group.segments.closedSegment(7, 1);
        controller.listener().onTick(nowNanos);
        group.run();
        List<Entry> appended = group.log.subList((int) group.committed, group.log.size());
        assertEquals(
                List.of(ControlKinds.ROLL, ControlKinds.LOG_START),
                appended.stream().map(Entry::kind).toList());
        assertEquals(7, ControlPayload.logStart(appended.getLast()));
        group.segments.closedSegment(9, 1);
        controller.listener().onTick(nowNanos + 60 * SECOND);
        group.run();
        assertEquals(2, group.log.size() - group.committed, "no further entries until these are committed");
        group.commit(group.log.size());
        assertEquals(group.committed, publisher.image().version(), "control entries count as applied");
    }

    @Test
    void aDeposedLeaderWithAValidLeaseConfirmsNothing() {
        commitAll();
        var _ = submit(register());
        var _ = submit(topic("a"));
        group.confirmed = false;
        List<CompletableFuture<?>> replies = List.of(
                controller.read(SECOND),
                submit(register()),
                submit(topic("a")),
                submit(new CreateTopic("dry-run", 1, 1, Map.of(), true)));

        // The followers acknowledged these entries before they elected another leader.
        commitAll();
        group.tick(nowNanos);
        replies.forEach(reply -> assertFalse(reply.isDone()));

        group.follow(2, null, List.copyOf(group.log));
        replies.forEach(
                reply -> assertEquals(ErrorReason.NO_LEADER, failureOf(reply).reason()));
    }

    @Test
    void aReadIndexRoundConfirmsOnlyRequestsThatArrivedBeforeIt() {
        commitAll();
        group.confirmed = false;
        var first = controller.read(SECOND);
        var second = controller.read(SECOND);
        var third = controller.read(SECOND);
        group.run();
        group.confirmOneRead();
        assertTrue(first.isDone());
        assertFalse(second.isDone());
        group.confirmOneRead();
        assertTrue(second.isDone() && third.isDone(), "they share the next round");
    }

    @Test
    void aRejectedReadIndexIsRetriedUntilTheDeadline() {
        commitAll();
        group.confirmed = false;
        var retried = controller.read(10 * SECOND);
        var expired = controller.read(SECOND);
        group.run();
        group.failReads(RejectReason.OVERLOADED);
        group.tick(2 * SECOND);
        assertEquals(ErrorReason.QUORUM_LOST, failureOf(expired).reason());
        group.confirmOneRead();
        assertEquals(1, retried.resultNow().version());
    }

    @Test
    void theEventLoopNeverWritesToTheStore() throws Exception {
        List<Runnable> stalled = new ArrayList<>();
        worker = stalled::add;
        commitAll();
        var _ = submit(register());
        var created = submit(topic("a"));
        commitAll();
        assertEquals(3, created.resultNow().metadataVersion());
        assertEquals(0, memory.writes());

        assertEquals(1, stalled.size());
        stalled.getFirst().run();
        assertEquals(publisher.image(), TestState.image(memory, group.self).load());
    }

    @Test
    void aLeaderWhoseStateIsNewerThanItsLogStopsTheBroker() throws Exception {
        TestState.image(memory, group.self).save(new Checkpoint<>(9, MetadataImage.EMPTY.withVersion(9)));
        controller = start();
        group.lead(2);
        commitAll();
        assertTrue(fatal.getFirst().contains("newer than the log"), fatal.getFirst());
    }

    @Test
    void pendingReadsOfOnePrincipalLeaveRoomForOthers() {
        commitAll();
        group.confirmed = false;
        List<CompletableFuture<MetadataImage>> reads = new ArrayList<>();
        for (int i = 0; i < MetadataGroup.OPTIONS.maxPendingRequests(); i++) {
            reads.add(controller.read("User:greedy", SECOND));
        }
        var other = controller.read("User:other", SECOND);
        group.run();
        assertTrue(failureOf(reads.getLast()).message().contains("fair share"));
        assertFalse(other.isDone());

        group.tick(2 * SECOND);
        var again = controller.read("User:greedy", 10 * SECOND);
        group.run();
        assertFalse(again.isDone());
    }
}
