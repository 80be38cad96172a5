package dev.balsa.broker.cluster.health;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.balsa.broker.partition.common.TieringStatus;
import java.util.List;
import org.junit.jupiter.api.Test;

class LogStartPollerTest {
    private static BrokerReport.Replica oneOfThree(int term, long logStartOffset, boolean isVoter) {
        return oneOfThree(term, logStartOffset, isVoter, /* startsLate= */ false);
    }

    private static BrokerReport.Replica oneOfThree(int term, long logStartOffset, boolean isVoter, boolean startsLate) {
        return new BrokerReport.Replica(
                false,
                term,
                100,
                logStartOffset,
                100,
                isVoter,
                3,
                false,
                null,
                List.of(),
                0,
                TieringStatus.NONE,
                startsLate);
    }

    @Test
    void majorityThatHasLostItsOldestFilesProvesNoDeletion() {
        BrokerReport.Replica incomplete = oneOfThree(2, 50, true, /* startsLate= */ true);
        assertEquals(0, LogStartPoller.majorityLogStart(2, List.of(incomplete, incomplete)));
    }

    @Test
    void deletionNeedsAMajorityOfTheVotersInTheSameTerm() {
        BrokerReport.Replica first = oneOfThree(2, 50, true);
        assertEquals(30, LogStartPoller.majorityLogStart(2, List.of(first, oneOfThree(2, 30, true))));
        assertEquals(0, LogStartPoller.majorityLogStart(2, List.of(first)));
        assertEquals(0, LogStartPoller.majorityLogStart(2, List.of(first, oneOfThree(2, 30, false))));
        assertEquals(0, LogStartPoller.majorityLogStart(2, List.of(first, oneOfThree(9, 30, true))));
    }
}
