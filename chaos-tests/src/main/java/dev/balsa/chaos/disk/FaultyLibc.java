package dev.balsa.chaos.disk;

import dev.balsa.chaos.Shell;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Map;

/**
 * An {@code LD_PRELOAD} library that injects file and clock faults; see {@code faulty-libc.c}. It is compiled at run
 * time, which requires a C compiler.
 */
public final class FaultyLibc {
    private static final String SOURCE = "faulty-libc.c";

    private final Path library;

    private FaultyLibc(Path library) {
        this.library = library;
    }

    /** @param directory existing directory for the source and the library */
    public static FaultyLibc compile(Path directory) throws IOException {
        Path source = directory.resolve(SOURCE);
        Path library = directory.resolve("faulty-libc.so").toAbsolutePath();
        try (InputStream text = FaultyLibc.class.getResourceAsStream(SOURCE)) {
            if (text == null) {
                throw new IOException(SOURCE + " is missing from the class path");
            }
            Files.copy(text, source, StandardCopyOption.REPLACE_EXISTING);
        }
        Shell.run("gcc", "-O2", "-shared", "-fPIC", "-o", library.toString(), source.toString(), "-ldl");
        return new FaultyLibc(library);
    }

    /** Returns the environment variables that load the library into a process. */
    public Map<String, String> environment(FaultPage page, Path root) {
        return Map.of(
                "LD_PRELOAD", library.toString(),
                "BALSA_FAULT_PAGE", page.file().toString(),
                "BALSA_FAULT_ROOT", root.toAbsolutePath().toString());
    }
}
