package dev.balsa.broker.api.access;

import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import java.util.function.Consumer;

/** Notices when a stream or a waiting request loses the access that it started with. Thread-safe. */
public final class AccessWatch {
    /** The authorization that a request needs for as long as it runs. */
    public interface Check {
        void verify(Access access) throws FailureException;
    }

    private final AccessControl control;
    private final Check check;
    private final Consumer<Failure> onRevoked;
    private volatile Access verified;
    private volatile boolean isRevoked;

    AccessWatch(AccessControl control, Access granted, Check check, Consumer<Failure> onRevoked) {
        this.control = control;
        this.verified = granted;
        this.check = check;
        this.onRevoked = onRevoked;
    }

    /**
     * Repeats the check if users or ACLs have changed, and reports a revocation unless the watch is closed. Otherwise
     * it is cheap.
     */
    public boolean isRevoked() {
        Access last = verified;
        if (!isRevoked && last.isRevocable() && !last.security().isSameAs(control.current())) {
            try {
                Access current = control.of(last.context());
                check.verify(current);
                verified = current;
            } catch (FailureException e) {
                isRevoked = true;
                if (control.unwatch(this)) {
                    onRevoked.accept(e.failure());
                }
            }
        }
        return isRevoked;
    }

    /** Stops watching. Returns false if a revocation was reported instead, or the watch was not open. */
    public boolean close() {
        return verified.isRevocable() && control.unwatch(this);
    }
}
