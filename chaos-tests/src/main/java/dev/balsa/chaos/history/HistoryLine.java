package dev.balsa.chaos.history;

/**
 * @param number the 1-based line number; the header is line 1
 * @param timeNs monotonic time since the start of the history
 */
public record HistoryLine(long number, long timeNs, HistoryEvent event) {}
