package dev.balsa.chaos.command;

import dev.balsa.chaos.remote.BrokerFaults;
import dev.balsa.cli.CommandFailure;
import dev.balsa.cli.ExitCode;
import dev.balsa.proto.fault.v1alpha1.DropMessages.Direction;
import dev.balsa.proto.fault.v1alpha1.Fault;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The command-line arguments that describe a fault and its broker. */
final class FaultSpec {
    /** Message direction. */
    enum Way {
        IN,
        OUT,
        BOTH
    }

    @Parameters(index = "0", paramLabel = "BROKER", description = "Id of the broker.")
    private int broker;

    @Parameters(
            index = "1",
            paramLabel = "FAULT",
            description = {
                "drop-messages: drop Raft messages between brokers (--percent, --peers, --way).",
                "delay-messages: delay outgoing Raft messages (--ms, --peers).",
                "delay-syncs: delay every fsync (--ms).",
                "fail-syncs: fail the next fsync, which stops the broker.",
                "fill-disk: prevent files from growing.",
                "pause: stop receiving, sending and syncing.",
                "offset-clock: shift the wall clock (--ms).",
                "kill: terminate the process like kill -9, without a restart."
            })
    private String name = "";

    @Option(names = "--ms", paramLabel = "N", description = "Delay or clock offset in milliseconds.")
    private @Nullable Long ms;

    @Option(
            names = "--percent",
            paramLabel = "N",
            defaultValue = "100",
            description = "Percentage of messages to drop, 1 to 100 (default: ${DEFAULT-VALUE}).")
    private int percent;

    @Option(
            names = "--peers",
            paramLabel = "ID,...",
            split = ",",
            description = "Messages from or to these brokers only (default: all).")
    private List<Integer> peers = new ArrayList<>();

    @Option(
            names = "--way",
            paramLabel = "WAY",
            defaultValue = "BOTH",
            description = "Direction of the affected messages: in, out, both (default: both).")
    private Way way = Way.BOTH;

    int broker() {
        return broker;
    }

    String name() {
        return name;
    }

    /** @throws CommandFailure if the fault is unknown or lacks an option */
    Fault fault() {
        return switch (name) {
            case "drop-messages" -> BrokerFaults.dropMessages(percent(), direction(), peers);
            case "delay-messages" -> BrokerFaults.delayMessages(delay(), peers);
            case "delay-syncs" -> BrokerFaults.delaySyncs(delay());
            case "fail-syncs" -> BrokerFaults.failSyncs();
            case "fill-disk" -> BrokerFaults.fillDisk();
            case "pause" -> BrokerFaults.pause();
            case "offset-clock" -> BrokerFaults.offsetClock(Duration.ofMillis(ms()));
            case "kill" -> BrokerFaults.kill();
            default -> throw usage("there is no fault " + name);
        };
    }

    private int percent() {
        if (percent < 1 || percent > 100) {
            throw usage("--percent has to be from 1 to 100");
        }
        return percent;
    }

    private Direction direction() {
        return switch (way) {
            case IN -> Direction.DIRECTION_IN;
            case OUT -> Direction.DIRECTION_OUT;
            case BOTH -> Direction.DIRECTION_BOTH;
        };
    }

    private long ms() {
        Long given = ms;
        if (given == null) {
            throw usage(name + " needs --ms");
        }
        return given;
    }

    private Duration delay() {
        long given = ms();
        if (given < 1 || given > 60_000) {
            throw usage("--ms has to be from 1 to 60000");
        }
        return Duration.ofMillis(given);
    }

    private static CommandFailure usage(String message) {
        return new CommandFailure(ExitCode.USAGE, message, "balsa chaos fault inject --help");
    }
}
