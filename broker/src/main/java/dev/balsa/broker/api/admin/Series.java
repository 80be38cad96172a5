package dev.balsa.broker.api.admin;

/** The last {@link #LENGTH} values of one figure, in numbered time slots. Not thread-safe. */
final class Series {
    static final int LENGTH = 180;
    static final float UNKNOWN = -1;

    private final float[] values = new float[LENGTH];
    private long lastSlot = -1;

    /** @param slot higher than in the previous call; the slots between them have no value */
    void put(long slot, double value) {
        for (long skipped = Math.max(lastSlot + 1, slot - LENGTH); skipped < slot; skipped++) {
            values[Math.floorMod(skipped, LENGTH)] = UNKNOWN;
        }
        values[Math.floorMod(slot, LENGTH)] = (float) value;
        lastSlot = slot;
    }

    float get(long slot) {
        return slot < 0 || slot > lastSlot || slot <= lastSlot - LENGTH ? UNKNOWN : values[Math.floorMod(slot, LENGTH)];
    }

    /** Whether none of the last {@link #LENGTH} slots has a value. */
    boolean isExpired(long slot) {
        return slot - lastSlot >= LENGTH;
    }
}
