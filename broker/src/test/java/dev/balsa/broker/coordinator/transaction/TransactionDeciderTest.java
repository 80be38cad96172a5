package dev.balsa.broker.coordinator.transaction;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.coordinator.transaction.TransactionReply.Done;
import dev.balsa.broker.coordinator.transaction.TransactionReply.Next;
import dev.balsa.broker.coordinator.transaction.TransactionReply.Written;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.limit.FairShares;
import dev.balsa.broker.metadata.ProducerEpoch;
import dev.balsa.broker.metadata.TransactionIdentity;
import dev.balsa.broker.metadata.TransactionMarker;
import dev.balsa.broker.testing.TestState;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.raft.RaftGroupId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.Random;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;

class TransactionDeciderTest {
    private static final String ID = "tx";
    private static final long NOW_MS = 1_000_000;
    private static final WriteRequestId FIRST = new WriteRequestId(1, "a");

    private TransactionSettings settings =
            new TransactionSettings(100_000, 1_000, 1 << 30, Long.MAX_VALUE, TestState.CACHE_BYTES, () -> false);
    private TransactionsState state = TransactionsState.EMPTY;
    private long nextProducerId = 1;

    @Test
    void commitQueuesAMarkerAndNamesTheNextTransaction() throws Exception {
        TransactionIdentity first = init("a");
        long number = register(first, 5, 6);
        TransactionIdentity second = end(first, true);

        assertEquals(new TransactionIdentity(ID, 1, (short) 1), second);
        assertEquals(List.of(new TransactionMarker(1, (short) 0, number, true, true)), markers());
        assertEquals(Set.copyOf(groups(5, 6)), id().markers().getFirst().participants());
        assertTrue(register(second, 5) > number, "the next transaction does not wait for the marker");
    }

    @Test
    void lateRequestsNeverTouchTheNextTransaction() throws Exception {
        TransactionIdentity first = init("a");
        long number = register(first, 5);
        TransactionIdentity second = end(first, true);
        register(second, 6);
        TransactionsState before = state;

        assertEquals(second, end(first, true));
        assertFails(ErrorReason.INVALID_TRANSACTION_STATE, () -> end(first, false));
        assertFails(ErrorReason.INVALID_TRANSACTION_STATE, () -> register(first, 7));
        assertFails(ErrorReason.INVALID_TRANSACTION_STATE, () -> init("a"));
        decide(new TransactionRequest.TimeOut(ID, number));
        decide(new TransactionRequest.Abort(ID, OptionalLong.of(number)));
        assertEquals(before, state);
    }

    @Test
    void emptyTransactionUsesUpItsEpoch() throws Exception {
        TransactionIdentity first = init("a");
        end(first, false);

        assertFails(ErrorReason.TRANSACTION_ABORTED, () -> register(first, 5));
        assertEquals(List.of(), markers());
    }

    @Test
    void producerAbortsAndContinuesAfterATimeout() throws Exception {
        TransactionIdentity first = init("a");
        decide(new TransactionRequest.TimeOut(ID, register(first, 5)));

        assertFails(ErrorReason.TRANSACTION_ABORTED, () -> register(first, 6));
        assertFails(ErrorReason.TRANSACTION_ABORTED, () -> end(first, true));
        TransactionIdentity second = end(first, false);
        assertEquals(second, end(first, false));
        register(second, 5);
        end(second, true);
        assertEquals(
                List.of(false, true),
                markers().stream().map(TransactionMarker::isCommit).toList());
    }

    @Test
    void initAbortsAndFencesButItsDuplicateDoesNot() throws Exception {
        TransactionIdentity zombie = init("a");
        register(zombie, 5);
        TransactionIdentity successor = init("b");

        assertEquals(successor, init("b"));
        assertFalse(markers().getFirst().isCommit());
        assertFails(ErrorReason.PRODUCER_FENCED, () -> register(zombie, 5));
        assertFails(ErrorReason.PRODUCER_FENCED, () -> end(zombie, true));
        assertFails(ErrorReason.PRODUCER_FENCED, () -> end(zombie, false));
    }

    @Test
    void zombieWhoseTransactionTimedOutCannotAbortItsWayBack() throws Exception {
        TransactionIdentity zombie = init("a");
        decide(new TransactionRequest.TimeOut(ID, register(zombie, 5)));
        init("b");

        assertFails(ErrorReason.PRODUCER_FENCED, () -> end(zombie, false));
    }

