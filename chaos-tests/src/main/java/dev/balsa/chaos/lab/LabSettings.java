package dev.balsa.chaos.lab;

import dev.balsa.chaos.cluster.ClassArchive;
import dev.balsa.chaos.disk.BrokerDisk;
import dev.balsa.cli.local.JvmCommandLine;
import java.io.File;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Settings of a cluster under test.
 *
 * @param home directory for all its files; emptied first
 * @param brokers number of brokers, at least 1; up to three are controllers
 * @param network network number, unique among the clusters running on this machine, or {@link #PLAIN_PROCESSES}
 * @param diskBytes size of each broker's volume
 * @param configs broker options, each as {@code key=value}
 * @param patches class directories prepended to the brokers' class path
 * @param isShortLived whether to disable the optimizing JIT compiler
 * @param isSecure whether the brokers use TLS, authentication and ACLs
 */
public record LabSettings(
        Path home,
        int brokers,
        int network,
        long diskBytes,
        List<String> configs,
        List<Path> patches,
        boolean isShortLived,
        boolean isSecure) {
    /** Network number for brokers that run unprivileged, on loopback ports and ordinary directories. */
    public static final int PLAIN_PROCESSES = 0;

    private static final long DISK_BYTES = 1L << 30;

    public LabSettings {
        home = home.toAbsolutePath();
        configs = List.copyOf(configs);
        patches = List.copyOf(patches);
    }

    /** Returns defaults with journals small enough to be recycled many times per minute. */
    public static LabSettings of(Path home, int brokers, int network) {
        return new LabSettings(
                home,
                brokers,
                network,
                DISK_BYTES,
                List.of(
                        "journal.file.bytes=8MiB",
                        "journal.files=4",
                        "segment.bytes=4MiB",
                        "replica.copy.min.lag.bytes=16KiB",
                        "shutdown.timeout.ms=3000",
                        BrokerDisk.BUFFERED_JOURNAL_OPTION),
                List.of(),
                false,
                false);
    }

    /**
     * Disables the optimizing JIT compiler. It does not pay off within a minute or two and takes most of the CPU on two
     * cores: without it, a short run completes three times as many operations.
     */
    public LabSettings shortLived() {
        return new LabSettings(home, brokers, network, diskBytes, configs, patches, true, isSecure);
    }

    /** Enables TLS, authentication and ACLs. */
    public LabSettings secure() {
        return new LabSettings(home, brokers, network, diskBytes, configs, patches, isShortLived, true);
    }

    /** Adds broker options. */
    public LabSettings withOptions(Map<String, String> options) {
        List<String> all = new ArrayList<>(configs);
        options.forEach((key, value) -> all.add(key + "=" + value));
        return new LabSettings(home, brokers, network, diskBytes, all, patches, isShortLived, isSecure);
    }

    /** Prepends a class directory to the brokers' class path. */
    public LabSettings patchedBy(Path classes) {
        List<Path> all = new ArrayList<>(patches);
        all.add(classes.toAbsolutePath());
        return new LabSettings(home, brokers, network, diskBytes, configs, all, isShortLived, isSecure);
    }

    boolean isPlain() {
        return network == PLAIN_PROCESSES;
    }

    /** Returns the JVM command line of a broker, using this JVM's class path. */
    List<String> java() {
        List<String> command =
                new ArrayList<>(JvmCommandLine.SERVER.jvm("-Xms96m", "-Xmx512m", "-XX:+ExitOnOutOfMemoryError"));
        if (isShortLived) {
            command.add(1, "-XX:TieredStopAtLevel=1");
        }
        if (patches.isEmpty()) {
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
