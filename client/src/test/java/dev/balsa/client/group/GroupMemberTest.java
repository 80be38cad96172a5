package dev.balsa.client.group;

import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.client.fake.FakeCluster;
import dev.balsa.client.net.ClientClock;
import dev.balsa.client.net.ClientNetwork;
import dev.balsa.common.net.Backoff;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class GroupMemberTest {
    private static final int SESSION_TIMEOUT_MS = 10_000;

    /** The process may be paused right after the heartbeat thread has published the assignment. */
    @Test
    void firstAssignmentIsNeverVisibleWithoutASessionDeadline() throws Exception {
        Thread testThread = Thread.currentThread();
        var started = new CompletableFuture<GroupMember>();
        var isStaleAfterPause = new CompletableFuture<Boolean>();
        Runnable onChange = () -> {
            if (!Thread.currentThread().equals(testThread)) {
                GroupMember member = started.join();
                if (member.view().state() == MembershipView.State.MEMBER) {
                    isStaleAfterPause.complete(member.isSessionStale(ClientClock.SYSTEM.nowMs() + SESSION_TIMEOUT_MS));
                }
            }
        };
        try (FakeCluster cluster = new FakeCluster(1);
                ClientNetwork network = cluster.network()) {
            cluster.createTopic("logs", 1);
            GroupMember member = new GroupMember(
                    new MemberOptions("readers", "", SESSION_TIMEOUT_MS, 100, 300_000, "", "reader"),
                    new Subscription(Set.of("logs"), ""),
                    new GroupMember.Dependencies(
                            network.newChannels(),
                            new CoordinatorCache(new ClusterBinding()),
                            () -> List.of(cluster.bootstrap()),
                            new Backoff(2, 20, new Random(1)),
                            ClientClock.SYSTEM,
                            30_000,
                            () -> "member",
                            onChange));
            started.complete(member);
            try {
                assertTrue(isStaleAfterPause.get(60, TimeUnit.SECONDS), "the session never expires");
            } finally {
                member.abandon();
            }
        }
    }
}
