package dev.balsa.chaos.run;

import dev.balsa.chaos.history.HistoryEvent;
import dev.balsa.chaos.history.HistoryRecorder;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A request to end a run early. The run heals its faults and does its final read, so its history is still checked, but
 * it cannot pass. Thread-safe.
 */
public final class Interruption {
    private volatile @Nullable String reason;

    /** @param origin names what has interrupted the run, such as {@code SIGINT} */
    public void request(String origin) {
        reason = "interrupted by " + origin;
    }

    public boolean isRequested() {
        return reason != null;
    }

    Optional<String> reason() {
        return Optional.ofNullable(reason);
    }

    /** Makes the history inconclusive if the run was interrupted. */
    void recordIn(HistoryRecorder history) {
        reason().ifPresent(cause -> history.event(new HistoryEvent.Aborted(cause, List.of())));
    }
}
