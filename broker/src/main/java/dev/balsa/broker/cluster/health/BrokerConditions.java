package dev.balsa.broker.cluster.health;

import dev.balsa.broker.limit.Limit;
import dev.balsa.broker.limit.LimitUsage;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;

/**
 * The resource usage and certificate expiry of one broker.
 *
 * @param diskFullInMs when a data directory will be full at the recent rate; empty if none is filling up
 * @param certificateRemainingMs until the first of the broker's certificates expires; empty without TLS
 */
public record BrokerConditions(
        List<LimitUsage> limits, OptionalLong diskFullInMs, OptionalLong certificateRemainingMs) {
    private static final Duration DISK_WARNING = Duration.ofHours(12);

    List<Problem> problems(int brokerId) {
        String broker = "broker " + brokerId;
        List<Problem> problems = new ArrayList<>();
        for (LimitUsage usage : limits) {
            switch (usage.level()) {
                case OK -> {}
                case WARNING -> problems.add(Problem.warning("LIMIT_NEAR", brokerId, broker + " " + usage.describe()));
                case EXHAUSTED ->
                    problems.add(Problem.error("LIMIT_REACHED", brokerId, broker + " " + usage.describe()));
            }
        }
        if (diskFullInMs.orElse(Long.MAX_VALUE) < DISK_WARNING.toMillis()) {
            problems.add(Problem.warning(
                    "DISK_FILLING",
                    brokerId,
                    "the disk of " + broker + " will be full in about " + describe(diskFullInMs.getAsLong())
                            + " at the recent rate; " + Limit.DISK.remedy()));
        }
        return problems;
    }

    private static String describe(long ms) {
        Duration length = Duration.ofMillis(ms);
        return length.toHours() >= 2 ? length.toHours() + " hours" : Math.max(1, length.toMinutes()) + " min";
    }
}
