package dev.balsa.chaos.cluster;

import dev.balsa.chaos.Shell;
import dev.balsa.cli.Balsa;
import dev.balsa.cli.local.Directories;
import dev.balsa.log.io.NioFileIo;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * A class data sharing (CDS) archive for the JVMs that tests start from their own class path, which otherwise spend
 * much of their CPU time on loading the same classes. It is built on first use, in the directory that the system
 * property {@value #DIRECTORY} names. Without that property there is no archive. Thread-safe.
 */
public final class ClassArchive {
    private static final String DIRECTORY = "balsa.test.archive.dir";

    private ClassArchive() {}

    /** Initialized on first use. */
    private static final class Built {
        static final List<String> OPTIONS =
                build(Path.of(System.getProperty(DIRECTORY)).toAbsolutePath());
    }

    /** Returns the options that give a JVM this JVM's class path, and the archive if there is one. */
    public static List<String> classPathOptions() {
        return System.getProperty(DIRECTORY) == null
                ? List.of("-cp", System.getProperty("java.class.path"))
                : Built.OPTIONS;
    }

    private static List<String> build(Path directory) {
        // An archive covers only jars, which must be a prefix of the class path.
        List<String> entries = List.of(System.getProperty("java.class.path").split(File.pathSeparator, -1));
        List<String> jars = entries.stream()
                .filter(entry -> entry.endsWith(".jar"))
                .distinct()
                .toList();
        String classPath = String.join(
                File.pathSeparator,
                Stream.concat(jars.stream(), entries.stream()).distinct().toList());
        Path classes = directory.resolve("classes.txt");
        Path archive = directory.resolve("classes.jsa");
        try {
            Directories.delete(directory);
            Files.createDirectories(directory);
            java(
                    "-XX:DumpLoadedClassList=" + classes,
                    "-cp",
                    classPath,
                    ClassArchive.class.getName(),
                    directory.toString());
            java(
                    "-Xshare:dump",
                    "-XX:SharedClassListFile=" + classes,
                    "-XX:SharedArchiveFile=" + archive,
                    "-cp",
                    String.join(File.pathSeparator, jars));
        } catch (IOException e) {
            System.err.println("warning: starting JVMs without a class archive, which is slower: " + e.getMessage());
            return List.of("-cp", classPath);
        }
        // `balsa up` passes the archive in the property on to its brokers. A JVM that cannot use the
        // archive starts without it, and its warnings must not mix with the output of a command.
        return List.of(
                "-XX:SharedArchiveFile=" + archive,
                "-Xlog:cds*=off,aot*=off",
                "-Dbalsa.class.archive=" + archive,
                "-cp",
                classPath);
    }

    private static void java(String... arguments) throws IOException {
        List<String> command = new ArrayList<>(ProcessCluster.java());
        command.addAll(List.of(arguments));
        Shell.run(command.toArray(String[]::new));
    }

    /**
     * The training run, which loads the classes of a broker and of common commands. A command that fails only leaves
     * classes out of the archive.
     *
     * @param arguments a scratch directory
     */
    public static void main(String[] arguments) throws IOException {
        Path directory = Path.of(arguments[0]);
        String lines = Files.writeString(directory.resolve("lines"), "a\n").toString();
        try (SingleBroker broker = SingleBroker.start(directory.resolve("data"), new NioFileIo())) {
            for (List<String> command : List.of(
                    List.of("topic", "create", "training"),
                    List.of("produce", "training", "--file", lines),
                    List.of("consume", "training", "--group", "training", "--from", "earliest", "-n", "1"),
                    List.of("cluster", "status"))) {
                Stream<String> bootstrap = Stream.of("--bootstrap", broker.bootstrap());
                String[] line = Stream.concat(command.stream(), bootstrap).toArray(String[]::new);
                if (Balsa.commandLine().execute(line) != 0) {
                    break;
                }
            }
        }
        System.exit(0);
    }
}
