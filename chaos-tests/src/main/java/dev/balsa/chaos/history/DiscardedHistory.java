package dev.balsa.chaos.history;

/** Numbers operations, and records nothing. */
public final class DiscardedHistory implements HistoryRecorder {
    private long operations;

    @Override
    public long invoked(int process, Request request) {
        return operations++;
    }

    @Override
    public void event(HistoryEvent event) {}
}
