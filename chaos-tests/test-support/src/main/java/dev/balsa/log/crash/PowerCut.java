package dev.balsa.log.crash;

import java.util.random.RandomGenerator;

/**
 * Describes the effect of a power cut on unsynced changes.
 *
 * @param atomicBytes the disk's atomic write size; a power of two up to a page
 * @param style which unsynced changes survive
 */
public record PowerCut(int atomicBytes, Style style) {
    /** The kernel's atomic write unit. */
    public static final int PAGE_BYTES = 4096;

    /** Sector size of older disks, on which a page can be torn. */
    public static final int SECTOR_BYTES = 512;

    /** Selects the unsynced changes that survive. */
    public enum Style {
        /** None, as if the drive had cached everything. */
        NOTHING,
        /** All, as if only the process had died. */
        EVERYTHING,
        /** A prefix of the changes, with the last write torn. */
        ORDERED,
        /** Each page, name and file size independently takes one of its past states. */
        SCATTERED
    }

    public PowerCut {
        if (Integer.bitCount(atomicBytes) != 1 || atomicBytes > PAGE_BYTES) {
            throw new IllegalArgumentException("not a power of two up to " + PAGE_BYTES + ": " + atomicBytes);
        }
    }

    /** A random style, most often scattered, with atomic page writes. */
    public static PowerCut random(RandomGenerator random) {
        return random(random, PAGE_BYTES);
    }

    public static PowerCut random(RandomGenerator random, int atomicBytes) {
        return new PowerCut(
                atomicBytes,
                switch (random.nextInt(10)) {
                    case 0 -> Style.NOTHING;
                    case 1 -> Style.EVERYTHING;
                    case 2, 3, 4 -> Style.ORDERED;
                    default -> Style.SCATTERED;
                });
    }
}
