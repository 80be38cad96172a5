package dev.balsa.broker.replication.time;

import dev.balsa.broker.replication.time.ClockSamples.Range;
import dev.balsa.raft.runtime.MonotonicClock;
import java.time.Duration;
import java.time.InstantSource;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Follows the system clocks of a majority of the nodes, and continues on the monotonic clock while there is none. If
 * the majority jumps, which includes every jump on a single node, nothing expires by the new time until a grace period
 * has passed.
 *
 * <p>{@link #addSample} and {@link #update} belong to one thread; the other methods are thread-safe.
 */
public final class MajorityClock implements ClusterClock {
    private static final Logger LOG = LoggerFactory.getLogger(MajorityClock.class);

    /** Larger differences are reported. */
    private static final long MAX_SKEW_MS = 10_000;

    /** Smaller differences are drift or network delay. */
    private static final long TOLERANCE_MS = 1_000;

    /**
     * The condition of the clock.
     *
     * @param skewMs how far this node's system clock is ahead of the cluster's time; negative if it is behind
     * @param jumpMs a jump of the majority that expiry does not follow yet, or 0; negative if it went back
     * @param remainingMs the time until expiry follows that jump
     */
    public record Status(long skewMs, long jumpMs, long remainingMs) {
        public boolean isSkewed() {
            return Math.abs(skewMs) > MAX_SKEW_MS;
        }

        public boolean hasJumped() {
            return Math.abs(jumpMs) > MAX_SKEW_MS;
        }

        /** Describes the skew and its remedy, as the rest of a sentence about a clock. */
        public String describeSkew() {
            return "is " + duration(skewMs) + (skewMs > 0 ? " ahead of" : " behind")
                    + " the other nodes' clocks; synchronize it with NTP. Records are dated and expire by the majority's time";
        }

        /** Describes the jump and its remedy. */
        public String describeJump() {
            return "the time is " + duration(jumpMs) + (jumpMs > 0 ? " later" : " earlier")
                    + " than expected, after a clock change or downtime. Data expires by the new time in "
                    + duration(remainingMs) + "; if the system clock is wrong, correct it before then";
        }

        private static String duration(long ms) {
            Duration length = Duration.ofMillis(ms).abs();
            if (length.toDays() >= 2) {
                return length.plusHours(12).toDays() + " days";
            }
            return length.toMinutes() >= 2 ? length.plusSeconds(30).toMinutes() + " min" : length.toSeconds() + " s";
        }
    }

    private record Jump(long sizeMs, long untilMs) {}

    /**
     * All times are offsets from the monotonic clock, except {@code steadySinceMs}, which is a reading of it.
     *
     * @param steadySinceMs empty while other nodes may stamp data with an earlier time than {@code stamp}
     */
    private record View(
            long estimate,
            long stamp,
            OptionalLong reached,
            OptionalLong agreed,
            OptionalLong steadySinceMs,
            Status status) {}

    private final int nodeId;
    private final InstantSource system;
    private final MonotonicClock monotonic;
    private final long graceMs;
    private final ClockSamples samples = new ClockSamples();

    /**
     * The offset that expiry follows. Until it is confirmed, it continues from the saved time and omits the downtime.
     */
    private OptionalLong accepted;

    private boolean isConfirmed;
    private @Nullable Jump jump;
    private volatile View view;

    /**
     * @param savedMs {@link ClusterTime#reachedMs} of an earlier run
     * @param graceMs the longest time for which expiry ignores a jump; a smaller jump is ignored for as long as it is
     *     large. As much downtime is believed at once
     */
    public MajorityClock(
            int nodeId, InstantSource system, MonotonicClock monotonic, OptionalLong savedMs, long graceMs) {
        this.nodeId = nodeId;
        this.system = system;
        this.monotonic = monotonic;
        this.graceMs = graceMs;
        long nowMs = monotonicMs();
        accepted = savedMs.isPresent() ? OptionalLong.of(savedMs.getAsLong() - nowMs) : OptionalLong.empty();
        long own = system.millis() - nowMs;
        view = new View(
                own,
                Math.max(own, accepted.orElse(own)),
                accepted,
                OptionalLong.empty(),
                OptionalLong.empty(),
                new Status(0, 0, 0));
    }

    @Override
    public ClusterTime now() {
        View current = view;
        long nowMs = monotonicMs();
        // A system clock that agrees is more precise than the samples.
        long errorMs = system.millis() - nowMs - current.estimate();
        long baseMs = Math.abs(errorMs) <= TOLERANCE_MS / 2 ? nowMs + errorMs : nowMs;
        long stampMs = baseMs + current.stamp();
        return new ClusterTime(
                baseMs + current.estimate(),
                stampMs,
                current.reached().isPresent() ? baseMs + current.reached().getAsLong() : 0,
                stampMs - (nowMs - current.steadySinceMs().orElse(nowMs)));
    }

    public Status status() {
        return view.status();
    }

    /** Whether nothing expires, because no time was saved and no majority has reported its clocks yet. */
    public boolean isExpiryPaused() {
        return view.reached().isEmpty();
    }

    /** Returns this node's system clock, for its peers. */
    public long systemMs() {
        return system.millis();
    }

    /** Returns the time that this node follows, for its peers; empty until a majority has confirmed one. */
    public OptionalLong agreedMs() {
        OptionalLong agreed = view.agreed();
        return agreed.isPresent() ? OptionalLong.of(monotonicMs() + agreed.getAsLong()) : agreed;
    }

    /** Returns the monotonic clock in milliseconds, to be passed to {@link #addSample}. */
    public long monotonicMs() {
        return TimeUnit.NANOSECONDS.toMillis(monotonic.nanos());
    }

    /**
     * Records a peer's {@link #systemMs} and {@link #agreedMs}, from the response to a request that was sent at
     * {@code sentMs}.
     */
    public void addSample(int peerId, long sentMs, long systemMs, OptionalLong agreedMs) {
        samples.add(peerId, sentMs, monotonicMs(), systemMs, agreedMs);
    }

    /** @param nodeIds the nodes of the cluster, including this one */
    public void update(Set<Integer> nodeIds) {
        long beforeMs = monotonicMs();
        long systemMs = system.millis();
        long nowMs = monotonicMs();
        samples.add(nodeId, beforeMs, nowMs, systemMs, OptionalLong.empty());
        samples.retain(nodeIds, nowMs);
        long own = systemMs - nowMs;
        Range majority = samples.majority(nodeIds.size());
        if (majority == null) {
            publish(isConfirmed ? view.estimate() : latestSample(own), isConfirmed, own, nodeIds.size(), nowMs);
            return;
        }
        if (accepted.isEmpty()) {
            // A new node must not believe a jump that its peers still doubt.
            accepted = peerAgreements().mapToLong(Range::low).min();
        }
        OptionalLong best = bestEstimate(majority, own);
        follow(best.orElse(majority.low()), best.isPresent(), nodeIds.size(), nowMs);
        publish(best.orElse(majority.high()), best.isPresent(), own, nodeIds.size(), nowMs);
    }

    private Stream<Range> peerAgreements() {
        return samples.all().stream().flatMap(sample -> Stream.ofNullable(sample.agreed()));
    }

    private long latestSample(long own) {
        return samples.all().stream()
                .mapToLong(sample -> sample.system().low())
                .max()
                .orElse(own);
    }

    /** The range is wide if a node is down and another is wrong. An earlier agreement then tells which end is right. */
    private OptionalLong bestEstimate(Range majority, long own) {
        if (isConfirmed) {
            return OptionalLong.of(majority.clamp(accepted.orElseThrow()));
        }
        if (majority.high() - majority.low() <= TOLERANCE_MS) {
            return OptionalLong.of(majority.clamp(own));
        }
        return peerAgreements()
                .filter(agreed -> agreed.high() - agreed.low() <= TOLERANCE_MS)
                .filter(agreed -> majority.distance(agreed.low()) <= TOLERANCE_MS)
                .mapToLong(agreed -> majority.clamp(agreed.low()))
                .min();
    }

    private void follow(long target, boolean isExact, int nodes, long nowMs) {
        long sizeMs = target - accepted.orElse(target);
        boolean isDowntime = !isConfirmed && sizeMs > 0 && sizeMs <= graceMs;
        if (Math.abs(sizeMs) > TOLERANCE_MS && !isDowntime && !isAcceptedByPeers(target, nodes)) {
            if (jump == null || Math.abs(jump.sizeMs() - sizeMs) > TOLERANCE_MS) {
                jump = new Jump(sizeMs, nowMs + Math.min(Math.abs(sizeMs), graceMs));
            }
            if (nowMs < jump.untilMs()) {
                return;
            }
        }
        jump = null;
        accepted = OptionalLong.of(target);
        isConfirmed |= isExact;
    }

    /** Whether the jump is this node's alone, because it was down or its monotonic clock stood still. */
    private boolean isAcceptedByPeers(long target, int nodes) {
        long agreeing = peerAgreements()
                .filter(agreed -> agreed.distance(target) <= TOLERANCE_MS)
                .count();
        return agreeing > (nodes - 1) / 2;
    }

    private void publish(long estimate, boolean isExact, long own, int nodes, long nowMs) {
        View before = view;
        long stamp = Math.max(estimate, accepted.orElse(estimate));
        OptionalLong reached =
                accepted.isPresent() ? OptionalLong.of(Math.min(estimate, accepted.getAsLong())) : accepted;
        // Between two clocks that disagree, no majority has confirmed the stamps. After a jump back, a peer that has
        // restarted already stamps data with the earlier time.
        OptionalLong steadySinceMs = OptionalLong.empty();
        if (isExact && (nodes == 1 || stamp - estimate <= TOLERANCE_MS)) {
            boolean isSteady = Math.abs(stamp - before.stamp()) <= TOLERANCE_MS;
            steadySinceMs = OptionalLong.of(isSteady ? before.steadySinceMs().orElse(nowMs) : nowMs);
        }
        Status status = jump == null
                ? new Status(own - estimate, 0, 0)
                : new Status(own - estimate, jump.sizeMs(), Math.max(0, jump.untilMs() - nowMs));
        view = new View(estimate, stamp, reached, isConfirmed ? accepted : OptionalLong.empty(), steadySinceMs, status);
        log(before.status(), status);
    }

    private static void log(Status before, Status now) {
        if (now.isSkewed() && !before.isSkewed()) {
            LOG.warn("The system clock {}", now.describeSkew());
        } else if (before.isSkewed() && !now.isSkewed()) {
            LOG.info("The system clock agrees with the other nodes' clocks again");
        }
        if (now.hasJumped() && Math.abs(now.jumpMs() - before.jumpMs()) > MAX_SKEW_MS) {
            LOG.warn("Expiry ignores a clock jump: {}", now.describeJump());
        }
    }
}
