package dev.balsa.chaos.disk;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Probes which disk faults this machine supports. */
public final class Capability {
    private static final long PROBE_BYTES = 16L << 20;

    private Capability() {}

    /**
     * Returns the reason why power cuts cannot be simulated here, or an empty string if they can.
     *
     * @param scratch directory for temporary files
     */
    public static String missingForPowerCuts(Path scratch) {
        try {
            Files.createDirectories(scratch);
            Path mountPoint = scratch.resolve("probe");
            try (LoopVolume volume = LoopVolume.create(scratch.resolve("probe.img"), mountPoint, PROBE_BYTES)) {
                volume.cutPower();
                volume.restorePower();
            }
            return "";
        } catch (IOException e) {
            return String.valueOf(e.getMessage());
        }
    }
}
