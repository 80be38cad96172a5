package dev.balsa.client.net;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides whether one broker is reachable. Silence alone proves nothing, because the client's own link may be congested
 * or down, so another broker must respond meanwhile. Thread-safe, with one tick at a time.
 */
final class BrokerMonitor {
    private static final Logger LOG = LoggerFactory.getLogger(BrokerMonitor.class);
    private static final long PROBE_INTERVAL_MS = 1_000;
    private static final long PROBE_TIMEOUT_MS = 5_000;
    private static final long MAX_GRACE_MS = 3_000;
    /** The time after which the probe connection closes, and a suspicion without new failures ends. */
    private static final long IDLE_MS = 5_000;

    private final String endpoint;
    private final Ticker ticker;
    private final List<Connection> connections = new CopyOnWriteArrayList<>();
    /** Is open only during a failure, so that a firewall cannot have forgotten it. */
    private final Connection probes;

    private volatile long unreachableAtMs = Ticker.NEVER;
    private volatile long suspectedAtMs = Ticker.NEVER;
    private volatile long probedAtMs = Ticker.NEVER;
    private volatile boolean probeRequested;
    private long failedAtMs;
    private long otherRespondedAtMs;

    BrokerMonitor(Connection probes, Ticker ticker) {
        this.endpoint = probes.endpoint();
        this.probes = probes;
        this.ticker = ticker;
    }

    void add(Connection connection) {
        connections.add(connection);
    }

    boolean isUnreachable() {
        return unreachableAtMs != Ticker.NEVER;
    }

    boolean isSuspected() {
        return suspectedAtMs != Ticker.NEVER;
    }

    void requestProbe() {
        probeRequested = true;
        ticker.wake();
    }

    long receivedAtMs() {
        return connections.stream().mapToLong(Connection::receivedAtMs).reduce(probes.receivedAtMs(), Math::max);
    }

    boolean hasWork() {
        return probeRequested
                || isSuspected()
                || probedAtMs != Ticker.NEVER
                || connections.stream().anyMatch(Connection::hasWork);
    }

    /**
     * @param anyReceivedAtMs the latest arrival from any broker
     * @return whether the decision awaits a response of another broker
     */
    boolean tick(long nowMs, long anyReceivedAtMs) {
        long receivedAtMs = receivedAtMs();
        if (receivedAtMs >= unreachableAtMs) {
            unreachableAtMs = Ticker.NEVER;
            LOG.info("Broker {} is reachable again", endpoint);
        }
        if (receivedAtMs >= suspectedAtMs || nowMs - failedAtMs > IDLE_MS) {
            suspectedAtMs = Ticker.NEVER;
        }
        for (Connection connection : connections) {
            if (connection.tick(nowMs, receivedAtMs)) {
                suspect(nowMs);
            }
        }
        boolean isSilent = nowMs - suspectedAtMs >= Connection.OVERDUE_MS;
        probeIfDue(isSilent, nowMs);
        if (isSilent && anyReceivedAtMs >= suspectedAtMs) {
            otherRespondedAtMs = Math.min(otherRespondedAtMs, nowMs);
            leaveIfDue(nowMs);
            return false;
        }
        return isSilent;
    }

    private void suspect(long nowMs) {
        failedAtMs = nowMs;
        if (!isSuspected()) {
            suspectedAtMs = nowMs;
            otherRespondedAtMs = Ticker.NEVER;
        }
    }

    private void probeIfDue(boolean isSilent, long nowMs) {
        if ((isSilent || probeRequested) && (probedAtMs == Ticker.NEVER || nowMs - probedAtMs >= PROBE_INTERVAL_MS)) {
            probeRequested = false;
            probedAtMs = nowMs;
            probes.probe(PROBE_TIMEOUT_MS);
        } else if (nowMs - probedAtMs >= IDLE_MS) {
            probedAtMs = Ticker.NEVER;
            probes.reconnect();
        }
    }

    private void leaveIfDue(long nowMs) {
        long limitMs =
                connections.stream().mapToLong(Connection::silenceLimitMs).reduce(0, Math::max);
        // If the other broker was slow, then the link is, and this broker gets as long again.
        long graceMs = Math.max(Connection.GRACE_MS, Math.min(MAX_GRACE_MS, otherRespondedAtMs - suspectedAtMs));
        if (nowMs - suspectedAtMs < limitMs || nowMs - otherRespondedAtMs < graceMs) {
            return;
        }
        if (!isUnreachable()) {
            LOG.info("Broker {} is unreachable; requests for it go through other brokers", endpoint);
            connections.stream().filter(Connection::isProbing).forEach(Connection::onTimeout);
        }
        unreachableAtMs = nowMs;
        suspectedAtMs = Ticker.NEVER;
        connections.forEach(connection -> connection.abort(endpoint + " does not respond, although other brokers do"));
        probes.abort("the broker is unreachable");
    }

    void closeIdle(long sinceMs) {
        connections.stream()
                .filter(connection -> !connection.hasWork() && connection.receivedAtMs() < sinceMs)
                .forEach(Connection::reconnect);
    }

    void reconnect() {
        // A response on a new channel would hide the silence of the old one.
        connections.stream().filter(connection -> !connection.isProbing()).forEach(Connection::reconnect);
    }

    void close() {
        connections.forEach(Connection::close);
        probes.close();
    }
}
