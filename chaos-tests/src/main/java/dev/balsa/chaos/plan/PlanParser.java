package dev.balsa.chaos.plan;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Parses the {@link PlanText} format. */
final class PlanParser {
    private static final Pattern SEED = Pattern.compile("seed (-?\\d{1,19})");
    private static final Pattern DURATION = Pattern.compile("duration (\\d{1,15})ms");
    private static final Pattern FAULT = Pattern.compile("(\\d{1,9}) at (\\d{1,15})ms for (\\d{1,15})ms (\\S+) (\\S+)");
    private static final Pattern CALL = Pattern.compile("([a-z-]+)(?:\\(([^()]*)\\))?");

    private final List<String> lines;
    private int lineNumber;

    PlanParser(List<String> lines) {
        this.lines = lines;
    }

    Plan parse() throws PlanFormatException {
        long seed = 0;
        long durationMs = -1;
        boolean isPlan = false;
        List<PlannedFault> faults = new ArrayList<>();
        for (String raw : lines) {
            lineNumber++;
            String line = raw.strip();
            if (line.isEmpty() || line.startsWith("#")) {
                continue;
            }
            Matcher ofSeed = SEED.matcher(line);
            Matcher ofDuration = DURATION.matcher(line);
            if (!isPlan) {
                if (!line.equals(PlanText.firstLine())) {
                    throw syntaxError("a plan begins with \"" + PlanText.firstLine() + "\"");
                }
                isPlan = true;
            } else if (ofSeed.matches()) {
                seed = parseNumber(ofSeed.group(1));
            } else if (ofDuration.matches()) {
                durationMs = parseNumber(ofDuration.group(1));
            } else {
                faults.add(fault(line));
            }
        }
        if (durationMs < 0) {
            throw syntaxError("the line \"duration <number>ms\" is missing");
        }
        try {
            return new Plan(seed, durationMs, faults);
        } catch (IllegalArgumentException e) {
            throw syntaxError(String.valueOf(e.getMessage()));
        }
    }

    private PlannedFault fault(String line) throws PlanFormatException {
        Matcher parts = FAULT.matcher(line);
        if (!parts.matches()) {
            throw syntaxError("not \"<id> at <ms>ms for <ms>ms <fault> <target>\": " + line);
        }
        try {
            return new PlannedFault(
                    (int) parseNumber(parts.group(1)),
                    parseNumber(parts.group(2)),
                    parseNumber(parts.group(3)),
                    fault(call(parts.group(4))),
                    target(call(parts.group(5))));
        } catch (IllegalArgumentException e) {
            throw syntaxError(String.valueOf(e.getMessage()));
        }
    }

    /** A term of the form {@code name(arguments)}. */
    private record Call(String name, List<String> arguments) {}

    private Call call(String text) throws PlanFormatException {
        Matcher parts = CALL.matcher(text);
        if (!parts.matches()) {
            throw syntaxError("neither name nor name(arguments): " + text);
        }
        String arguments = parts.group(2);
        return new Call(parts.group(1), arguments == null ? List.of() : List.of(arguments.split(",", -1)));
    }

    private Fault fault(Call call) throws PlanFormatException {
        FaultKind kind = FaultKind.ofText(call.name()).orElse(null);
        if (kind == null) {
            throw syntaxError("there is no fault " + call.name());
        }
        return switch (kind) {
            case KILL -> withoutArguments(call, new Fault.Kill());
            case PAUSE -> withoutArguments(call, new Fault.Pause());
            case RESTART -> withoutArguments(call, new Fault.Restart());
            case ROLLING_RESTART -> withoutArguments(call, new Fault.RollingRestart());
            case CUT -> withoutArguments(call, new Fault.Cut());
            case ONE_WAY_CUT -> new Fault.OneWayCut(isInbound(call));
            case BRIDGE -> withoutArguments(call, new Fault.Bridge());
            case ISOLATE -> withoutArguments(call, new Fault.Isolate());
            case LOSS -> new Fault.Loss(singleArgument(call, 0, 100));
            case DUPLICATE -> new Fault.Duplicate(singleArgument(call, 0, 100));
            case DELAY -> new Fault.Delay(argument(call, 0, 2, 0, 600_000), argument(call, 1, 2, 0, 600_000));
            case REORDER -> new Fault.Reorder(singleArgument(call, 0, 100));
            case BANDWIDTH -> new Fault.Bandwidth(singleArgument(call, 1, Integer.MAX_VALUE));
            case RESET -> withoutArguments(call, new Fault.Reset());
            case POWER_CUT -> withoutArguments(call, new Fault.PowerCut());
            case DISK_FULL -> withoutArguments(call, new Fault.DiskFull());
            case DISK_ERROR -> withoutArguments(call, new Fault.DiskError());
            case SYNC_ERROR -> withoutArguments(call, new Fault.SyncError());
            case SLOW_SYNC -> new Fault.SlowSync(singleArgument(call, 0, 600_000));
            case LYING_SYNC -> withoutArguments(call, new Fault.LyingSync());
            case BIT_FLIP -> new Fault.BitFlip(singleArgument(call, 1, 1_000_000));
            case TRUNCATE -> new Fault.Truncate(singleArgument(call, 1, Integer.MAX_VALUE));
            case WIPE_DISK,
                    RESTORE_OLD_DISK,
                    WIPE_TWO_DISKS,
                    WIPE_WITH_WRONG_VOTERS,
                    RESTORE_WHILE_LAGGING,
                    RESTORE_WITHOUT_WITNESS,
                    DELETE_STATE,
                    SWAPPED_VOTERS,
                    UNREACHABLE_VOTERS,
                    WRONG_ADVERTISED_ADDRESS -> withoutArguments(call, new Fault.Operator(kind));
            case BOOTSTRAP_CRASH -> new Fault.BootstrapCrash(singleArgument(call, 1, 1_000));
            case CLOCK_JUMP -> new Fault.ClockJump(singleArgument(call, Integer.MIN_VALUE, Integer.MAX_VALUE));
            case CLOCK_DRIFT -> new Fault.ClockDrift(singleArgument(call, 1, 10_000));
            case MEMORY_LIMIT -> new Fault.MemoryLimit(singleArgument(call, 1, 1 << 20));
            case CPU_LIMIT -> new Fault.CpuLimit(singleArgument(call, 1, 10_000));
            case CRASH_CLIENT -> withoutArguments(call, new Fault.CrashClient());
            case WRONG_CLOCK ->
                new Fault.WrongClock(
                        argument(call, 0, 3, -1_000_000_000, 1_000_000_000),
                        isFirstOf(call, 1, "boot", "running"),
                        isFirstOf(call, 2, "corrected", "kept"));
            case METADATA_CUT -> withoutArguments(call, new Fault.MetadataCut());
            case CONTROLLER_CUT -> withoutArguments(call, new Fault.ControllerCut());
            case STRAY_COPY -> withoutArguments(call, new Fault.StrayCopy());
        };
    }

