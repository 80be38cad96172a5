package dev.balsa.broker.cluster.health;

import dev.balsa.broker.limit.Limit;
import dev.balsa.broker.limit.LimitSource;
import dev.balsa.broker.limit.LimitUsage;
import dev.balsa.log.CorruptRange;
import dev.balsa.log.LogDirectory;
import dev.balsa.log.StoreHealth;
import dev.balsa.raft.runtime.MonotonicClock;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Monitors this broker's limits, disk space and certificates, and logs a limit before it rejects anything. Call
 * {@link #tick} from one thread; the methods that report are thread-safe.
 */
public final class ConditionMonitor implements HealthCheck {
    private static final Logger LOG = LoggerFactory.getLogger(ConditionMonitor.class);
    private static final long POLL_INTERVAL_MS = 1_000;
    /** A use that hovers around a threshold is logged at most this often. */
    private static final long LOG_INTERVAL_MS = 60_000;

    /**
     * @param limits measure all limits but the disk
     * @param wakeReplicas makes quiescent replicas read the state of their disks
     */
    public record Sources(
            List<LimitSource> limits,
            List<LogDirectory> directories,
            Supplier<OptionalLong> certificateRemainingMs,
            Runnable wakeReplicas) {}

    private record Logged(LimitUsage.Level level, long atMs) {}

    private final Sources sources;
    private final MonotonicClock clock;
    private final Map<LogDirectory, DiskForecast> forecasts = new LinkedHashMap<>();
    private final Map<Limit, Logged> logged = new EnumMap<>(Limit.class);
    private long pollDueMs;
    private long fullDirectories;
    private List<CorruptRange> corruption = List.of();
    private volatile OptionalLong diskFullInMs = OptionalLong.empty();

    public ConditionMonitor(Sources sources, MonotonicClock clock) {
        this.sources = sources;
        this.clock = clock;
        sources.directories().forEach(directory -> forecasts.put(directory, new DiskForecast()));
        pollDueMs = nowMs();
    }

    public BrokerConditions conditions() {
        return new BrokerConditions(
                limits(), diskFullInMs, sources.certificateRemainingMs().get());
    }

    @Override
    public List<Problem> checkBroker(int brokerId) {
        return conditions().problems(brokerId);
    }

    public List<LimitUsage> limits() {
        LimitUsage fullest = sources.directories().stream()
                .map(LogDirectory::space)
                .map(space -> new LimitUsage(
                        Limit.DISK,
                        space.usedBytes(),
                        space.usedBytes() + Math.min(space.availableBytes(), Long.MAX_VALUE - space.usedBytes()),
                        0))
                .max(Comparator.comparingDouble(usage -> (double) usage.used() / Math.max(1, usage.max())))
                .orElseThrow();
        return Stream.concat(Stream.of(fullest), sources.limits().stream().flatMap(source -> source.limits().stream()))
                .sorted(Comparator.comparing(LimitUsage::limit))
                .toList();
    }

    /** Whether no disk problem needs the full rate of ticks. */
    public boolean isIdle() {
        return fullDirectories == 0 && corruption.isEmpty();
    }

    /** Call it every 50 ms, or less often while {@link #isIdle}. */
    public void tick() {
        long nowMs = nowMs();
        long full = sources.directories().stream()
                .filter(directory -> directory.health() == StoreHealth.READ_ONLY)
                .count();
        if (full != fullDirectories) {
            fullDirectories = full;
            sources.wakeReplicas().run();
        }
        if (nowMs >= pollDueMs) {
            pollDueMs = nowMs + POLL_INTERVAL_MS;
            checkCorruption();
            forecasts.forEach((directory, forecast) ->
                    forecast.add(nowMs, directory.space().availableBytes()));
            diskFullInMs = forecasts.values().stream()
                    .flatMapToLong(forecast -> forecast.fullInMs().stream())
                    .min();
            limits().forEach(usage -> log(usage, nowMs));
        }
    }

    private void checkCorruption() {
        List<CorruptRange> found = sources.directories().stream()
                .flatMap(directory -> directory.corruption().stream())
                .toList();
        if (!found.equals(corruption)) {
            corruption = found;
            sources.wakeReplicas().run();
        }
    }

    private void log(LimitUsage usage, long nowMs) {
        Logged last = logged.getOrDefault(usage.limit(), new Logged(LimitUsage.Level.OK, nowMs));
        int change = usage.level().compareTo(last.level());
        if (change > 0) {
            LOG.warn("This broker {}", usage.describe());
        } else if (change == 0 || nowMs - last.atMs() < LOG_INTERVAL_MS) {
            return;
        } else if (usage.level() == LimitUsage.Level.OK) {
            LOG.info("This broker is no longer near its limit {}", usage.limit().id());
        }
        logged.put(usage.limit(), new Logged(usage.level(), nowMs));
    }

    private long nowMs() {
        return TimeUnit.NANOSECONDS.toMillis(clock.nanos());
    }
}
