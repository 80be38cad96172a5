package dev.balsa.broker.queue.api;

import java.time.Duration;

/**
 * Asks a broker to deliver no records to a member for the next {@link #LEASE}, or to resume.
 *
 * @param brokerId the broker that asks
 * @param sequence grows with each request of that broker, so that a delayed request is ignored
 * @param isPaused false resumes
 */
public record MemberPause(ShareMember member, int brokerId, long sequence, boolean isPaused) {
    /** A pause ends by itself, since the broker that asked for it may have failed. */
    public static final Duration LEASE = Duration.ofSeconds(3);
}
