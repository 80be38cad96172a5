package dev.balsa.chaos.plan;

import java.util.List;

/**
 * A fault to inject into a target. It is healed after its planned duration, for example by restarting a killed broker.
 * Instantaneous faults such as a reset ignore the duration.
 *
 * @param arguments one for each {@link Parameter} of the kind
 */
public record Fault(FaultKind kind, List<Integer> arguments) {
    public Fault {
        arguments = List.copyOf(arguments);
        if (arguments.size() != kind.parameters().size()) {
            throw new IllegalArgumentException(kind.text() + " takes " + kind.parameters() + ", not " + arguments);
        }
    }

    public static Fault of(FaultKind kind, Integer... arguments) {
        return new Fault(kind, List.of(arguments));
    }

    /** Returns the argument for one of the kind's parameters. */
    public int get(Parameter parameter) {
        return arguments.get(kind.parameters().indexOf(parameter));
    }

    /** Returns the argument for a parameter that is a choice. */
    public boolean is(Parameter parameter) {
        return get(parameter) == 1;
    }

    /** Whether this is an operator's action, made of the steps that {@link OperatorScript} lists for its kind. */
    public boolean isScripted() {
        return OperatorScript.KINDS.contains(kind) || kind == FaultKind.WIPE_WHILE_LAGGING;
    }
}