    @Test
    void zombieLearnsThatItsCommitSucceededButGetsNoUsableEpoch() throws Exception {
        TransactionIdentity zombie = init("a");
        register(zombie, 5);
        end(zombie, true);
        init("b");

        TransactionIdentity next = end(zombie, true);
        assertFails(ErrorReason.PRODUCER_FENCED, () -> register(next, 5));
    }

    @Test
    void exhaustedEpochsYieldANewProducerId() throws Exception {
        TransactionIdentity last = lastEpoch();
        register(last, 5);
        TransactionIdentity next = end(last, true);

        assertEquals(new TransactionIdentity(ID, 2, (short) 0), next);
        assertEquals(next, end(last, true));
        assertEquals(last.producerId(), markers().getFirst().producerId());
        register(next, 5);
    }

    @Test
    void timeoutInTheLastEpochYieldsANewProducerId() throws Exception {
        TransactionIdentity last = lastEpoch();
        decide(new TransactionRequest.TimeOut(ID, register(last, 5)));

        assertFails(
                ErrorReason.INVALID_TRANSACTION_STATE,
                () -> register(new TransactionIdentity(ID, 1, Short.MAX_VALUE), 5));
        TransactionIdentity next = end(last, false);
        assertEquals(new TransactionIdentity(ID, 2, (short) 0), next);
        assertEquals(next, end(last, false));
        register(next, 5);
    }

    @Test
    void producerThatKeepsItsEpochAddsPartitionsItselfAfterTheMarkers() throws Exception {
        TransactionIdentity producer = init("a");
        TransactionRequest add = new TransactionRequest.Register(producer, groups(5), true);
        TransactionRequest commit = new TransactionRequest.End(producer, true, true);
        decide(add);
        long first = register(producer, 5);
        assertEquals(producer, identity(decide(commit)));
        assertEquals(producer, identity(decide(commit)));
        assertEquals(List.of(new TransactionMarker(1, (short) 0, first, true, false)), markers());

        assertFails(ErrorReason.THROTTLED, () -> decide(add));
        decide(new TransactionRequest.Complete(ID, markers().getFirst()));
        assertFails(ErrorReason.INVALID_TRANSACTION_STATE, () -> register(producer, 5));
        decide(add);
        assertTrue(register(producer, 5) > first);
        assertFails(ErrorReason.INVALID_TRANSACTION_STATE, () -> register(producer, 6));
    }

    @Test
    void attemptsOfAWriteShareOneTransactionAndOneResult() throws Exception {
        TransactionIdentity original = identity(begin(FIRST));
        register(original, 5);
        assertEquals(original, identity(begin(FIRST)));

        assertEquals(new Written(List.of(7L), List.of(), false), finish(original, FIRST, List.of(7L)));
        Written duplicate = new Written(List.of(7L), List.of(), true);
        assertEquals(duplicate, finish(original, FIRST, null));
        assertEquals(duplicate, begin(FIRST));
        assertFails(ErrorReason.SEQUENCE_REUSED, () -> begin(new WriteRequestId(1, "b")));

        WriteRequestId second = new WriteRequestId(2, "a");
        TransactionIdentity next = identity(begin(second));
        assertEquals(duplicate, begin(FIRST));
        finish(next, second, List.of(8L));
        assertFails(ErrorReason.OUT_OF_ORDER_SEQUENCE, () -> begin(FIRST));
    }

    @Test
    void attemptsThatSplitDifferentlyShareNoTransactionButCommitOnce() throws Exception {
        WriteRequestId narrow = new WriteRequestId(1, "a", List.of(1));
        WriteRequestId wide = new WriteRequestId(1, "a", List.of(2));
        TransactionIdentity original = identity(begin(narrow));
        TransactionIdentity replacement = identity(begin(wide));
        assertEquals(new Done(false), finish(original, narrow, List.of(0L)));
        finish(replacement, wide, List.of(1L, 0L));

        Written duplicate = new Written(List.of(1L, 0L), List.of(2), true);
        assertEquals(duplicate, finish(original, narrow, List.of(0L)));
        assertEquals(duplicate, begin(narrow));
    }

    @Test
    void writeWithOtherContentReplacesAnUncommittedOne() throws Exception {
        TransactionIdentity original = identity(begin(FIRST));
        register(original, 5);
        WriteRequestId other = new WriteRequestId(1, "b");
        TransactionIdentity replacement = identity(begin(other));

        assertEquals(new Done(false), finish(original, FIRST, List.of(0L)));
        assertFalse(markers().getFirst().isCommit());
        assertEquals(new Written(List.of(1L), List.of(), false), finish(replacement, other, List.of(1L)));
    }

