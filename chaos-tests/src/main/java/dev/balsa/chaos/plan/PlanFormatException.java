package dev.balsa.chaos.plan;

/** Thrown for a malformed plan. The message gives the line and the expected syntax. */
public final class PlanFormatException extends Exception {
    private static final long serialVersionUID = 1L;

    PlanFormatException(int line, String what) {
        super("line " + line + " of the plan: " + what);
    }
}
