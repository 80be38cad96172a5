package dev.balsa.broker.fault;

import java.util.Set;

/** A temporary fault that can be injected into a broker. */
public sealed interface Fault {
    enum Direction {
        BOTH,
        IN,
        OUT;

        boolean includes(Direction other) {
            return this == BOTH || this == other;
        }
    }

    /**
     * Drops Raft messages.
     *
     * @param peers empty for all
     * @param percent 1 to 100
     */
    record DropMessages(Set<Integer> peers, int percent, Direction direction) implements Fault {
        public DropMessages {
            peers = Set.copyOf(peers);
            checkRange("percent", percent, 1, 100);
        }

        boolean appliesTo(int peer, Direction messageDirection) {
            return direction.includes(messageDirection) && (peers.isEmpty() || peers.contains(peer));
        }
    }

    /**
     * Delays outgoing Raft messages.
     *
     * @param peers empty for all
     * @param delayMs 1 to 60,000
     */
    record DelayMessages(Set<Integer> peers, int delayMs) implements Fault {
        public DelayMessages {
            peers = Set.copyOf(peers);
            checkRange("delay_ms", delayMs, 1, MAX_DELAY_MS);
        }

        boolean appliesTo(int peer) {
            return peers.isEmpty() || peers.contains(peer);
        }
    }

    /** @param delayMs 1 to 60,000 */
    record DelaySyncs(int delayMs) implements Fault {
        public DelaySyncs {
            checkRange("delay_ms", delayMs, 1, MAX_DELAY_MS);
        }
    }

    record FailSyncs() implements Fault {}

    /** Fails every write that would extend a file. */
    record FillDisk() implements Fault {}

    /** Suspends receiving, sending and fsync. */
    record Pause() implements Fault {}

    /** Skews the wall clock by up to ten years in either direction. */
    record OffsetClock(long offsetMs) implements Fault {
        public OffsetClock {
            checkRange("offset_ms", offsetMs, -MAX_OFFSET_MS, MAX_OFFSET_MS);
        }
    }

    /** Halts the process. */
    record KillSelf() implements Fault {}

    int MAX_DELAY_MS = 60_000;
    long MAX_OFFSET_MS = 315_360_000_000L;

    private static void checkRange(String name, long value, long min, long max) {
        if (value < min || value > max) {
            throw new IllegalArgumentException(name + " is " + value + "; allowed: " + min + " to " + max);
        }
    }
}
