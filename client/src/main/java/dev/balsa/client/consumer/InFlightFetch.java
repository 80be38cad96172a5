package dev.balsa.client.consumer;

import dev.balsa.client.net.ClientNetwork;

/**
 * An in-flight fetch request to one broker.
 *
 * @param sequence its number within the session; 1 for the full request
 * @param backlogBytes the most that it returns of records known to exist
 */
record InFlightFetch(
        FetchSession session,
        ClientNetwork.Route route,
        long sequence,
        long startedAtMs,
        int maxWaitMs,
        int maxBytes,
        long backlogBytes) {
    String endpoint() {
        return session.route().endpoint();
    }

    boolean isIncremental() {
        return sequence > 1;
    }

    /** Returns the time elapsed beyond the request's maximum wait. */
    long overdueMs(long nowMs) {
        return nowMs - startedAtMs - maxWaitMs;
    }

    long elapsedMs(long nowMs) {
        return nowMs - startedAtMs;
    }
}
