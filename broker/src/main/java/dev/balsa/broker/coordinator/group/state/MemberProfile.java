package dev.balsa.broker.coordinator.group.state;

/**
 * A member's identity, subscription and settings.
 *
 * @param instanceId empty for dynamic members
 * @param clientHost the address it joined from, for display
 * @param assignor the canonical name of its preferred assignor, or empty
 * @param sharePrincipal the only principal that may act as this member of a share group; empty in other groups
 */
public record MemberProfile(
        String id,
        String instanceId,
        String clientId,
        String clientHost,
        Subscription subscription,
        String assignor,
        int sessionTimeoutMs,
        int heartbeatIntervalMs,
        int rebalanceTimeoutMs,
        String sharePrincipal) {
    /** The only assignor of share groups, by Kafka's name. No other member can choose it. */
    public static final String SHARE_ASSIGNOR = "simple";

    /** The profile of a member of a consumer group. */
    public MemberProfile(
            String id,
            String instanceId,
            String clientId,
            String clientHost,
            Subscription subscription,
            String assignor,
            int sessionTimeoutMs,
            int heartbeatIntervalMs,
            int rebalanceTimeoutMs) {
        this(
                id,
                instanceId,
                clientId,
                clientHost,
                subscription,
                assignor,
                sessionTimeoutMs,
                heartbeatIntervalMs,
                rebalanceTimeoutMs,
                "");
    }

    public boolean isShare() {
        return assignor.equals(SHARE_ASSIGNOR);
    }

    public boolean isStatic() {
        return !instanceId.isEmpty();
    }

    public MemberProfile withInstanceId(String changed) {
        return new MemberProfile(
                id,
                changed,
                clientId,
                clientHost,
                subscription,
                assignor,
                sessionTimeoutMs,
                heartbeatIntervalMs,
                rebalanceTimeoutMs,
                sharePrincipal);
    }
}
