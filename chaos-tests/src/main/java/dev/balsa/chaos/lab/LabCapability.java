package dev.balsa.chaos.lab;

import dev.balsa.chaos.disk.Capability;
import dev.balsa.chaos.disk.FaultyLibc;
import dev.balsa.chaos.net.Impairment;
import dev.balsa.chaos.net.NetworkLab;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;

/** Probes whether this machine supports a {@link LabCluster} and all fault kinds. */
public final class LabCapability {
    private static final Path LOCK = Path.of("/run/balsa-probe.lock");
    private static final int PROBE_NETWORK = 250;
    private static final long PROBE_BYTES = 1L << 30;
    private static final int PROBE_PERCENT = 50;

    private LabCapability() {}

    private interface Probe {
        void run() throws IOException;
    }

    /**
     * Returns all missing capabilities and the packages to install, or an empty string if none is missing.
     *
     * @param scratch directory for temporary files
     */
    public static String missing(Path scratch) {
        List<String> missing = new ArrayList<>();
        String disks = Capability.missingForPowerCuts(scratch);
        if (!disks.isEmpty()) {
            missing.add("simulated power cuts (" + disks + ")");
        }
        probe(missing, "disk and clock fault injection", () -> FaultyLibc.compile(scratch));
        probe(missing, "memory and CPU limits", () -> alone(LabCapability::limits));
        probe(missing, "network namespaces and link impairment", () -> alone(() -> network(scratch)));
        return missing.isEmpty()
                ? ""
                : String.join("; ", missing)
                        + "; needs root, control groups, TUN devices and the Debian packages iproute2, nftables, util-linux,"
                        + " e2fsprogs and gcc";
    }

    private static void probe(List<String> missing, String what, Probe probe) {
        try {
            probe.run();
        } catch (IOException e) {
            missing.add(what + " (" + e.getMessage() + ")");
        }
    }

    /** All processes probe with the same names, and would remove each other's resources as leftovers. */
    private static synchronized void alone(Probe probe) throws IOException {
        try (FileChannel file = FileChannel.open(LOCK, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
                var _ = file.lock()) {
            probe.run();
        }
    }

    private static void limits() throws IOException {
        try (ControlGroup limits = ControlGroup.create("balsa" + PROBE_NETWORK)) {
            limits.limitMemory(PROBE_BYTES);
            limits.limitCpu(PROBE_PERCENT);
        }
    }

    private static void network(Path scratch) throws IOException {
        try (NetworkLab network = NetworkLab.create(PROBE_NETWORK, 1, scratch)) {
            network.resetConnections(1);
            network.impair(List.of(1), Impairment.delay(1, 0)).undo();
        }
    }
}
