package dev.balsa.cli;

import dev.balsa.client.config.SecurityOptions;
import java.io.IOException;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/** The named profiles in the state directory, and the choice of the current one. Only their owner can read them. */
public final class Profiles {
    /** The name of the profile that {@code balsa up} writes. */
    public static final String LOCAL = "local";

    private static final String SUFFIX = ".properties";
    private static final String NAME = "\\w[\\w-]{0,63}";

    private final Path directory;
    private final Path selection;
    private final Map<String, String> environment;
    private final String fromEnvironment;

    public Profiles(Map<String, String> environment) {
        this.environment = environment;
        directory = Profile.stateDirectory(environment).resolve("profiles");
        selection = directory.resolve("current");
        fromEnvironment = environment.getOrDefault("BALSA_PROFILE", "").strip();
    }

    /** Never a named profile, which {@code balsa up} must not overwrite. */
    Path localFile() {
        return fromEnvironment.isEmpty() || exists(fromEnvironment)
                ? directory.resolveSibling("profile" + SUFFIX)
                : Path.of(fromEnvironment);
    }

    /**
     * Returns the name in {@code $BALSA_PROFILE}, else the one given to {@link #use}. A file in that variable is {@link
     * #LOCAL}.
     */
    public String currentName() throws IOException {
        if (!fromEnvironment.isEmpty()) {
            return exists(fromEnvironment) ? fromEnvironment : LOCAL;
        }
        return selected();
    }

    private String selected() throws IOException {
        return Files.exists(selection) ? Files.readString(selection).strip() : LOCAL;
    }

    Profile current() throws IOException {
        // An empty profile in its place would connect without TLS.
        if (!fromEnvironment.isEmpty() && !fromEnvironment.matches(NAME) && !Files.exists(localFile())) {
            throw new CommandFailure(
                    ExitCode.NOT_FOUND,
                    "there is no file " + fromEnvironment + ", which $BALSA_PROFILE names",
                    "correcting or unsetting the variable");
        }
        return fromEnvironment.matches(NAME) ? find(fromEnvironment) : named(currentName());
    }

    /** A name takes precedence over a file in the working directory. */
    Profile find(String nameOrFile) throws IOException {
        return !exists(nameOrFile) && Files.exists(Path.of(nameOrFile))
                ? Profile.load(Path.of(nameOrFile))
                : named(nameOrFile);
    }

    /** @throws CommandFailure if the profile does not exist, or exposes a secret to other users */
    public Profile named(String name) throws IOException {
        require(name);
        if (name.equals(LOCAL)) {
            return Profile.load(localFile());
        }
        Profile profile = Profile.load(file(name));
        if (!Collections.disjoint(profile.clientOptions().keySet(), SecurityOptions.SECRETS)
                && !PosixFilePermissions.fromString("rwx------")
                        .containsAll(Files.getPosixFilePermissions(file(name)))) {
            throw new CommandFailure(
                    ExitCode.FAILED,
                    "profile " + name + " holds a secret, and other users have access to it",
                    "chmod 600 " + file(name));
        }
        return profile;
    }

    public Set<String> names() throws IOException {
        Set<String> names = new TreeSet<>(List.of(LOCAL));
        if (Files.isDirectory(directory)) {
            try (Stream<Path> files = Files.list(directory)) {
                files.map(file -> file.getFileName().toString().replace(SUFFIX, ""))
                        .filter(this::exists)
                        .forEach(names::add);
            }
        }
        return names;
    }

    /**
     * Creates or replaces a profile, and returns its file. Paths become absolute, so that it works in any directory.
     */
    public Path save(String name, Map<String, String> options) throws IOException {
        if (!name.matches(NAME) || name.equals(LOCAL)) {
            throw new CommandFailure(
                    ExitCode.USAGE,
                    "'" + name + "' cannot be the name of a profile",
                    "up to 64 letters, digits, hyphens and underscores, other than " + LOCAL);
        }
        Properties values = new Properties();
        options.forEach((key, value) -> {
            boolean isPath = !value.isEmpty() && (key.endsWith(".location") || key.endsWith(".file"));
            values.setProperty(key, isPath ? Path.of(value).toAbsolutePath().toString() : value);
        });
        StringWriter text = new StringWriter();
        values.store(text, "Client options; written by balsa profile save");
        write(file(name), text.toString());
        return file(name);
    }

    /** Selects the profile of further commands. */
    public void use(String name) throws IOException {
        require(name);
        if (name.equals(LOCAL)) {
            Files.deleteIfExists(selection);
        } else {
            write(selection, name + "\n");
        }
    }

    /** Returns a warning if the environment keeps commands from using this profile. */
    public Optional<String> overrideOf(String name) throws IOException {
        if (!environment.getOrDefault("BALSA_BOOTSTRAP", "").isBlank()) {
            return Optional.of("warning: commands use $BALSA_BOOTSTRAP as long as it is set");
        }
        return currentName().equals(name)
                ? Optional.empty()
                : Optional.of("warning: commands use $BALSA_PROFILE as long as it is set");
    }

    public void delete(String name) throws IOException {
        require(name);
        if (name.equals(LOCAL)) {
            throw new CommandFailure(ExitCode.USAGE, "this profile belongs to the local cluster", "balsa down --purge");
        }
        if (selected().equals(name)) {
            use(LOCAL);
        }
        Files.delete(file(name));
    }

    private boolean exists(String name) {
        return name.equals(LOCAL) || (name.matches(NAME) && Files.exists(file(name)));
    }

    private void require(String name) {
        if (!exists(name)) {
            throw new CommandFailure(ExitCode.NOT_FOUND, "there is no profile " + name, "balsa profile list");
        }
    }

    private Path file(String name) {
        return directory.resolve(name + SUFFIX);
    }

    /** The file is private before it has content, and is replaced atomically. */
    private void write(Path file, String text) throws IOException {
        Files.createDirectories(directory);
        Path written = Files.createTempFile(
                directory,
                ".",
                ".new",
                PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
        try {
            Files.writeString(written, text, StandardOpenOption.SYNC);
            Files.move(written, file, StandardCopyOption.ATOMIC_MOVE);
        } finally {
            Files.deleteIfExists(written);
        }
    }
}
