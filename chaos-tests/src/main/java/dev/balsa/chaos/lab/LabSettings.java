package dev.balsa.chaos.lab;

import dev.balsa.chaos.cluster.BrokerCores;
import dev.balsa.chaos.cluster.ClassArchive;
import dev.balsa.chaos.workload.LoadKind;
import dev.balsa.cli.local.JvmCommandLine;
import java.io.File;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * Settings of a cluster under test.
 *
 * @param home directory for all its files; emptied first
 * @param brokers number of brokers, at least 1; up to three are controllers
 * @param network network number, unique among the clusters running on this machine, or {@link #PLAIN_PROCESSES}
 * @param diskBytes size of each broker's volume
 * @param loads the workloads that the brokers must support
 * @param seed decides the brokers' {@link BrokerCores}
 * @param patches class directories prepended to the brokers' class path
 * @param isShortLived whether to disable the optimizing JIT compiler
 * @param isSecure whether the brokers use TLS, authentication and ACLs
 */
public record LabSettings(
        Path home,
        int brokers,
        int network,
        long diskBytes,
        Set<LoadKind> loads,
        long seed,
        List<Path> patches,
        boolean isShortLived,
        boolean isSecure) {
    /** Network number for brokers that run unprivileged, on loopback ports and ordinary directories. */
    public static final int PLAIN_PROCESSES = 0;

    private static final long DISK_BYTES = 1L << 30;

    /** Holds the bulk topic several times, since a rollback quarantines it. The image is sparse. */
    private static final long BULK_DISK_BYTES = 8L << 30;

    public LabSettings {
        home = home.toAbsolutePath();
        loads = Set.copyOf(loads);
        patches = List.copyOf(patches);
    }

    public static LabSettings of(Path home, int brokers, int network) {
        return new LabSettings(home, brokers, network, DISK_BYTES, Set.of(), /* seed= */ 0, List.of(), false, false);
    }

    /**
     * Disables the optimizing JIT compiler. It does not pay off within a minute or two and takes most of the CPU on two
     * cores: without it, a short run completes three times as many operations.
     */
    public LabSettings shortLived() {
        return new LabSettings(home, brokers, network, diskBytes, loads, seed, patches, true, isSecure);
    }

    /** Enables TLS, authentication and ACLs. */
    public LabSettings secure() {
        return new LabSettings(home, brokers, network, diskBytes, loads, seed, patches, isShortLived, true);
    }

    /** Adapts the brokers to the workloads and the seed of a run. */
    public LabSettings forRun(Set<LoadKind> runLoads, long runSeed) {
        long runDiskBytes = runLoads.contains(LoadKind.BULK) ? BULK_DISK_BYTES : diskBytes;
        return new LabSettings(
                home, brokers, network, runDiskBytes, runLoads, runSeed, patches, isShortLived, isSecure);
    }

    /** Prepends a class directory to the brokers' class path. */
    public LabSettings patchedBy(Path classes) {
        List<Path> all = new ArrayList<>(patches);
        all.add(classes.toAbsolutePath());
        return new LabSettings(home, brokers, network, diskBytes, loads, seed, all, isShortLived, isSecure);
    }

    boolean hasFullSegments() {
        return loads.contains(LoadKind.BULK);
    }

    boolean hasStore() {
        return loads.stream().anyMatch(LoadKind::usesObjectStore);
    }

    /** Returns the symbolic link through which the brokers reach the object store. */
    Path storeLink() {
        return home.resolve("store");
    }

    boolean isPlain() {
        return network == PLAIN_PROCESSES;
    }

    /** Returns the JVM command line of a broker, using this JVM's class path. */
    List<String> java(int broker) {
        List<String> command =
                new ArrayList<>(JvmCommandLine.SERVER.jvm("-Xms96m", "-Xmx512m", "-XX:+ExitOnOutOfMemoryError"));
        command.add(BrokerCores.jvmOption(seed, broker));
        if (isShortLived) {
            command.add(1, "-XX:TieredStopAtLevel=1");
        }
        if (patches.isEmpty()) {
            JvmCommandLine.SERVER.cacheOption().ifPresent(command::add);
            command.addAll(ClassArchive.classPathOptions());
            return command;
        }
        List<String> classPath = new ArrayList<>();
        patches.forEach(patch -> classPath.add(patch.toString()));
        classPath.add(System.getProperty("java.class.path"));
        command.addAll(List.of("-cp", String.join(File.pathSeparator, classPath)));
        return command;
    }
}
