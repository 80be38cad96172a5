package dev.balsa.broker.replication.reassignment;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.membership.Configuration;
import dev.balsa.raft.membership.MembershipChange;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class ReassignmentPlannerTest {
    private static final ReplicaId ONE = replica(1, 1);
    private static final ReplicaId TWO = replica(2, 1);
    private static final ReplicaId THREE = replica(3, 1);
    private static final ReplicaId FOUR = replica(4, 1);
    private static final ReplicaId NEW_DISK = replica(3, 2);

    private static ReplicaId replica(int broker, int disk) {
        return new ReplicaId(broker, new UUID(broker, disk));
    }

    private static Configuration voters(ReplicaId... voters) {
        return Configuration.ofVoters(List.of(voters));
    }

    private static ReassignmentPlanner.Step next(Configuration now, List<ReplicaId> wanted, ReplicaId self) {
        return ReassignmentPlanner.next(now, wanted, self, replica -> true);
    }

    @Test
    void doneWhenVotersMatchTarget() {
        assertInstanceOf(
                ReassignmentPlanner.Step.Done.class, next(voters(ONE, TWO, THREE), List.of(THREE, ONE, TWO), ONE));
    }

    @Test
    void promotesNewVoterBeforeRemovingOld() {
        Configuration learning = new Configuration(List.of(ONE, TWO, THREE), List.of(FOUR));
        List<ReplicaId> wanted = List.of(ONE, TWO, FOUR);
        assertEquals(new ReassignmentPlanner.Step.Change(learning), next(voters(ONE, TWO, THREE), wanted, ONE));
        assertEquals(
                new ReassignmentPlanner.Step.Wait(), ReassignmentPlanner.next(learning, wanted, ONE, replica -> false));
        Configuration both = voters(ONE, TWO, THREE, FOUR);
        assertEquals(new ReassignmentPlanner.Step.Change(both), next(learning, wanted, ONE));
        assertEquals(new ReassignmentPlanner.Step.Change(voters(ONE, TWO, FOUR)), next(both, wanted, ONE));
    }

    @Test
    void aReplacedDiskIsAnotherReplica() {
        List<ReplicaId> wanted = List.of(ONE, TWO, NEW_DISK);
        assertEquals(
                new ReassignmentPlanner.Step.Change(new Configuration(List.of(ONE, TWO, THREE), List.of(NEW_DISK))),
                next(voters(ONE, TWO, THREE), wanted, ONE));
        assertEquals(
                new ReassignmentPlanner.Step.Change(voters(ONE, TWO, NEW_DISK)),
                next(voters(ONE, TWO, THREE, NEW_DISK), wanted, ONE));
    }

    @Test
    void removesReplacedDiskEarlyDuringReassignment() {
        List<ReplicaId> wanted = List.of(TWO, NEW_DISK, FOUR);
        Configuration moving = new Configuration(List.of(ONE, TWO, THREE, NEW_DISK), List.of(FOUR));
        assertEquals(
                new ReassignmentPlanner.Step.Change(new Configuration(List.of(ONE, TWO, NEW_DISK), List.of(FOUR))),
                ReassignmentPlanner.next(
                        moving, wanted, ONE, replica -> !replica.equals(FOUR) && !replica.equals(THREE)));
        assertEquals(
                new ReassignmentPlanner.Step.Wait(),
                ReassignmentPlanner.next(moving, wanted, ONE, replica -> false),
                "the remaining voters would have no quorum");
        Configuration learning = new Configuration(List.of(ONE, TWO, THREE), List.of(NEW_DISK, FOUR));
        assertEquals(
                new ReassignmentPlanner.Step.Wait(),
                ReassignmentPlanner.next(learning, wanted, ONE, replica -> false),
                "the old voter stays until the new one is promoted");
    }

    @Test
    void removesADeadVoterBeforeAHealthyOne() {
        assertEquals(
                new ReassignmentPlanner.Step.Change(voters(ONE, TWO)),
                ReassignmentPlanner.next(voters(ONE, TWO, THREE), List.of(TWO), TWO, ONE::equals));
    }

    @Test
    void leaderTransfersLeadershipBeforeItsRemoval() {
        assertInstanceOf(
                ReassignmentPlanner.Step.TransferLeadership.class,
                next(voters(ONE, TWO, THREE), List.of(TWO, THREE), ONE));
        assertEquals(
                new ReassignmentPlanner.Step.Change(voters(TWO, THREE)),
                next(voters(ONE, TWO, THREE), List.of(TWO, THREE), TWO));
    }

    @Test
    void removesLearnerOfCancelledReassignment() {
        assertEquals(
                new ReassignmentPlanner.Step.Change(voters(ONE, TWO, THREE)),
                next(new Configuration(List.of(ONE, TWO, THREE), List.of(FOUR)), List.of(ONE, TWO, THREE), ONE));
    }

    @Test
    void convergesSafelyWhileTargetChanges() {
        for (long seed = 1; seed <= 2_000; seed++) {
            Random random = new Random(seed);
            String where = "seed " + seed;
            List<ReplicaId> all = new ArrayList<>();
            for (int broker = 1; broker <= 6; broker++) {
                all.add(replica(broker, 1));
                all.add(replica(broker, 2));
            }
            Configuration now = Configuration.ofVoters(randomSubset(all, random));
            List<ReplicaId> wanted = randomSubset(all, random);
            ReplicaId leader = now.voters().get(random.nextInt(now.voters().size()));
            int steps = 0;
            ReassignmentPlanner.Step step;
            do {
                assertTrue(++steps < 100, where + " does not complete");
                if (steps < 20 && random.nextInt(5) == 0) {
                    wanted = randomSubset(all, random);
                }
                boolean caughtUp = random.nextInt(3) > 0;
                step = ReassignmentPlanner.next(now, wanted, leader, replica -> caughtUp);
                if (step instanceof ReassignmentPlanner.Step.Change(Configuration after)) {
                    assertNotNull(MembershipChange.between(now, after), where + ": several changes at once");
                    assertTrue(after.isVoter(leader), where + ": the leader removes itself");
                    List<ReplicaId> target = wanted;
                    if (after.voters().size() < now.voters().size()) {
                        assertTrue(
                                after.voters().containsAll(target) || isOfReplacedDisk(now, after, target),
                                where + ": a voter was removed too early");
                    }
                    now = after;
                } else if (step instanceof ReassignmentPlanner.Step.TransferLeadership) {
                    Configuration voting = now;
                    leader = wanted.stream().filter(voting::isVoter).findFirst().orElseThrow();
                }
            } while (!(step instanceof ReassignmentPlanner.Step.Done));
            assertEquals(new HashSet<>(wanted), new HashSet<>(now.voters()), where);
            assertEquals(List.of(), now.learners(), where);
        }
    }

    private static boolean isOfReplacedDisk(Configuration before, Configuration after, List<ReplicaId> wanted) {
        return before.voters().stream()
                .filter(gone -> !after.isVoter(gone))
                .allMatch(gone -> !wanted.contains(gone)
                        && wanted.stream().anyMatch(one -> one.brokerId() == gone.brokerId() && after.isVoter(one)));
    }

    private static List<ReplicaId> randomSubset(List<ReplicaId> all, Random random) {
        List<ReplicaId> shuffled = new ArrayList<>(all);
        Collections.shuffle(shuffled, random);
        return shuffled.subList(0, 1 + random.nextInt(4));
    }
}