    private Fault withoutArguments(Call call, Fault fault) throws PlanFormatException {
        expect(call, 0);
        return fault;
    }

    private boolean isFirstOf(Call call, int index, String first, String second) throws PlanFormatException {
        String word = call.arguments().get(index);
        if (!word.equals(first) && !word.equals(second)) {
            throw syntaxError(call.name() + " takes " + first + " or " + second + ", not " + word);
        }
        return word.equals(first);
    }

    private boolean isInbound(Call call) throws PlanFormatException {
        expect(call, 1);
        return switch (call.arguments().getFirst()) {
            case "in" -> true;
            case "out" -> false;
            default -> throw syntaxError(call.name() + " goes in or out");
        };
    }

    private Target target(Call call) throws PlanFormatException {
        return switch (call.name()) {
            case "leader" -> new Target.Leader(name(call, 1));
            case "follower" -> new Target.Follower(name(call, 2), argument(call, 1, 2, 0, Integer.MAX_VALUE));
            case "controller-leader" -> {
                expect(call, 0);
                yield new Target.ControllerLeader();
            }
            case "transaction-coordinator" -> new Target.TransactionCoordinator(name(call, 1));
            case "coordinator" -> new Target.Coordinator(name(call, 1));
            case "broker" -> new Target.Broker(singleArgument(call, 0, Integer.MAX_VALUE));
            case "one" -> new Target.One(singleArgument(call, 0, Integer.MAX_VALUE));
            case "minority" -> new Target.Minority(singleArgument(call, 0, Integer.MAX_VALUE));
            case "majority" -> new Target.Majority(singleArgument(call, 0, Integer.MAX_VALUE));
            case "all" -> {
                expect(call, 0);
                yield new Target.All();
            }
            case "client" -> new Target.Client(singleArgument(call, 0, Integer.MAX_VALUE));
            default -> throw syntaxError("there is no target " + call.name());
        };
    }

    private String name(Call call, int count) throws PlanFormatException {
        expect(call, count);
        String name = call.arguments().getFirst();
        if (name.isEmpty()) {
            throw syntaxError(call.name() + " needs a name");
        }
        return name;
    }

    private int singleArgument(Call call, int min, int max) throws PlanFormatException {
        return argument(call, 0, 1, min, max);
    }

    private int argument(Call call, int index, int count, int min, int max) throws PlanFormatException {
        expect(call, count);
        long value = parseNumber(call.arguments().get(index));
        if (value < min || value > max) {
            throw syntaxError(call.name() + " takes " + min + " to " + max + ", not " + value);
        }
        return (int) value;
    }

    private void expect(Call call, int count) throws PlanFormatException {
        if (call.arguments().size() != count) {
            throw syntaxError(call.name() + " takes " + count + " arguments, not "
                    + call.arguments().size());
        }
    }

    private long parseNumber(String text) throws PlanFormatException {
        try {
            return Long.parseLong(text);
        } catch (NumberFormatException e) {
            throw syntaxError("not a number: " + text);
        }
    }

    private PlanFormatException syntaxError(String what) {
        return new PlanFormatException(lineNumber, what);
    }
}
