package dev.balsa.mutation;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.StringWriter;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import javax.tools.FileObject;
import javax.tools.ForwardingJavaFileManager;
import javax.tools.JavaCompiler;
import javax.tools.JavaFileManager;
import javax.tools.JavaFileObject;
import javax.tools.SimpleJavaFileObject;
import javax.tools.ToolProvider;

/**
 * Applies a deliberate bug to one source file and compiles it in memory, against the class path of this JVM.
 * Thread-safe.
 */
public final class MutantCompiler {
    /** A text replacement; {@code original} must occur exactly once in the source file. */
    public record Edit(String original, String replacement) {}

    private MutantCompiler() {}

    /**
     * Returns the mutated class files by binary class name.
     *
     * @param name identifies the mutant in error messages
     * @throws IllegalStateException if an edit no longer matches the source, or the result does not compile
     */
    public static Map<String, byte[]> compile(String name, Path sourceFile, List<Edit> edits) throws IOException {
        String source = Files.readString(sourceFile);
        for (Edit edit : edits) {
            int at = source.indexOf(edit.original());
            if (at < 0 || at != source.lastIndexOf(edit.original())) {
                throw new IllegalStateException("mutant " + name + " is outdated: this must occur exactly once in "
                        + sourceFile + ":\n" + edit.original());
            }
            source = source.replace(edit.original(), edit.replacement());
        }
        JavaCompiler compiler = Objects.requireNonNull(ToolProvider.getSystemJavaCompiler(), "mutants need a JDK");
        StringWriter errors = new StringWriter();
        List<String> options = List.of("-classpath", System.getProperty("java.class.path"), "-proc:none", "-nowarn");
        List<JavaFileObject> units = List.of(SimpleJavaFileObject.forSource(sourceFile.toUri(), source));
        try (InMemory output = new InMemory(compiler.getStandardFileManager(null, null, StandardCharsets.UTF_8))) {
            if (!compiler.getTask(errors, output, null, options, null, units).call()) {
                throw new IllegalStateException("mutant " + name + " does not compile:\n" + errors);
            }
            Map<String, byte[]> classes = new TreeMap<>();
            output.classes.forEach((className, bytes) -> classes.put(className, bytes.toByteArray()));
            return classes;
        }
    }

    private static final class InMemory extends ForwardingJavaFileManager<JavaFileManager> {
        private final Map<String, ByteArrayOutputStream> classes = new TreeMap<>();

        InMemory(JavaFileManager standard) {
            super(standard);
        }

        @Override
        public JavaFileObject getJavaFileForOutput(
                Location location, String className, JavaFileObject.Kind kind, FileObject sibling) {
            return new SimpleJavaFileObject(URI.create("memory:///" + className), kind) {
                @Override
                public OutputStream openOutputStream() {
                    return classes.computeIfAbsent(className, _ -> new ByteArrayOutputStream());
                }
            };
        }
    }
}