    @Test
    void retryOfAWriteNeverJoinsAProducersTransaction() throws Exception {
        begin(FIRST);
        TransactionIdentity producer = init("a");
        register(producer, 5);

        assertNotEquals(producer, identity(begin(FIRST)));
        assertFails(ErrorReason.PRODUCER_FENCED, () -> end(producer, true));
    }

    @Test
    void onlyIdleIdsExpire() throws Exception {
        TransactionIdentity producer = init("a");
        register(producer, 5);
        TransactionRequest expire = new TransactionRequest.Expire(ID, NOW_MS);
        assertEquals(new Done(false), decide(expire));
        TransactionIdentity next = end(producer, true);
        assertEquals(new Done(false), decide(expire));
        decide(new TransactionRequest.Complete(ID, markers().getFirst()));
        assertEquals(new Done(false), decide(new TransactionRequest.Expire(ID, NOW_MS - 1)));

        decide(expire);
        assertEquals(0, state.ids().sizes().count());
        assertFails(ErrorReason.UNKNOWN_TRANSACTIONAL_ID, () -> register(next, 5));
    }

    @Test
    void limitsRejectGrowthButNeverAnEnd() throws Exception {
        assertFails(
                ErrorReason.INVALID_TRANSACTION_TIMEOUT, () -> decide(new TransactionRequest.Init(ID, 100_001, "")));
        assertFails(ErrorReason.INVALID_TRANSACTION_TIMEOUT, () -> decide(new TransactionRequest.Init(ID, -1, "")));
        TransactionIdentity producer = init("a");
        assertFails(
                ErrorReason.TRANSACTION_TOO_LARGE,
                () -> register(producer, LongStream.rangeClosed(1, 10_001).toArray()));

        settings = new TransactionSettings(
                100_000, 1_000, /* maxStateBytes= */ 600, /* maxIds= */ 2, /* cacheBytes= */ 9_999, () -> false);
        decide(new TransactionRequest.Init("other", 0, ""));
        assertFails(ErrorReason.LIMIT_EXCEEDED, () -> decide(new TransactionRequest.Init("third", 0, "")));
        register(producer, 1, 2, 3, 4);
        ProducerEpoch second = state.existing("other").producer();
        TransactionIdentity waiting = new TransactionIdentity("other", second.producerId(), second.epoch());
        assertFails(ErrorReason.THROTTLED, () -> register(waiting, 1));
        register(producer, 5, 6, 7, 8, 9, 10);
        assertFails(ErrorReason.THROTTLED, () -> register(producer, 11));
        end(producer, true);
    }

    /** Producers follow the protocol, while the network delivers any of their earlier requests again at any time. */
    @Test
    void replayedRequestsChangeNoOutcome() throws Exception {
        for (long seed = 0; seed < 200; seed++) {
            state = TransactionsState.EMPTY;
            Random random = new Random(seed);
            List<TransactionRequest> sent = new ArrayList<>();
            TransactionIdentity current = init("0");
            for (int step = 1; step <= 60; step++) {
                TransactionRequest request = switch (random.nextInt(8)) {
                    case 0 -> new TransactionRequest.Init(ID, 0, Integer.toString(step));
                    case 1 -> new TransactionRequest.TimeOut(ID, id().transactionNumber());
                    case 2, 3, 4 -> new TransactionRequest.End(current, random.nextBoolean(), false);
                    default -> new TransactionRequest.Register(current, groups(1 + random.nextInt(3)), false);
                };
                // A delayed Init of a former instance fences its successor, as a late start of that instance would.
                if (!(request instanceof TransactionRequest.Init)) {
                    sent.add(request);
                }
                try {
                    current = decide(request) instanceof Next next ? identity(next) : current;
                } catch (FailureException e) {
                    assertEquals(ErrorReason.TRANSACTION_ABORTED, e.failure().reason(), "seed " + seed);
                    current = end(current, false);
                }
                TransactionsState expected = state;
                for (TransactionRequest replayed : sent) {
                    TransactionDecider decider = new TransactionDecider(settings, state, NOW_MS);
                    try {
                        decider.decide(replayed, OptionalLong.of(99));
                    } catch (FailureException e) {
                        assertFalse(e.failure().reason().isRetriable(), "seed " + seed);
                    }
                    assertEquals(
                            expected.ids().resident(), decider.state().ids().resident(), "seed " + seed);
                }
            }
        }
    }

