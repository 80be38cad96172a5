package dev.balsa.client.consumer;

/**
 * An in-flight fetch request to one broker.
 *
 * @param sequence its number within the session; 1 for the full request
 */
record InFlightFetch(FetchSession session, long sequence, long startedAtMs, int maxWaitMs, int maxBytes) {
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
