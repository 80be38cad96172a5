package dev.balsa.arch;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Source files contain no tabs, no unfinished-work markers and no package registry URLs. */
class TidySourceTest {
    @Test
    void readsTheTree() {
        assertFalse(SourceTree.java().isEmpty());
    }

    @Test
    void filesHoldNoTabs() {
        assertEquals(List.of(), SourceTree.findAll(SourceTree.code(), Pattern.compile("\t")));
    }

    @Test
    void hasNoUnfinishedWorkMarkers() {
        assertEquals(List.of(), SourceTree.findAll(SourceTree.code(), Pattern.compile("\\b(FIX[M]E|TO[D]O|XX[X])\\b")));
    }

    @Test
    void noRegistryIsNamed() {
        Pattern registry =
                Pattern.compile("https?://(repo|registry|mirror|nexus|artifactory)", Pattern.CASE_INSENSITIVE);
        List<SourceTree.Source> others = SourceTree.text().stream()
                .filter(source -> !source.name().equals("TidySourceTest.java"))
                .toList();
        assertEquals(List.of(), SourceTree.findAll(others, registry));
    }
}
