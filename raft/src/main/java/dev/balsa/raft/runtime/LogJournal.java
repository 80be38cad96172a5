package dev.balsa.raft.runtime;

/** A write-ahead journal in which one fsync makes the writes of many groups durable. */
public interface LogJournal {
    /** Opens a writer for one event loop. */
    LogWriter openWriter(WriterListener listener);
}
