package dev.balsa.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the distribution's launcher with an empty environment, against a fake JDK that prints its arguments. */
class LauncherTest {
    private static final Path LAUNCHER = Path.of("../deploy/src/dist/bin/balsa");

    @TempDir
    private Path directory;

    private List<String> launch(String jdkVersion, String... arguments) throws IOException {
        Path jdk = directory.resolve("a jdk");
        script(jdk.resolve("bin/java"), "echo \"$LC_ALL\" >\"$JAVA_HOME/locale\"; printf '%s\\n' fake-jdk \"$@\"");
        Files.writeString(jdk.resolve("release"), "JAVA_VERSION=\"" + jdkVersion + "\"\n");
        // Like BSD readlink, this one has no -f.
        script(directory.resolve("tools/readlink"), "[ $# = 1 ] && PATH=${PATH#*:} exec readlink \"$1\"");
        Files.copy(
                LAUNCHER,
                Files.createDirectories(directory.resolve("an installation/bin"))
                        .resolve("balsa"),
                StandardCopyOption.REPLACE_EXISTING);
        Files.deleteIfExists(directory.resolve("tools/balsa"));
        Path link = Files.createSymbolicLink(directory.resolve("tools/balsa"), Path.of("../an installation/bin/balsa"));

        ProcessBuilder builder = new ProcessBuilder("bash", link.toString()).redirectErrorStream(true);
        builder.command().addAll(List.of(arguments));
        builder.environment().clear();
        builder.environment().put("PATH", directory.resolve("tools") + ":" + System.getenv("PATH"));
        builder.environment().put("JAVA_HOME", jdk.toString());
        try (BufferedReader output = builder.start().inputReader()) {
            return output.lines().toList();
        }
    }

    private static void script(Path file, String body) throws IOException {
        Files.createDirectories(file.getParent());
        assertTrue(Files.writeString(file, "#!/bin/sh\n" + body + "\n").toFile().setExecutable(true));
    }

    @ParameterizedTest
    @CsvSource({"25,false", "25.0.1,false", "26-ea,true", "100,true"})
    void runsWithoutHomeThroughASymbolicLink(String version, boolean toleratesUnknownOptions) throws IOException {
        List<String> command = launch(version, "produce", "two words");

        assertEquals("fake-jdk", command.getFirst());
        assertEquals("@" + directory.toRealPath().resolve("an installation/conf/cli.options"), command.get(1));
        assertEquals(toleratesUnknownOptions, command.contains("-XX:+IgnoreUnrecognizedVMOptions"));
        assertEquals("two words", command.getLast());
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void decodesArgumentsAsUtf8WithoutALocale() throws IOException {
        launch("25", "search");

        assertEquals("C.UTF-8\n", Files.readString(directory.resolve("a jdk/locale")));
    }

    @ParameterizedTest
    @CsvSource({"a-1.jar,old,true", "a-1.jar,patched,false", "a-2.jar,new,false"})
    void usesTheStartupCacheOnlyWithItsJars(String name, String content, boolean isUsed) throws IOException {
        Path lib = Files.createDirectories(directory.resolve("an installation/lib"));
        Path jar = Files.writeString(lib.resolve("a-1.jar"), "old");
        Path cache = launch("25", "produce").stream()
                .filter(argument -> argument.startsWith("-Dbalsa.cache="))
                .map(argument -> Path.of(argument.split("=", 2)[1]))
                .findFirst()
                .orElseThrow();
        Files.createFile(Files.createDirectories(cache).resolve("cli.aot"));

        Files.delete(jar);
        Files.writeString(lib.resolve(name), content);

        List<String> command = launch("25", "produce");
        assertEquals(isUsed, command.contains("-XX:AOTCache=" + cache.resolve("cli.aot")));
        assertEquals(isUsed, command.contains("-Djava.library.path=" + cache));
    }

    @Test
    void prefersTheBundledRuntime() throws IOException {
        script(directory.resolve("an installation/runtime/bin/java"), "echo bundled");

        assertEquals(List.of("bundled"), launch("25", "produce"));
    }

    @Test
    void namesThePlatformOfARuntimeThatDoesNotRun() throws IOException {
        script(directory.resolve("an installation/runtime/bin/java"), "echo 'Exec format error' >&2; exit 126");
        Files.writeString(directory.resolve("an installation/runtime/platform"), "macos-aarch64\n");

        String error = launch("25", "produce").getFirst();
        assertTrue(error.matches("error: this Balsa is for macos-aarch64, .*: Exec format error"), error);
    }

    @ParameterizedTest
    @ValueSource(strings = {"24.0.2", "1.8.0_402", ""})
    void skipsAnOlderJdk(String version) throws IOException {
        assertNotEquals(List.of(directory.resolve("a jdk/bin/java").toString()), launch(version, "--java"));
    }
}
