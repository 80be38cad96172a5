package dev.balsa.cli.doctor;

/** Ends the check of one address. The message is the cause. */
final class StepFailure extends Exception {

    private static final long serialVersionUID = 1L;

    private final Step step;
    private final String remedy;

    StepFailure(Step step, String cause, String remedy) {
        super(cause);
        this.step = step;
        this.remedy = remedy;
    }

    Step step() {
        return step;
    }

    String remedy() {
        return remedy;
    }
}
