package dev.balsa.raft.log;

import java.util.List;
import java.util.stream.IntStream;

/**
 * The type of a log entry. Raft interprets only {@link #NOOP} and {@link #CONFIGURATION}. Of the application's entries
 * it knows the {@link Priority}, which follows from the code. Only {@link #DATA} entries hold records and consume
 * offsets. Codes are part of the disk and wire formats. Each has one instance, so kinds are compared with {@code ==}.
 */
public final class EntryKind {
    /** Which entries a replica still accepts when its disk is full, or its leader's log has too much in flight. */
    public enum Priority {
        /** Records, which are rejected first. */
        DATA,
        /**
         * The progress of clients through the records. Clients can cause any number of these entries, but need them to
         * finish with records that then free space, so they have a {@linkplain DiskState#hasProgressReserve reserve}.
         */
        PROGRESS,
        /** Few and small entries, which are always accepted: elections and the deletion of records depend on them. */
        CONTROL
    }

    private static final int FIRST_CONTROL_CODE = 4;
    private static final int FIRST_PROGRESS_CODE = 64;
    private static final int MAX_CODE = 127;
    private static final List<EntryKind> ALL =
            IntStream.rangeClosed(1, MAX_CODE).mapToObj(EntryKind::new).toList();

    public static final EntryKind DATA = ofCode(1);
    public static final EntryKind NOOP = ofCode(2);
    public static final EntryKind CONFIGURATION = ofCode(3);

    private final int code;
    private final Priority priority;

    private EntryKind(int code) {
        this.code = code;
        this.priority = code == 1 ? Priority.DATA : code < FIRST_PROGRESS_CODE ? Priority.CONTROL : Priority.PROGRESS;
    }

    /** Returns an application's kind with the priority {@link Priority#CONTROL}, for a code from 4 to 63. */
    public static EntryKind control(int code) {
        return inRange(code, FIRST_CONTROL_CODE, FIRST_PROGRESS_CODE - 1);
    }

    /** Returns an application's kind with the priority {@link Priority#PROGRESS}, for a code from 64 to 127. */
    public static EntryKind progress(int code) {
        return inRange(code, FIRST_PROGRESS_CODE, MAX_CODE);
    }

    /** @throws IllegalArgumentException unless the code is from 1 to 127 */
    public static EntryKind ofCode(int code) {
        return inRange(code, 1, MAX_CODE);
    }

    private static EntryKind inRange(int code, int min, int max) {
        if (code < min || code > max) {
            throw new IllegalArgumentException("the entry kind " + code + " is not between " + min + " and " + max);
        }
        return ALL.get(code - 1);
    }

    public int code() {
        return code;
    }

    public Priority priority() {
        return priority;
    }

    /** Whether clients can cause any number of these entries, so that they must not use the reserve for control. */
    public boolean isClientLoad() {
        return priority != Priority.CONTROL;
    }

    public boolean isProgress() {
        return priority == Priority.PROGRESS;
    }

    @Override
    public String toString() {
        return this == DATA
                ? "DATA"
                : this == NOOP ? "NOOP" : this == CONFIGURATION ? "CONFIGURATION" : priority + "_" + code;
    }
}
