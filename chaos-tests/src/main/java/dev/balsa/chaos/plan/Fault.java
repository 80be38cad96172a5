package dev.balsa.chaos.plan;

/**
 * A fault to inject into a target. It is healed after its planned duration, for example by restarting a killed broker.
 * Instantaneous faults such as a reset ignore the duration.
 */
public sealed interface Fault {
    FaultKind kind();

    /** SIGKILL, followed by a restart. */
    record Kill() implements Fault {
        @Override
        public FaultKind kind() {
            return FaultKind.KILL;
        }
    }

    /** SIGSTOP until SIGCONT. */
    record Pause() implements Fault {
        @Override
        public FaultKind kind() {
            return FaultKind.PAUSE;
        }
    }

    /** A graceful shutdown, followed by a restart. */
    record Restart() implements Fault {
        @Override
        public FaultKind kind() {
            return FaultKind.RESTART;
        }
    }

    /** Restarts the target brokers in turn, waiting for each to catch up. */
    record RollingRestart() implements Fault {
        @Override
        public FaultKind kind() {
            return FaultKind.ROLLING_RESTART;
        }
    }

    /** Partitions the target from the other brokers. Clients still reach all brokers. */
    record Cut() implements Fault {
        @Override
        public FaultKind kind() {
            return FaultKind.CUT;
        }
    }

    /** @param isInbound true to drop packets from other brokers, false to drop packets to them */
    record OneWayCut(boolean isInbound) implements Fault {
        @Override
        public FaultKind kind() {
            return FaultKind.ONE_WAY_CUT;
        }
    }

    /** The other brokers are split in two halves that both see the target, but not each other. */
    record Bridge() implements Fault {
        @Override
        public FaultKind kind() {
            return FaultKind.BRIDGE;
        }
    }

    /** Partitions the target from all brokers and clients. */
    record Isolate() implements Fault {
        @Override
        public FaultKind kind() {
            return FaultKind.ISOLATE;
        }
    }

    record Loss(int percent) implements Fault {
        @Override
        public FaultKind kind() {
            return FaultKind.LOSS;
        }
    }

    record Duplicate(int percent) implements Fault {
        @Override
        public FaultKind kind() {
            return FaultKind.DUPLICATE;
        }
    }

    record Delay(int delayMs, int jitterMs) implements Fault {
        @Override
        public FaultKind kind() {
            return FaultKind.DELAY;
        }
    }

    /** @param percent percentage of packets delivered out of order */
    record Reorder(int percent) implements Fault {
        @Override
        public FaultKind kind() {
            return FaultKind.REORDER;
        }
    }

    record Bandwidth(int kilobitsPerSecond) implements Fault {
        @Override
        public FaultKind kind() {
            return FaultKind.BANDWIDTH;
        }
    }

    /** Every connection of the target is reset, once. */
    record Reset() implements Fault {
        @Override
        public FaultKind kind() {
            return FaultKind.RESET;
        }
    }

    /** Kills the process and discards all data that was not fsynced. */
    record PowerCut() implements Fault {
        @Override
        public FaultKind kind() {
            return FaultKind.POWER_CUT;
        }
    }

    record DiskFull() implements Fault {
        @Override
        public FaultKind kind() {
            return FaultKind.DISK_FULL;
        }
    }

    /** Reads and writes in the data directory fail with EIO. */
    record DiskError() implements Fault {
        @Override
        public FaultKind kind() {
            return FaultKind.DISK_ERROR;
        }
    }

    /** Every fsync fails with EIO. */
    record SyncError() implements Fault {
        @Override
        public FaultKind kind() {
            return FaultKind.SYNC_ERROR;
        }
    }

    record SlowSync(int delayMs) implements Fault {
        @Override
        public FaultKind kind() {
            return FaultKind.SLOW_SYNC;
        }
    }

    /** Every fsync succeeds without persisting data. No guarantee holds if a majority does this and loses power. */
    record LyingSync() implements Fault {
        @Override
        public FaultKind kind() {
            return FaultKind.LYING_SYNC;
        }
    }

    /** Stops the broker and flips bits in its files. */
    record BitFlip(int flips) implements Fault {
        @Override
        public FaultKind kind() {
            return FaultKind.BIT_FLIP;
        }
    }

    /** Stops the broker and removes bytes from the end of its newest file. */
    record Truncate(int sizeBytes) implements Fault {
        @Override
        public FaultKind kind() {
            return FaultKind.TRUNCATE;
        }
    }

    /** An operator's action, made of the steps that {@link OperatorScript} lists for this kind. */
    record Operator(FaultKind kind) implements Fault {
        public Operator {
            if (!OperatorScript.KINDS.contains(kind)) {
                throw new IllegalArgumentException(kind.text() + " is not an operator fault");
            }
        }
    }

    /**
     * A crash and restart while the cluster is first created, whatever the planned time.
     *
     * @param step in the simulator, the number of the disk operation that the crash interrupts, from 1; for a real
     *     process, the time after its data directory appears, in units of 10 ms
     */
    record BootstrapCrash(int step) implements Fault {
        @Override
        public FaultKind kind() {
            return FaultKind.BOOTSTRAP_CRASH;
        }
    }

    /** @param jumpMs wall clock shift, negative for the past; the monotonic clock is unaffected */
    record ClockJump(int jumpMs) implements Fault {
        @Override
        public FaultKind kind() {
            return FaultKind.CLOCK_JUMP;
        }
    }

    /** @param percent wall clock speed, where 100 is normal */
    record ClockDrift(int percent) implements Fault {
        @Override
        public FaultKind kind() {
            return FaultKind.CLOCK_DRIFT;
        }
    }

    record MemoryLimit(int sizeMebibytes) implements Fault {
        @Override
        public FaultKind kind() {
            return FaultKind.MEMORY_LIMIT;
        }
    }

    /** @param percent percentage of one core */
    record CpuLimit(int percent) implements Fault {
        @Override
        public FaultKind kind() {
            return FaultKind.CPU_LIMIT;
        }
    }

    /** Abandons a client without closing it and starts a replacement. */
    record CrashClient() implements Fault {
        @Override
        public FaultKind kind() {
            return FaultKind.CRASH_CLIENT;
        }
    }

    /** A fault that only the cluster simulator injects. */
    sealed interface Simulated extends Fault {}

    /**
     * @param seconds the error of the wall clock, negative for the past
     * @param atBoot whether the broker restarts with that clock; at the plan's time 0, it has it from its first start
     * @param isCorrected false if the clock stays wrong until the run ends
     */
    record WrongClock(int seconds, boolean atBoot, boolean isCorrected) implements Simulated {
        @Override
        public FaultKind kind() {
            return FaultKind.WRONG_CLOCK;
        }
    }

    /** Drops the metadata log's Raft messages from and to the target, whose partitions keep their majorities. */
    record MetadataCut() implements Simulated {
        @Override
        public FaultKind kind() {
            return FaultKind.METADATA_CUT;
        }
    }

    /** Cuts the link between the target and the active controller, or the next broker if that is the target. */
    record ControllerCut() implements Simulated {
        @Override
        public FaultKind kind() {
            return FaultKind.CONTROLLER_CUT;
        }
    }

    /** Recovers a copy of the target's disk by force on another machine, then lets it reach the cluster. */
    record StrayCopy() implements Simulated {
        @Override
        public FaultKind kind() {
            return FaultKind.STRAY_COPY;
        }
    }
}
