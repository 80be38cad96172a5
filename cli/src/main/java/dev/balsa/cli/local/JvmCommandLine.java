package dev.balsa.cli.local;

import dev.balsa.cli.process.BrokerMain;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Builds the command line for a child JVM with the same class path. */
public enum JvmCommandLine {
    /** A broker; its only argument is the configuration file. */
    SERVER("server", BrokerMain.class.getName()),
    /** A broker in the small mode. */
    SMALL("small", BrokerMain.class.getName()),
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
        return withOption(cacheOption().orElse(null));
    }

    /** Returns the option for the installation's AOT cache, if any. It needs the installation's jars as a prefix. */
    public Optional<String> cacheOption() {
        return Optional.ofNullable(cacheFile()).filter(Files::exists).map(cache -> "-XX:AOTCache=" + cache);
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

    /** The directory for files that are derived from the present jars; null when not running from an installation. */
    @Nullable
    static Path cacheDirectory() {
        String directory = System.getProperty("balsa.cache");
        return directory == null ? null : Path.of(directory);
    }

    /**
     * Returns the start of a command line: the JVM, and the installation's options for this program.
     *
     * @param otherwise the options to use when not running from an installation
     */
    public List<String> jvm(String... otherwise) {
        String home = System.getProperty("balsa.home");
        Path cache = cacheDirectory();
        return home == null || cache == null
                ? java(otherwise)
                : List.of(
                        executable(),
                        "@" + Path.of(home, "conf", name + ".options"),
                        "-Dbalsa.home=" + home,
                        "-Dbalsa.cache=" + cache,
                        "-Djava.library.path=" + cache);
    }

    /** Returns this JVM's executable with these options, and those that Balsa's libraries need. */
    public static List<String> java(String... options) {
        List<String> command = new ArrayList<>(
                List.of(executable(), "--enable-native-access=ALL-UNNAMED", "--sun-misc-unsafe-memory-access=allow"));
        command.addAll(List.of(options));
        return List.copyOf(command);
    }

    private static String executable() {
        return Path.of(System.getProperty("java.home"), "bin", "java").toString();
    }

    private List<String> withOption(@Nullable String option) {
        // Test clusters are too short-lived for the C2 compiler to repay the CPU time that it takes from them.
        List<String> command = new ArrayList<>(jvm("-XX:TieredStopAtLevel=1", "-Xms96m", "-Xmx1g"));
        String archive = System.getProperty("balsa.class.archive");
        if (archive != null && option == null && cacheDirectory() == null) {
            command.add("-XX:SharedArchiveFile=" + archive);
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
