package dev.balsa.chaos.check;

import dev.balsa.chaos.history.HistoryEvent;
import dev.balsa.chaos.history.HistoryLine;
import dev.balsa.chaos.history.Response;

/** Receives the history lines in order during the second pass, when the {@link HistoryIndex} is complete. */
interface Observer {
    default void onInvoked(HistoryLine line, Operation operation) {}

    default void onSucceeded(HistoryLine line, Operation operation, Response response) {}

    default void onRejected(HistoryLine line, Operation operation) {}

    default void onUnknown(HistoryLine line, Operation operation) {}

    /** Called for every event that is not part of an operation. */
    default void onEvent(HistoryLine line, HistoryEvent event) {}
}
