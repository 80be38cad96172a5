package dev.balsa.log.crash;

/** Signals a simulated power loss: no further I/O succeeds, and the instance under test must be discarded. */
public final class PowerCutException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public PowerCutException(String message) {
        super(message);
    }
}
