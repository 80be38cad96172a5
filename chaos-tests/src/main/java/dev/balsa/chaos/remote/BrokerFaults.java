package dev.balsa.chaos.remote;

import dev.balsa.proto.fault.v1alpha1.DelayMessages;
import dev.balsa.proto.fault.v1alpha1.DelaySyncs;
import dev.balsa.proto.fault.v1alpha1.DropMessages;
import dev.balsa.proto.fault.v1alpha1.DropMessages.Direction;
import dev.balsa.proto.fault.v1alpha1.FailSyncs;
import dev.balsa.proto.fault.v1alpha1.Fault;
import dev.balsa.proto.fault.v1alpha1.FillDisk;
import dev.balsa.proto.fault.v1alpha1.KillSelf;
import dev.balsa.proto.fault.v1alpha1.OffsetClock;
import dev.balsa.proto.fault.v1alpha1.Pause;
import java.time.Duration;
import java.util.Collection;
import java.util.List;

/** Factory methods for the faults that the brokers' fault API accepts. */
public final class BrokerFaults {
    private static final int ALL_PERCENT = 100;

    private BrokerFaults() {}

    /** Drops all Raft messages to and from the broker. */
    public static Fault dropMessages() {
        return dropMessages(ALL_PERCENT, Direction.DIRECTION_BOTH, List.of());
    }

    /**
     * Drops a share of the broker's Raft messages.
     *
     * @param percent 1 to 100
     * @param peers broker ids; empty for all peers
     */
    public static Fault dropMessages(int percent, Direction direction, Collection<Integer> peers) {
        return Fault.newBuilder()
                .setDropMessages(DropMessages.newBuilder()
                        .setPercent(percent)
                        .setDirection(direction)
                        .addAllPeers(peers))
                .build();
    }

    /**
     * Delays the broker's outbound Raft messages.
     *
     * @param delay 1 ms to 1 minute
     * @param peers broker ids; empty for all peers
     */
    public static Fault delayMessages(Duration delay, Collection<Integer> peers) {
        return Fault.newBuilder()
                .setDelayMessages(DelayMessages.newBuilder()
                        .setDelayMs(Math.toIntExact(delay.toMillis()))
                        .addAllPeers(peers))
                .build();
    }

    /**
     * Delays every fsync.
     *
     * @param delay 1 ms to 1 minute
     */
    public static Fault delaySyncs(Duration delay) {
        return Fault.newBuilder()
                .setDelaySyncs(DelaySyncs.newBuilder().setDelayMs(Math.toIntExact(delay.toMillis())))
                .build();
    }

    /** Fails the next fsync, so that the broker exits as on a disk failure. */
    public static Fault failSyncs() {
        return Fault.newBuilder().setFailSyncs(FailSyncs.getDefaultInstance()).build();
    }

    /** Simulates a full disk: files cannot grow. */
    public static Fault fillDisk() {
        return Fault.newBuilder().setFillDisk(FillDisk.getDefaultInstance()).build();
    }

    /** Stops the broker from receiving, sending and syncing. Its connections stay open. */
    public static Fault pause() {
        return Fault.newBuilder().setPause(Pause.getDefaultInstance()).build();
    }

    /** Shifts the wall clock. A negative offset moves it into the past. */
    public static Fault offsetClock(Duration offset) {
        return Fault.newBuilder()
                .setOffsetClock(OffsetClock.newBuilder().setOffsetMs(offset.toMillis()))
                .build();
    }

    /** Terminates the process as if by {@code kill -9}. */
    public static Fault kill() {
        return Fault.newBuilder().setKillSelf(KillSelf.getDefaultInstance()).build();
    }
}
