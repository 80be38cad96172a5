package dev.balsa.broker.coordinator.group.host;

import static dev.balsa.broker.coordinator.group.host.CoordinatorFixture.GROUP;
import static dev.balsa.broker.coordinator.group.host.CoordinatorFixture.TOPIC;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.balsa.broker.coordinator.group.decide.GroupRequest;
import dev.balsa.broker.coordinator.group.decide.GroupSettings;
import dev.balsa.broker.coordinator.group.state.Subscription;
import dev.balsa.testing.Copy;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;

class AbandonedTopicsTest {
    private static final int HOUR_MS = 3_600_000;
    private static final long RETENTION_MS = 90_000;

    private final CoordinatorFixture fixture = new CoordinatorFixture(Copy.of(GroupSettings.DEFAULT)
            .with(GroupSettings::maxSessionTimeoutMs, HOUR_MS)
            .with(GroupSettings::defaultSessionTimeoutMs, HOUR_MS)
            .with(GroupSettings::defaultRebalanceTimeoutMs, HOUR_MS)
            .with(GroupSettings::offsetRetentionMs, RETENTION_MS)
            .with(GroupSettings::maxMembers, 10)
            .with(GroupSettings::maxStateBytes, 1 << 20)
            .build());

    private void submit(GroupRequest request) {
        var reply = fixture.submit(request, 0);
        fixture.raft.commitAll();
        reply.join();
    }

    private void join(String member, String topic) {
        submit(new GroupRequest.Heartbeat(
                GROUP,
                member,
                0,
                "",
                Subscription.ofTopics(List.of(topic)),
                null,
                0,
                0,
                0,
                0,
                "",
                "client",
                "host",
                false));
    }

    private void leave(String member) {
        submit(new GroupRequest.Leave(GROUP, member, 0, false, "closed"));
    }

    private int offsetsAfter(long ms) {
        for (long passed = 0; passed < ms; passed += 1_000) {
            fixture.tick(1_000);
            fixture.raft.acknowledgeHeartbeat();
            fixture.raft.commitAll();
        }
        return Objects.requireNonNull(fixture.read().state().group(GROUP))
                .offsets()
                .size();
    }

    @Test
    void offsetsExpireOnlyAfterTheTopicHasStayedUnsubscribed() {
        fixture.raft.leadReady(1);
        submit(new GroupRequest.Commit(
                GROUP, "", "", 0, 0, List.of(new GroupRequest.Commit.Offset("t", TOPIC, 0, 5, -1, ""))));
        join("reader", "t");
        join("other", "elsewhere");
        assertEquals(1, offsetsAfter(2 * RETENTION_MS), "the topic is idle but subscribed");
        leave("reader");
        assertEquals(1, offsetsAfter(RETENTION_MS - 10_000), "the only subscriber may be restarting");
        join("restarted", "t");
        leave("restarted");
        assertEquals(1, offsetsAfter(RETENTION_MS - 10_000), "the subscription started the period again");
        assertEquals(0, offsetsAfter(RETENTION_MS));
    }
}
