package dev.balsa.chaos;

import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.chaos.disk.Capability;
import dev.balsa.chaos.lab.LabCapability;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Assumptions;

/**
 * Machine capabilities that a test requires. A missing capability skips the test, unless {@code -Dbalsa.chaos.require}
 * lists it, as in CI, in which case the test fails.
 */
public final class Requirement {
    private Requirement() {}

    /** Requires loop volumes that support power cuts. */
    public static void loop(Path home) {
        check("loop", Capability.missingForPowerCuts(home.resolve("capability")));
    }

    /** Requires all capabilities of a lab cluster. */
    public static void lab(Path home) {
        check("lab", LabCapability.missing(home.resolve("capability")));
    }

    private static void check(String name, String missing) {
        List<String> required =
                List.of(System.getProperty("balsa.chaos.require", "").split(",", -1));
        assertTrue(
                missing.isEmpty() || !required.contains(name),
                "this machine must support " + name + ", but: " + missing);
        Assumptions.assumeTrue(missing.isEmpty(), "no " + name + " here: " + missing);
    }
}
