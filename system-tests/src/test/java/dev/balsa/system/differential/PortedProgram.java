package dev.balsa.system.differential;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import javax.tools.ToolProvider;

/** {@link KafkaProgram}, ported as the guide describes and compiled against Balsa's client. */
final class PortedProgram implements AutoCloseable {
    private static final Path SOURCE = Path.of("src/test/java/dev/balsa/system/differential/KafkaProgram.java");
    private static final String NAME = "BalsaProgram";

    private final URLClassLoader loader;

    /** @param directory receives the source and class files */
    PortedProgram(PortingGuide guide, Path directory) throws IOException {
        String source = guide.port(Files.readString(SOURCE)).replace(KafkaProgram.class.getSimpleName(), NAME);
        assertFalse(source.contains("import org.apache.kafka"), "the guide does not cover every import:\n" + source);
        Path file = Files.writeString(Files.createDirectories(directory).resolve(NAME + ".java"), source);
        ByteArrayOutputStream errors = new ByteArrayOutputStream();
        String classPath = System.getProperty("java.class.path");
        int status = ToolProvider.getSystemJavaCompiler()
                .run(null, errors, errors, "-proc:none", "-cp", classPath, "-d", directory.toString(), file.toString());
        assertEquals(0, status, errors::toString);
        loader = new URLClassLoader(new URL[] {directory.toUri().toURL()}, Program.class.getClassLoader());
    }

    Program newInstance(Broker broker) throws ReflectiveOperationException {
        return loader.loadClass(Program.class.getPackageName() + "." + NAME)
                .asSubclass(Program.class)
                .getConstructor(Broker.class)
                .newInstance(broker);
    }

    @Override
    public void close() throws IOException {
        loader.close();
    }
}
