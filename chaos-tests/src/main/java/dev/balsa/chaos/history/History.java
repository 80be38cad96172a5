package dev.balsa.chaos.history;

import java.io.IOException;

/** A history that can be streamed repeatedly without being held in memory. */
public interface History {
    HistoryHeader header();

    /**
     * Passes every event to the sink in order.
     *
     * @throws HistoryFormatException at the first malformed line
     */
    void forEach(Sink sink) throws IOException;

    /** Receives events. An exception aborts the iteration. */
    @FunctionalInterface
    interface Sink {
        void line(HistoryLine line) throws IOException;
    }
}
