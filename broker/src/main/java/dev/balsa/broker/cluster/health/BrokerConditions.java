package dev.balsa.broker.cluster.health;

import dev.balsa.broker.limit.Limit;
import dev.balsa.broker.limit.LimitUsage;
import dev.balsa.broker.security.BrokerTls;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.stream.Collectors;

/**
 * The resource usage, certificate expiry, slowness and recent halts of one broker.
 *
 * @param limits empty from a release that does not report them
 * @param diskFullInMs when a data directory will be full at the recent rate; empty if none is filling up
 * @param certificateRemainingMs until the first of the broker's certificates expires; empty without TLS
 * @param slowness why the broker has given up its leaderships; empty if it is not slow
 * @param halts the causes and the state of a few replicas that have halted within a day
 */
public record BrokerConditions(
        List<LimitUsage> limits,
        OptionalLong diskFullInMs,
        OptionalLong certificateRemainingMs,
        String slowness,
        List<String> halts) {
    public static final BrokerConditions NONE =
            new BrokerConditions(List.of(), OptionalLong.empty(), OptionalLong.empty(), "", List.of());

    private static final Duration DISK_WARNING = Duration.ofHours(12);

    /** Returns the conditions that make the cluster unhealthy. */
    List<ClusterHealth.Problem> problems(int brokerId) {
        List<ClusterHealth.Problem> problems =
                limits(brokerId, LimitUsage.Level.EXHAUSTED, ClusterHealth.Kind.LIMIT_REACHED);
        if (certificateRemainingMs.orElse(1) <= 0) {
            problems.add(new ClusterHealth.Problem(
                    ClusterHealth.Kind.CERTIFICATE_EXPIRED,
                    brokerId,
                    "a certificate of broker " + brokerId
                            + " has expired, so new connections fail; replace its files, no restart is needed"));
        }
        return problems;
    }

    List<ClusterHealth.Problem> warnings(int brokerId) {
        List<ClusterHealth.Problem> warnings =
                limits(brokerId, LimitUsage.Level.WARNING, ClusterHealth.Kind.LIMIT_NEAR);
        if (diskFullInMs.orElse(Long.MAX_VALUE) < DISK_WARNING.toMillis()) {
            warnings.add(new ClusterHealth.Problem(
                    ClusterHealth.Kind.DISK_FILLING,
                    brokerId,
                    "the disk of broker " + brokerId + " will be full in about " + describe(diskFullInMs.getAsLong())
                            + " at the recent rate; " + Limit.DISK.remedy()));
        }
        long remainingMs = certificateRemainingMs.orElse(Long.MAX_VALUE);
        if (remainingMs > 0 && remainingMs < BrokerTls.EXPIRY_WARNING.toMillis()) {
            warnings.add(new ClusterHealth.Problem(
                    ClusterHealth.Kind.CERTIFICATE_EXPIRING,
                    brokerId,
                    "a certificate of broker " + brokerId + " expires in " + describe(remainingMs)
                            + "; replace its files, no restart is needed"));
        }
        if (!slowness.isEmpty()) {
            warnings.add(new ClusterHealth.Problem(
                    ClusterHealth.Kind.BROKER_SLOW,
                    brokerId,
                    "broker " + brokerId + " is slow and leaves its leaderships to faster brokers: " + slowness));
        }
        halts.forEach(halt -> warnings.add(new ClusterHealth.Problem(
                ClusterHealth.Kind.REPLICA_HALTED, brokerId, "on broker " + brokerId + ", " + halt)));
        return warnings;
    }

    private List<ClusterHealth.Problem> limits(int brokerId, LimitUsage.Level level, ClusterHealth.Kind kind) {
        return limits.stream()
                .filter(usage -> usage.level() == level)
                .map(usage -> new ClusterHealth.Problem(kind, brokerId, "broker " + brokerId + " " + usage.describe()))
                .collect(Collectors.toCollection(ArrayList::new));
    }

    private static String describe(long ms) {
        Duration length = Duration.ofMillis(ms);
        if (length.toDays() >= 2) {
            return length.toDays() + " days";
        }
        return length.toHours() >= 2 ? length.toHours() + " hours" : Math.max(1, length.toMinutes()) + " min";
    }
}