    private TransactionIdentity lastEpoch() throws Exception {
        init("a");
        ProducerEpoch last = new ProducerEpoch(1, ProducerEpoch.MAX_USABLE);
        state = state.apply(new TransactionRecord.Stored(id().end(TransactionalId.Outcome.ABORTED, last)));
        return identity(new Next(last));
    }

    private TransactionIdentity init(String instance) throws Exception {
        return identity(decide(new TransactionRequest.Init(ID, 0, instance)));
    }

    private long register(TransactionIdentity transaction, long... participants) throws Exception {
        TransactionReply reply = decide(new TransactionRequest.Register(transaction, groups(participants), false));
        return ((TransactionReply.Registered) reply).transactionNumber();
    }

    private TransactionIdentity end(TransactionIdentity transaction, boolean commit) throws Exception {
        return identity(decide(new TransactionRequest.End(transaction, commit, false)));
    }

    private TransactionReply begin(WriteRequestId request) throws Exception {
        return decide(new TransactionRequest.BeginWrite(ID, request, 0, FairShares.ANONYMOUS));
    }

    private TransactionReply finish(TransactionIdentity transaction, WriteRequestId request, List<Long> offsets)
            throws Exception {
        return decide(new TransactionRequest.EndWrite(transaction, request, offsets));
    }

    /** Continues with the state that a follower builds from the encoded records. */
    private TransactionReply decide(TransactionRequest request) throws FailureException, IOException {
        TransactionDecider decider = new TransactionDecider(settings, state, NOW_MS);
        TransactionReply reply = decider.decide(request, OptionalLong.empty());
        if (reply instanceof TransactionReply.NeedsProducerId) {
            assertEquals(List.of(), decider.records());
            reply = decider.decide(request, OptionalLong.of(nextProducerId++));
        }
        for (TransactionRecord record : decider.records()) {
            state = state.apply(TransactionCodec.decode(ByteBuffer.wrap(TransactionCodec.encode(record))));
        }
        assertEquals(decider.state().ids().resident(), state.ids().resident());
        return reply;
    }

    private TransactionalId id() {
        return state.find(ID);
    }

    private List<TransactionMarker> markers() {
        return id().markers().stream()
                .map(TransactionalId.PendingMarker::marker)
                .toList();
    }

    private static TransactionIdentity identity(TransactionReply reply) {
        ProducerEpoch producer = ((Next) reply).producer();
        return new TransactionIdentity(ID, producer.producerId(), producer.epoch());
    }

    private static List<RaftGroupId> groups(long... ids) {
        return LongStream.of(ids).mapToObj(RaftGroupId::new).toList();
    }

    private static void assertFails(ErrorReason reason, Executable request) {
        assertEquals(
                reason, assertThrows(FailureException.class, request).failure().reason());
    }

    private TransactionIdentity initBy(String principal, String name) throws Exception {
        ProducerEpoch producer = ((Next) decide(new TransactionRequest.Init(name, 0, "").by(principal))).producer();
        return new TransactionIdentity(name, producer.producerId(), producer.epoch());
    }

    @Test
    void transactionsThatParticipantsBeginCountToThePrincipalOfTheirId() throws Exception {
        settings = new TransactionSettings(
                100_000, 1_000, /* maxStateBytes= */ 50_000, /* maxIds= */ 1_000, /* cacheBytes= */ 9_999, () -> false);
        List<TransactionIdentity> begun = new ArrayList<>();
        FailureException full = assertThrows(FailureException.class, () -> {
            while (begun.size() < 100) {
                begun.add(initBy("User:greedy", "greedy-" + begun.size()));
                register(begun.getLast(), 1);
            }
        });
        assertTrue(full.failure().message().contains("User:greedy would exceed its fair share"), full::getMessage);
        register(begun.getFirst(), 2);
        assertFails(ErrorReason.THROTTLED, () -> {
            for (int partition = 3; partition < 1_000; partition++) {
                register(begun.getFirst(), partition);
            }
        });
        register(initBy("User:other", "other"), 1, 2, 3);

        long heldIds = state.holdings().of("User:greedy").ids();
        initBy("User:other", "greedy-0");
        assertEquals(heldIds - 1, state.holdings().of("User:greedy").ids());
        assertEquals(
                state.ids().sizes().activeBytes(),
                state.holdings().of("User:greedy").activeBytes()
                        + state.holdings().of("User:other").activeBytes());
    }
}
