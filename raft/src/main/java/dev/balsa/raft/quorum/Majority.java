package dev.balsa.raft.quorum;

/** Majority quorum arithmetic. */
public final class Majority {
    private Majority() {}

    /** The quorum size for this many voters. */
    public static int size(int voters) {
        return voters / 2 + 1;
    }

    /** Whether {@code count} of {@code voters} form a majority. Always false without voters. */
    public static boolean isReached(int count, int voters) {
        return voters > 0 && count >= size(voters);
    }

    /**
     * The highest value that a majority of the first {@code voters} values has reached.
     *
     * @param values one per voter; reordered by this call
     * @param voters at least 1
     */
    public static long quorumValue(long[] values, int voters) {
        if (voters < 1 || voters > values.length) {
            throw new IllegalArgumentException(voters + " voters in " + values.length + " values");
        }
        // Insertion sort: there are hardly ever more than seven, and nothing is allocated.
        for (int i = 1; i < voters; i++) {
            long value = values[i];
            int at = i;
            while (at > 0 && values[at - 1] > value) {
                values[at] = values[at - 1];
                at--;
            }
            values[at] = value;
        }
        return values[voters - size(voters)];
    }
}
