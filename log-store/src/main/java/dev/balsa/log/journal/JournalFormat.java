package dev.balsa.log.journal;

/**
 * The journal formats that this version reads and writes. Each block carries its format, so one journal may mix them.
 */
public enum JournalFormat {
    /** Record types 1 to 10. Type 11 is accepted too, because it was first written without a new format number. */
    V3(3),
    /** Record types 1 to 11. */
    V4(4);

    static final JournalFormat OLDEST = V3;
    static final JournalFormat LATEST = V4;

    private final short number;

    JournalFormat(int number) {
        this.number = (short) number;
    }

    short number() {
        return number;
    }
}
