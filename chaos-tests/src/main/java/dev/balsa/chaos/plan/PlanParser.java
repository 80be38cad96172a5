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

    private PlanParser() {}

    static Plan parse(List<String> lines) throws PlanFormatException {
        long seed = 0;
        long durationMs = -1;
        boolean isPlan = false;
        List<PlannedFault> faults = new ArrayList<>();
        int lineNumber = 0;
        try {
            for (String raw : lines) {
                lineNumber++;
                String line = raw.strip();
                if (line.isEmpty() || line.startsWith("#")) {
                    continue;
                }
                Matcher ofSeed = SEED.matcher(line);
                Matcher ofDuration = DURATION.matcher(line);
                if (!isPlan) {
                    require(line.equals(PlanText.FIRST_LINE), "a plan begins with \"" + PlanText.FIRST_LINE + "\"");
                    isPlan = true;
                } else if (ofSeed.matches()) {
                    seed = number(ofSeed.group(1));
                } else if (ofDuration.matches()) {
                    durationMs = number(ofDuration.group(1));
                } else {
                    faults.add(plannedFault(line));
                }
            }
            require(durationMs >= 0, "the line \"duration <number>ms\" is missing");
            return new Plan(seed, durationMs, faults);
        } catch (IllegalArgumentException e) {
            throw new PlanFormatException(lineNumber, String.valueOf(e.getMessage()));
        }
    }

    private static PlannedFault plannedFault(String line) {
        Matcher parts = FAULT.matcher(line);
        require(parts.matches(), "not \"<id> at <ms>ms for <ms>ms <fault> <target>\": " + line);
        return new PlannedFault(
                (int) number(parts.group(1)),
                number(parts.group(2)),
                number(parts.group(3)),
                fault(Call.parse(parts.group(4))),
                target(Call.parse(parts.group(5))));
    }

    /** A term of the form {@code name(arguments)}. */
    private record Call(String name, List<String> arguments) {
        static Call parse(String text) {
            Matcher parts = CALL.matcher(text);
            require(parts.matches(), "neither name nor name(arguments): " + text);
            String arguments = parts.group(2);
            return new Call(parts.group(1), arguments == null ? List.of() : List.of(arguments.split(",", -1)));
        }

        void expect(int count) {
            require(arguments.size() == count, name + " takes " + count + " arguments, not " + arguments.size());
        }

        /** Returns the first of {@code count} arguments. */
        String subject(int count) {
            expect(count);
            require(!arguments.getFirst().isEmpty(), name + " needs a name");
            return arguments.getFirst();
        }

        /** Returns the last of {@code count} arguments. */
        int pick(int count) {
            expect(count);
            return number(name, arguments.getLast(), 0, Integer.MAX_VALUE);
        }
    }

    private static Fault fault(Call call) {
        FaultKind kind = FaultKind.ofText(call.name())
                .orElseThrow(() -> new IllegalArgumentException("there is no fault " + call.name()));
        call.expect(kind.parameters().size());
        List<Integer> arguments = new ArrayList<>();
        for (Parameter parameter : kind.parameters()) {
            arguments.add(parameter.parse(kind, call.arguments().get(arguments.size())));
        }
        return new Fault(kind, arguments);
    }

    private static Target target(Call call) {
        return switch (call.name()) {
            case "leader" -> new Target.Leader(call.subject(1));
            case "follower" -> new Target.Follower(call.subject(2), call.pick(2));
            case "transaction-coordinator" -> new Target.TransactionCoordinator(call.subject(1));
            case "coordinator" -> new Target.Coordinator(call.subject(1));
            case "broker" -> new Target.Broker(call.pick(1));
            case "one" -> new Target.One(call.pick(1));
            case "minority" -> new Target.Minority(call.pick(1));
            case "majority" -> new Target.Majority(call.pick(1));
            case "client" -> new Target.Client(call.pick(1));
            case "controller-leader" -> {
                call.expect(0);
                yield new Target.ControllerLeader();
            }
            case "all" -> {
                call.expect(0);
                yield new Target.All();
            }
            default -> throw new IllegalArgumentException("there is no target " + call.name());
        };
    }

    /** Parses an argument of the fault or target with this name. */
    static int number(String name, String text, int min, int max) {
        long value = number(text);
        require(value >= min && value <= max, name + " takes " + min + " to " + max + ", not " + value);
        return (int) value;
    }

    private static long number(String text) {
        try {
            return Long.parseLong(text);
        } catch (NumberFormatException e) {
            throw new IllegalArgumentException("not a number: " + text, e);
        }
    }

    private static void require(boolean condition, String problem) {
        if (!condition) {
            throw new IllegalArgumentException(problem);
        }
    }
}
