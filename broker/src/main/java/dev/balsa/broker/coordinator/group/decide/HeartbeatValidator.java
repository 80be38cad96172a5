package dev.balsa.broker.coordinator.group.decide;

import dev.balsa.broker.config.GroupOptions;
import dev.balsa.broker.coordinator.group.assign.Assignor;
import dev.balsa.broker.coordinator.group.state.MemberProfile;
import dev.balsa.broker.coordinator.group.state.Subscription;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.metadata.NamePattern;
import dev.balsa.broker.metadata.TopicName;
import dev.balsa.common.error.ErrorReason;
import java.util.OptionalInt;
import org.jspecify.annotations.Nullable;

/** Validates heartbeats and fills in server-side defaults. */
final class HeartbeatValidator {
    private final GroupSettings settings;

    HeartbeatValidator(GroupSettings settings) {
        this.settings = settings;
    }

    void check(GroupRequest.Heartbeat heartbeat) throws FailureException {
        GroupName.check(heartbeat.group());
        int idChars = heartbeat.memberId().length();
        if (idChars < 1 || idChars > GroupSettings.MAX_MEMBER_ID_CHARS) {
            throw GroupErrors.invalid("a member id must have 1 to " + GroupSettings.MAX_MEMBER_ID_CHARS
                    + " characters; use a random UUID");
        }
        if (heartbeat.memberEpoch() < 0) {
            throw GroupErrors.invalid("member_epoch is " + heartbeat.memberEpoch() + "; use 0 to join");
        }
        // Kafka accepts any characters in an instance id, and takes an illegal topic name for a missing topic.
        int instanceChars = heartbeat.instanceId().length();
        if (instanceChars > (heartbeat.isIncremental() ? TopicName.MAX_LENGTH : 0)) {
            checkInstance(heartbeat.instanceId());
        }
        if (heartbeat.clientId().length() > GroupSettings.MAX_NAME_BYTES) {
            throw GroupErrors.invalid("a client id may have at most " + GroupSettings.MAX_NAME_BYTES + " characters");
        }
        Subscription subscription = heartbeat.subscription();
        if (subscription != null) {
            check(subscription, heartbeat.isIncremental());
        }
    }

    private static void checkInstance(String instanceId) throws FailureException {
        try {
            // Instance ids follow the same rules as topic names.
            TopicName.check(instanceId);
        } catch (FailureException e) {
            throw GroupErrors.invalid("group.instance.id " + TopicName.quoted(instanceId) + " is invalid; use 1 to "
                    + TopicName.MAX_LENGTH + " of a-z, A-Z, 0-9, '.', '_' and '-'");
        }
    }

    private static void check(Subscription subscription, boolean allowsIllegalNames) throws FailureException {
        if (subscription.topics().size() > GroupSettings.MAX_TOPICS) {
            throw GroupErrors.invalid(
                    "a member may subscribe to " + GroupSettings.MAX_TOPICS + " topics by name; use a pattern");
        }
        for (String topic : subscription.topics()) {
            if (!allowsIllegalNames || topic.length() > TopicName.MAX_LENGTH) {
                TopicName.checkForUsers(topic);
            }
        }
        if (!subscription.pattern().isEmpty()) {
            NamePattern.compile("topic", subscription.pattern());
        }
    }

    /**
     * Returns the member's profile after this heartbeat.
     *
     * @param before null for a new member
     */
    MemberProfile profile(GroupRequest.Heartbeat heartbeat, @Nullable MemberProfile before, TopicCatalog catalog)
            throws FailureException {
        // Kafka clients never choose their timeouts, so they follow each change of the group's options.
        MemberProfile kept = heartbeat.isIncremental() ? null : before;
        int sessionMs = orDefault(
                heartbeat.sessionTimeoutMs(),
                kept == null ? defaultSessionMs(heartbeat.group(), catalog) : kept.sessionTimeoutMs());
        int heartbeatMs = orDefault(
                heartbeat.heartbeatIntervalMs(),
                kept == null ? defaultHeartbeatMs(heartbeat.group(), catalog, sessionMs) : kept.heartbeatIntervalMs());
        int rebalanceMs = orDefault(
                heartbeat.rebalanceTimeoutMs(),
                before == null ? settings.defaultRebalanceTimeoutMs() : before.rebalanceTimeoutMs());
        if (heartbeat.isShare()) {
            // These are options of the group, which a member could not correct.
            sessionMs = Math.clamp(sessionMs, settings.minSessionTimeoutMs(), settings.maxSessionTimeoutMs());
            heartbeatMs = Math.clamp(sessionMs / 3, 1, heartbeatMs);
        }
        checkSessionTimeout(settings, sessionMs);
        if (heartbeatMs < 1 || heartbeatMs >= sessionMs) {
            throw new FailureException(
                    ErrorReason.INVALID_SESSION_TIMEOUT,
                    "heartbeat.interval.ms is " + heartbeatMs + " and has to be below session.timeout.ms, which is "
                            + sessionMs + "; a third of it is recommended");
        }
        if (rebalanceMs < 1) {
            throw GroupErrors.invalid("the rebalance timeout is " + rebalanceMs + "; use at least 1 ms");
        }
        Subscription subscription = heartbeat.subscription();
        String assignor =
                heartbeat.isShare() ? MemberProfile.SHARE_ASSIGNOR : Assignor.canonicalName(heartbeat.assignor());
        if (before == null) {
            return new MemberProfile(
                    heartbeat.memberId(),
                    heartbeat.instanceId(),
                    heartbeat.clientId(),
                    heartbeat.clientHost(),
                    subscription == null ? Subscription.NONE : subscription,
                    assignor,
                    sessionMs,
                    heartbeatMs,
                    rebalanceMs,
                    heartbeat.sharePrincipal());
        }
        return new MemberProfile(
                before.id(),
                before.instanceId(),
                heartbeat.clientId().isEmpty() ? before.clientId() : heartbeat.clientId(),
                // Each heartbeat may be forwarded by a different broker, which should not cause a write.
                before.clientHost(),
                subscription == null ? before.subscription() : subscription,
                assignor.isEmpty() ? before.assignor() : assignor,
                sessionMs,
                heartbeatMs,
                rebalanceMs,
                before.sharePrincipal());
    }

    private int defaultSessionMs(String group, TopicCatalog catalog) {
        OptionalInt configured = catalog.groupOption(group, GroupOptions.SESSION_TIMEOUT_MS);
        return configured.isEmpty()
                ? settings.defaultSessionTimeoutMs()
                : Math.clamp(configured.getAsInt(), settings.minSessionTimeoutMs(), settings.maxSessionTimeoutMs());
    }

    private int defaultHeartbeatMs(String group, TopicCatalog catalog, int sessionMs) {
        return Math.clamp(
                sessionMs / 3,
                1,
                catalog.groupOption(group, GroupOptions.HEARTBEAT_INTERVAL_MS)
                        .orElse(settings.defaultHeartbeatIntervalMs()));
    }

    private static int orDefault(int requested, int defaultValue) {
        return requested == 0 ? defaultValue : requested;
    }

    static void checkSessionTimeout(GroupSettings settings, int sessionMs) throws FailureException {
        if (sessionMs < settings.minSessionTimeoutMs() || sessionMs > settings.maxSessionTimeoutMs()) {
            throw new FailureException(
                    ErrorReason.INVALID_SESSION_TIMEOUT,
                    "session.timeout.ms is " + sessionMs + "; this cluster allows " + settings.minSessionTimeoutMs()
                            + " to " + settings.maxSessionTimeoutMs());
        }
    }
}
