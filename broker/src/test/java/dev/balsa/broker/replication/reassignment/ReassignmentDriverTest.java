package dev.balsa.broker.replication.reassignment;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.balsa.raft.CampaignReason;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.core.PeerStatus;
import dev.balsa.raft.core.RaftStatus;
import dev.balsa.raft.core.Role;
import dev.balsa.raft.membership.Configuration;
import dev.balsa.raft.runtime.RaftGroup;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ReassignmentDriverTest {
    private static final ReplicaId PREFERRED = new ReplicaId(1, new UUID(1, 1));
    private static final ReplicaId SELF = new ReplicaId(2, new UUID(2, 1));
    private static final List<ReplicaId> TARGET = List.of(PREFERRED, SELF);
    private static final RaftStatus LEADING = new RaftStatus(
            SELF,
            Configuration.INITIAL_LOG_ID,
            Role.LEADER,
            1,
            SELF,
            SELF,
            0,
            1,
            1,
            1,
            1,
            0,
            0,
            true,
            Configuration.ofVoters(TARGET),
            true,
            CampaignReason.UNKNOWN);
    private static final PeerStatus IN_SYNC =
            new PeerStatus(PREFERRED, PeerStatus.MemberType.VOTER, 1, 0, true, true, false, true, true, true);

    private final List<Object> transfers = new ArrayList<>();
    private boolean hasRoom;

    private record Assignment(LeaderPreference leaderPreference) implements TargetAssignment {
        @Override
        public Target target() {
            return new Target(0, TARGET);
        }

        @Override
        public void onReached(Target target) {}
    }

    private RaftGroup group() {
        return (RaftGroup) Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {RaftGroup.class},
                (_, method, arguments) -> switch (method.getName()) {
                    case "id" -> new RaftGroupId(1);
                    case "status" -> LEADING;
                    case "peers" -> List.of(IN_SYNC);
                    case "tryReserveElection" -> hasRoom;
                    case "transfer" -> transfers.add(arguments[0]);
                    default -> throw new UnsupportedOperationException(method.getName());
                });
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void transferWaitsForAPermitWithoutSettling(boolean isDrained) {
        LeaderPreference preference = new LeaderPreference(
                isDrained ? Set.of(SELF.brokerId()) : Set.of(),
                Optional.of(Duration.ofSeconds(1)),
                Set.of(),
                _ -> true);
        ReassignmentDriver driver = new ReassignmentDriver(group(), new Assignment(preference));
        for (int second = 0; second < 10; second++) {
            driver.tick(TimeUnit.SECONDS.toNanos(second));
            assertFalse(driver.isSettled());
        }
        assertEquals(List.of(), transfers);

        hasRoom = true;
        driver.tick(TimeUnit.SECONDS.toNanos(10));
        assertEquals(List.of(PREFERRED), transfers);
    }
}
