package dev.balsa.raft.core;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class PeerProgressTest {
    private final PeerProgress peer = new PeerProgress(Replicas.replica(2), 11, 1, 0, 0);

    @Test
    void startsWithNothingMatched() {
        assertEquals(0, peer.matchIndex());
        assertEquals(11, peer.nextIndex());
        assertEquals(PeerProgress.State.PROBE, peer.state());
    }

    @Test
    void ignoresSessionsAndRoundsBeforeCreation() {
        PeerProgress late = new PeerProgress(Replicas.replica(2), 11, 5, 9, 0);
        assertFalse(late.isOwnSession(4));
        assertTrue(late.isOwnSession(5));
        assertFalse(late.isOwnRound(9));
        assertTrue(late.isOwnRound(10));
    }

    @Test
    void matchIndexNeverDecreases() {
        assertTrue(peer.advanceMatch(8));
        assertFalse(peer.advanceMatch(8));
        assertFalse(peer.advanceMatch(3));
        assertEquals(8, peer.matchIndex());
        assertEquals(11, peer.nextIndex());
        assertTrue(peer.advanceMatch(15));
        assertEquals(16, peer.nextIndex());
    }

    @Test
    void probeClearsWindowAndStartsAfterMatchIndex() {
        peer.becomeReplicate();
        peer.onEntriesSent(12, 500);
        peer.advanceMatch(11);
        assertFalse(peer.window.isEmpty());
        peer.becomeProbe(3, 7);
        assertTrue(peer.window.isEmpty());
        assertEquals(12, peer.nextIndex());
        assertEquals(7, peer.session());
        assertEquals(PeerProgress.State.PROBE, peer.state());
    }

    @Test
    void probeIsLostOnceLaterRoundIsAcked() {
        assertFalse(peer.isProbeLost(9, 9), "none was sent");
        peer.pauseProbing(4);
        assertFalse(peer.isProbeLost(4, 5));
        assertFalse(peer.isProbeLost(5, 4), "only a ReadIndex round has begun");
        assertTrue(peer.isProbeLost(5, 5));
        assertTrue(peer.isProbeLost(5, 8), "a late response");
        peer.becomeReplicate();
        assertFalse(peer.isProbeLost(6, 6));
    }

    @Test
    void gapChecksBackOffWithoutProgress() {
        peer.becomeReplicate();
        assertFalse(peer.onRoundStart(), "nothing in flight");
        peer.onEntriesSent(12, 10);
        assertEquals(List.of(1, 4, 8, 16, 24), roundsWithGapCheck(30));
        peer.advanceMatch(11);
        assertFalse(peer.onRoundStart());
        assertEquals(List.of(1, 4, 8), roundsWithGapCheck(10));
    }

    private List<Integer> roundsWithGapCheck(int rounds) {
        return IntStream.rangeClosed(1, rounds)
                .filter(round -> peer.onRoundStart())
                .boxed()
                .toList();
    }

    @Test
    void detectsLostMatchRelativeToRoundStart() {
        peer.advanceMatch(10);
        peer.onRoundStart();
        peer.advanceMatch(20);
        assertFalse(peer.hasLostMatch(10), "only slow");
        assertTrue(peer.hasLostMatch(9));
    }

    @Test
    void oneReadAtATimeAndNoneUntilTheNextRoundIfDeferred() {
        assertTrue(peer.mayRead());
        peer.onReadStarted();
        assertFalse(peer.mayRead());
        peer.onReadCompleted();
        assertTrue(peer.mayRead());
        peer.deferRead();
        assertFalse(peer.mayRead());
        peer.onRoundStart();
        assertTrue(peer.mayRead());
    }
}
