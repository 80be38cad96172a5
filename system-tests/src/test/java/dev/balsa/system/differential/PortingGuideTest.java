package dev.balsa.system.differential;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The checks of the porting guide that need no broker. */
class PortingGuideTest {
    @Test
    void kafkaProgramCompilesAfterRenaming(@TempDir Path directory) throws IOException {
        new PortedProgram(new PortingGuide(), directory).close();
    }

    @Test
    void listedClassesExist() throws IOException, ClassNotFoundException {
        for (String name : new PortingGuide().classNames()) {
            Class.forName(name, false, getClass().getClassLoader());
        }
    }

    @Test
    void listsExactlyTheDeliberateDifferences() throws IOException {
        assertEquals(
                Stream.of(DeliberateDifference.values())
                        .map(DeliberateDifference::title)
                        .toList(),
                new PortingGuide().differences());
    }
}
