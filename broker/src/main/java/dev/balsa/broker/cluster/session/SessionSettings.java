package dev.balsa.broker.cluster.session;

/**
 * @param heartbeatNanos the heartbeat interval
 * @param retryNanos the delay between registration attempts
 * @param rejectionTimeoutNanos the broker stops after being rejected for this long; must outlast its predecessor's
 *     controller session when it restarts with an empty directory
 */
public record SessionSettings(long heartbeatNanos, long retryNanos, long rejectionTimeoutNanos) {}
