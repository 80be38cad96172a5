package dev.balsa.chaos.workload;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import org.junit.jupiter.api.Test;

class ReassignerTest {
    @Test
    void spareBrokerReplacesLastReplica() {
        assertEquals(List.of(4, 1, 2), Reassigner.next(List.of(1, 2, 3), List.of(1, 2, 3, 4, 5)));
    }

    @Test
    void onlyPreferredLeaderChangesWithoutSpareBroker() {
        assertEquals(List.of(3, 1, 2), Reassigner.next(List.of(1, 2, 3), List.of(1, 2, 3)));
        assertEquals(List.of(1), Reassigner.next(List.of(1), List.of(1)));
    }

    @Test
    void replicasOnDeadBrokersStay() {
        assertEquals(List.of(3, 1, 2), Reassigner.next(List.of(1, 2, 3), List.of(1)));
    }
}
