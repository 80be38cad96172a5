package dev.balsa.client.group;

/**
 * Group membership settings. Times are in milliseconds.
 *
 * @param instanceId empty for a dynamic member
 * @param assignor empty for no preference
 */
public record MemberOptions(
        String group,
        String instanceId,
        int sessionTimeoutMs,
        int heartbeatIntervalMs,
        int maxPollIntervalMs,
        String assignor,
        String clientId) {
    public boolean isStatic() {
        return !instanceId.isEmpty();
    }
}
