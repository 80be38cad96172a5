package dev.balsa.cli.local;

import dev.balsa.cli.process.BrokerMain;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Builds the command line for a child JVM with the same class path. */
enum JvmCommandLine {
    /** A broker; its only argument is the configuration file. */
    SERVER("server", BrokerMain.class.getName()),
    /** Every other command. */
    CLI("cli", "dev.balsa.cli.Balsa");

    private static final int TESTED_JDK = 25;

    private final String name;
    private final String main;

    JvmCommandLine(String name, String main) {
        this.name = name;
        this.main = main;
    }

    /** The command line, using the AOT cache if one exists. */
    List<String> withCache() {
        Path cache = cacheFile();
        return withOption(cache != null && Files.exists(cache) ? "-XX:AOTCache=" + cache : null);
    }

    /** The command line of a training run, which writes the AOT cache on a clean exit. */
    List<String> recording(Path cache) {
        return withOption("-XX:AOTCacheOutput=" + cache);
    }

    /** The AOT cache file; null when running from a plain class path, as in tests. */
    @Nullable
    Path cacheFile() {
        Path directory = cacheDirectory();
        return directory == null ? null : directory.resolve(name + ".aot");
    }

    /** The directory for machine-specific files; null when not running from an installation. */
    @Nullable
    static Path cacheDirectory() {
        String home = System.getProperty("balsa.home");
        return home == null ? null : Path.of(home, "cache");
    }

    private List<String> withOption(@Nullable String option) {
        List<String> command = new ArrayList<>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        String home = System.getProperty("balsa.home");
        if (home != null) {
            command.add("@" + Path.of(home, "conf", name + ".options"));
            command.add("-Dbalsa.home=" + home);
            command.add("-Djava.library.path=" + Path.of(home, "cache"));
        } else {
            // Test clusters are too short-lived for the C2 compiler to repay the CPU time that it takes from them.
            command.add("-XX:TieredStopAtLevel=1");
            command.addAll(List.of("-Xms96m", "-Xmx1g", "--enable-native-access=ALL-UNNAMED"));
            command.add("--sun-misc-unsafe-memory-access=allow");
            String archive = System.getProperty("balsa.class.archive");
            if (archive != null && option == null) {
                command.add("-XX:SharedArchiveFile=" + archive);
            }
        }
        if (Runtime.version().feature() > TESTED_JDK) {
            // A later JDK may have dropped some of the tuning options.
            command.add("-XX:+IgnoreUnrecognizedVMOptions");
        }
        if (this == SERVER) {
            // Local brokers start together, so eager JIT compilation from the training profile would starve them of
            // CPU.
            command.addAll(List.of("-XX:+UnlockDiagnosticVMOptions", "-XX:-AOTReplayTraining"));
            if (System.getProperty("os.name", "").equals("Linux")) {
                // Same as bin/balsa.
                command.add("-XX:+UseTransparentHugePages");
            }
        }
        if (option != null) {
            command.add(option);
        }
        command.addAll(List.of("-cp", System.getProperty("java.class.path"), main));
        return command;
    }
}
