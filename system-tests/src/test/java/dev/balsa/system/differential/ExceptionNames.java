package dev.balsa.system.differential;

import dev.balsa.client.BalsaException;
import org.apache.kafka.common.errors.OffsetOutOfRangeException;

/** Names exceptions in outcomes. Messages are not compared. */
public final class ExceptionNames {
    private ExceptionNames() {}

    /** Returns the simple class name, or the reason of a Balsa error that has no class of its own. */
    public static String of(Throwable failure) {
        if (failure instanceof OffsetOutOfRangeException) {
            // Kafka's consumer has another class with this simple name.
            return "errors.OffsetOutOfRangeException";
        }
        return failure.getClass() == BalsaException.class
                ? ((BalsaException) failure).reason()
                : failure.getClass().getSimpleName();
    }
}
