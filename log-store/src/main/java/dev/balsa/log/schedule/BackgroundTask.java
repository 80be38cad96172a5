package dev.balsa.log.schedule;

/** The kinds of work among which the {@link BackgroundScheduler} divides its time equally. */
public enum BackgroundTask {
    CATCH_UP,
    COMPACTION,
    SCRUB,
    CHECKPOINT,
    BACKUP
}
