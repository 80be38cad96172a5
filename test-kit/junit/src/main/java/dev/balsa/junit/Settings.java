package dev.balsa.junit;

import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;

/** The system properties and environment variables of this library. A property wins over its variable. */
record Settings(Properties properties, Map<String, String> environment) {
    private static final String REMEDY = "set the environment variable BALSA_HOME or the system property balsa.home"
            + " to an unpacked Balsa distribution, or set BALSA_CONTROL to the address of a running test cluster";

    static Settings ofThisProcess() {
        return new Settings(System.getProperties(), System.getenv());
    }

    /** Returns the control API of a cluster that someone else has started. */
    Optional<String> control() {
        return get("balsa.control");
    }

    /** Returns the {@code balsa} command. */
    Path command() {
        Optional<String> home = get("balsa.home");
        if (home.isPresent()) {
            Path command = Path.of(home.get(), "bin", "balsa").toAbsolutePath();
            if (!isProgram(command)) {
                throw TestClusterException.unavailable(command + " is not an executable file; " + REMEDY, null);
            }
            return command;
        }
        return new BundledDistribution(Settings.class.getClassLoader(), platform())
                .launcher(cache())
                .or(this::commandOnPath)
                .orElseThrow(() -> TestClusterException.unavailable(
                        "dev.balsa:balsa-distribution with the classifier " + platform()
                                + " is not on the class path, and balsa is not on the PATH; " + REMEDY,
                        null));
    }

    private Optional<Path> commandOnPath() {
        return Arrays.stream(environment.getOrDefault("PATH", "").split(File.pathSeparator))
                .filter(directory -> !directory.isEmpty())
                .map(directory -> Path.of(directory, "balsa"))
                .filter(Settings::isProgram)
                .findFirst();
    }

    private String platform() {
        String system =
                properties.getProperty("os.name", "").toLowerCase(Locale.ROOT).replace("mac os x", "macos");
        return system + "-" + properties.getProperty("os.arch", "").replace("amd64", "x86_64");
    }

    private Path cache() {
        return get("balsa.cache")
                .map(Path::of)
                .or(() -> get("xdg.cache.home").map(directory -> Path.of(directory, "balsa")))
                .orElse(Path.of(properties.getProperty("user.home", ""), ".cache", "balsa"))
                .toAbsolutePath();
    }

    Path reportDirectory() {
        String build = properties.getProperty("org.gradle.test.worker") == null ? "target" : "build";
        return get("balsa.reports")
                .map(Path::of)
                .orElse(Path.of(build, "balsa-reports"))
                .toAbsolutePath();
    }

    private Optional<String> get(String property) {
        String variable = property.toUpperCase(Locale.ROOT).replace('.', '_');
        return Optional.ofNullable(properties.getProperty(property))
                .filter(value -> !value.isEmpty())
                .or(() -> Optional.ofNullable(environment.get(variable)))
                .filter(value -> !value.isEmpty());
    }

    private static boolean isProgram(Path file) {
        return Files.isRegularFile(file) && Files.isExecutable(file);
    }
}
