package dev.balsa.raft.liveness;

/**
 * The timeouts of a liveness session, in ticks. They affect only how soon a failure is noticed: the read lease and
 * leader stickiness use each group's own election timeout.
 *
 * @param pingTicks interval between pings
 * @param silenceTicks time without a response after which a leader regards a follower's broker as absent
 * @param lapseTicks time without a ping after which followers wake up
 */
public record LivenessTimeouts(int pingTicks, int silenceTicks, int lapseTicks) {}
