package dev.balsa.junit;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Properties;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;

/**
 * The distribution in the artifact {@code balsa-distribution}, which {@code deploy/platform/packages} builds.
 *
 * @param platform the artifact's classifier, such as {@code linux-x86_64}
 */
record BundledDistribution(ClassLoader loader, String platform) {
    /** Returns the launcher, after unpacking it into the cache if necessary. Empty if the artifact is absent. */
    Optional<Path> launcher(Path cache) {
        try (InputStream description = loader.getResourceAsStream(resource("properties"))) {
            if (description == null) {
                return Optional.empty();
            }
            Properties properties = new Properties();
            properties.load(description);
            Path home = cache.resolve(properties.getProperty("directory", platform));
            if (!Files.exists(launcherOf(home))) {
                Files.createDirectories(cache);
                install(home, List.of(properties.getProperty("executables", "").split(" ", -1)));
            }
            return Optional.of(launcherOf(home));
        } catch (IOException e) {
            throw TestClusterException.unavailable(
                    "the Balsa distribution cannot be unpacked into " + cache + " (" + e + "); set the environment"
                            + " variable BALSA_CACHE or the system property balsa.cache to a writable directory",
                    e);
        }
    }

    /** Other processes wait for the lock, and never see a part of the directory, even if this one is killed. */
    private void install(Path home, List<String> executables) throws IOException {
        // A file lock throws if another thread of this JVM holds it.
        synchronized (BundledDistribution.class) {
            try (FileChannel lock = FileChannel.open(Path.of(home + ".lock"), CREATE, WRITE)) {
                lock.lock();
                if (!Files.exists(launcherOf(home))) {
                    Path partial = Path.of(home + ".partial");
                    delete(partial);
                    unpack(partial, executables);
                    delete(home);
                    Files.move(partial, home, StandardCopyOption.ATOMIC_MOVE);
                }
            }
        }
    }

    private void unpack(Path directory, List<String> executables) throws IOException {
        InputStream content = loader.getResourceAsStream(resource("zip"));
        if (content == null) {
            throw new IOException("the class path has no " + resource("zip"));
        }
        try (ZipInputStream zip = new ZipInputStream(new BufferedInputStream(content))) {
            for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
                Path file = directory.resolve(entry.getName());
                Files.createDirectories(Objects.requireNonNull(file.getParent()));
                try (FileChannel output = FileChannel.open(file, CREATE_NEW, WRITE)) {
                    zip.transferTo(Channels.newOutputStream(output));
                    output.force(true);
                }
                if (executables.contains(entry.getName()) && !file.toFile().setExecutable(true, false)) {
                    throw new IOException(file + " cannot be made executable");
                }
            }
        }
    }

    private String resource(String extension) {
        return "META-INF/balsa/" + platform + "." + extension;
    }

    private static Path launcherOf(Path home) {
        return home.resolve("bin/balsa");
    }

    private static void delete(Path directory) throws IOException {
        if (Files.exists(directory)) {
            try (Stream<Path> files = Files.walk(directory)) {
                for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                    Files.delete(file);
                }
            }
        }
    }
}
